package conf

import (
	"slices"
	"testing"
)

func TestSplitWords(t *testing.T) {
	for _, tt := range []struct {
		line string
		want []string
		err  error
	}{
		{" \t\r\n", nil, nil},
		{"a  b\tc\r\n", []string{"a", "b", "c"}, nil},
		{`"" '' "a b"`, []string{"", "", "a b"}, nil},
		{`"\x41\xfF\xg1\n\r\t\b\a\"\\\q"`, []string{"A\xffxg1\n\r\t\b\a\"\\q"}, nil},
		{`'it\'s \n "x"'`, []string{`it's \n "x"`}, nil},
		{`a\n#b >"p w"`, []string{`a\n#b`, ">p w"}, nil},
		{`"a`, nil, errOpenQuote},
		{`"a\"`, nil, errOpenQuote},
		{`it's`, nil, errOpenQuote},
		{`"a"b`, nil, errAfterQuote},
		{"a\x00", nil, errZeroByte},
	} {
		if got, err := splitWords(tt.line); !slices.Equal(got, tt.want) || err != tt.err {
			t.Errorf("%s: %q and %v, want %q and %v", tt.line, got, err, tt.want, tt.err)
		}
	}
}
