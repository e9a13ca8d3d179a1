package pgcopy

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// FuzzRows reads any bytes in each format. A row that it accepts is the same after it was written and read again.
func FuzzRows(f *testing.F) {
	var formats []*Format
	for _, options := range []string{"", "BINARY", "CSV HEADER", `CSV ESCAPE '\' NULL 'x'`} {
		parsed, err := pgsql.Parse("COPY t FROM STDIN " + options)
		if err != nil {
			f.Fatal(err)
		}
		format, err := FormatOf(parsed[0].GetCopyStmt(), []string{"a", "b"})
		if err != nil {
			f.Fatal(err)
		}
		formats = append(formats, format)
		for _, row := range [][][]byte{{nil, {}}, {[]byte(`\.`), []byte("\"\t,\r\n\\")}} {
			f.Add(slices.Concat(format.Header(), format.Row(row)))
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range formats {
			row, err := format.NewReader(bytes.NewReader(data)).Read()
			if err != nil {
				continue
			}
			again, err := format.NewReader(bytes.NewReader(slices.Concat(format.Header(), format.Row(row), format.Trailer()))).Read()
			if err != nil || !reflect.DeepEqual(row, again) {
				t.Errorf("%q became %q: %v", row, again, err)
			}
		}
	})
}
