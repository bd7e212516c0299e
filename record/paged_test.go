package record

import (
	"bytes"
	"testing"
)

func FuzzPaging(f *testing.F) {
	f.Add((&Paging{Name: 1, Size: 100, Solid: 10, Page: 8}).Append(nil))
	f.Add(make([]byte, pagingLen))
	f.Fuzz(func(t *testing.T, b []byte) {
		var p Paging
		if p.Decode(&Record{Type: PagedString, Value: b}) == nil && (!bytes.Equal(p.Append(nil), b) || p.Next() == 0) {
			t.Errorf("%x is decoded as %+v", b, p)
		}
	})
}
