package command

import (
	"testing"

	"github.com/rldb/rldb/command/internal/datatype"
)

const (
	wrongType = "-" + datatype.ErrWrongType
)

func TestListElements(t *testing.T) {
	inOneSlot(t)
	playTable(t, []genericStep{
		{"LPUSHX l a", ":0"}, {"EXISTS l", ":0"},
		{"LPUSH l b a", ":2"}, {"RPUSH l c d", ":4"}, {"LPUSHX l z y", ":6"}, {"RPUSHX l e", ":7"},
		{"LRANGE l 0 -1", `["y" "z" "a" "b" "c" "d" "e"]`},
		{"LRANGE l -3 4", `["c"]`}, {"LRANGE l 5 100", `["d" "e"]`}, {"LRANGE l -100 0", `["y"]`},
		{"LRANGE l 3 2", "[]"}, {"LRANGE l 7 9", "[]"}, {"LRANGE no 0 -1", "[]"},
		{"LRANGE l 9223372036854775807 -9223372036854775808", "[]"},
		{"LRANGE l x y", "-" + datatype.ErrNotInt},
		{"LLEN l", ":7"}, {"LLEN no", ":0"},
		{"LINDEX l 0", `"y"`}, {"LINDEX l -1", `"e"`}, {"LINDEX l 7", "nil"}, {"LINDEX l -8", "nil"},
		{"LINDEX l x", "-" + datatype.ErrNotInt}, {"LINDEX no x", "nil"},
		{"LSET l 0 Y", "+OK"}, {"LSET l -1 E", "+OK"}, {"LSET l 7 x", "-ERR index out of range"},
		{"LSET l x x", "-" + datatype.ErrNotInt}, {"LSET no x x", "-" + datatype.ErrNoKey},
		{"LINSERT l BEFORE Y x", ":8"}, {"LINSERT l after E f", ":9"}, {"LINSERT l BEFORE nosuch x", ":-1"},
		{"LINSERT no BEFORE a x", ":0"}, {"LINSERT l UNDER a x", "-" + datatype.ErrSyntax},
		{"LTRIM l 1 -2", "+OK"}, {"LRANGE l 0 -1", `["Y" "z" "a" "b" "c" "d" "E"]`},
		{"LTRIM l x 0", "-" + datatype.ErrNotInt}, {"LTRIM no 0 0", "+OK"},
		{"LTRIM l 5 4", "+OK"}, {"EXISTS l", ":0"},
		{"SET s x", "+OK"}, {"LPUSH s a", wrongType}, {"LPUSHX s a", wrongType}, {"LLEN s", wrongType},
		{"LINDEX s x", wrongType}, {"LRANGE s 0 0", wrongType}, {"LSET s x x", wrongType},
		{"LINSERT s BEFORE a b", wrongType}, {"LTRIM s 0 0", wrongType}, {"LREM s 0 a", wrongType},
		{"LPOS s a", wrongType}, {"GET s", `"x"`},
	})
}

func TestListSearch(t *testing.T) {
	inOneSlot(t)
	playTable(t, []genericStep{
		{"RPUSH l a b a c a b", ":6"},
		{"LPOS l a", ":0"}, {"LPOS l a RANK 2", ":2"}, {"LPOS l a RANK -1", ":4"}, {"LPOS l a RANK 4", "nil"},
		{"LPOS l a COUNT 0", "[:0 :2 :4]"}, {"LPOS l a COUNT 2", "[:0 :2]"}, {"LPOS l a RANK -2 COUNT 5", "[:2 :0]"},
		{"LPOS l a MAXLEN 1 COUNT 0", "[:0]"}, {"LPOS l c MAXLEN 3", "nil"}, {"LPOS l c MAXLEN 3 RANK -1", ":3"},
		{"LPOS l x COUNT 0", "[]"}, {"LPOS no x", "nil"}, {"LPOS no x COUNT 1", "[]"},
		{"LPOS l a RANK 0", "-ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
			"or use negative to start from the end of the list"},
		{"LPOS l a RANK -9223372036854775808",
			"-ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807"},
		{"LPOS l a RANK x", "-" + datatype.ErrNotInt}, {"LPOS l a COUNT -1", "-ERR COUNT can't be negative"},
		{"LPOS l a MAXLEN -1", "-ERR MAXLEN can't be negative"}, {"LPOS l a RANK", "-" + datatype.ErrSyntax},
		{"LREM l 2 a", ":2"}, {"LRANGE l 0 -1", `["b" "c" "a" "b"]`},
		{"RPUSH l b", ":5"}, {"LREM l -2 b", ":2"}, {"LRANGE l 0 -1", `["b" "c" "a"]`},
		{"RPUSH all a b a a", ":4"}, {"LREM all -9223372036854775808 a", ":3"}, {"LRANGE all 0 -1", `["b"]`},
		{"LREM l 0 x", ":0"}, {"LREM l x x", "-" + datatype.ErrNotInt}, {"LREM no 0 x", ":0"},
		{"LREM l 0 b", ":1"}, {"LREM l 0 c", ":1"}, {"LREM l 0 a", ":1"}, {"EXISTS l", ":0"},
	})
}

func TestListPops(t *testing.T) {
	inOneSlot(t)
	const notPositive = "-ERR value is out of range, must be positive"
	playTable(t, []genericStep{
		{"RPUSH l a b c d e f g", ":7"},
		{"LPOP l", `"a"`}, {"RPOP l", `"g"`}, {"LPOP l 2", `["b" "c"]`}, {"RPOP l 2", `["f" "e"]`},
		{"LPOP l 0", "[]"}, {"LPOP l -1", notPositive}, {"LPOP l x", notPositive}, {"LPOP no x", notPositive},
		{"LPOP l 1 2", "-ERR wrong number of arguments for 'lpop' command"},
		{"LPOP l 100", `["d"]`}, {"EXISTS l", ":0"}, {"LPOP l", "nil"},
		{"SET s x", "+OK"}, {"LPOP s", wrongType}, {"RPOP s 0", wrongType},

		{"RPUSH l a b c", ":3"},
		{"LMOVE l m LEFT RIGHT", `"a"`}, {"LMOVE l m right left", `"c"`}, {"RPOPLPUSH l m", `"b"`},
		{"EXISTS l", ":0"}, {"LRANGE m 0 -1", `["b" "c" "a"]`}, {"LMOVE l m LEFT LEFT", "nil"},
		{"RPOPLPUSH m m", `"a"`}, {"LMOVE m m LEFT LEFT", `"a"`}, {"LRANGE m 0 -1", `["a" "b" "c"]`},
		{"LMOVE m s LEFT LEFT", wrongType}, {"LMOVE s m LEFT LEFT", wrongType}, {"LMOVE l s LEFT LEFT", "nil"},
		{"LMOVE m m UP LEFT", "-" + datatype.ErrSyntax}, {"LMOVE m m LEFT UP", "-" + datatype.ErrSyntax}, {"LLEN m", ":3"},
		{"RPUSH one x", ":1"}, {"RPOPLPUSH one one", `"x"`}, {"LRANGE one 0 -1", `["x"]`},

		{"LMPOP 2 l m LEFT", `["m" ["a"]]`}, {"LMPOP 1 m RIGHT COUNT 10", `["m" ["c" "b"]]`},
		{"LMPOP 2 m s LEFT", wrongType}, {"LMPOP 0 m LEFT", "-ERR numkeys should be greater than 0"},
		{"LMPOP x m LEFT", "-ERR numkeys should be greater than 0"}, {"LMPOP 2 m LEFT", "-" + datatype.ErrSyntax},
		{"LMPOP 1 m UP", "-" + datatype.ErrSyntax}, {"LMPOP 1 m LEFT COUNT", "-" + datatype.ErrSyntax},
		{"LMPOP 1 m LEFT COUNT 0", "-ERR count should be greater than 0"},
		{"LMPOP 1 m LEFT COUNT 1 COUNT 2", "-" + datatype.ErrSyntax},
	})
}
