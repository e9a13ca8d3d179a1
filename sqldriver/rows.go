package sqldriver

import (
	"cmp"
	"database/sql"
	"database/sql/driver"
	"io"
	"math"
	"reflect"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// rows implements driver.Rows and the interfaces for column types.
type rows struct {
	r     *sqlcontract.Rows
	types []sqlvalue.Type
}

func newRows(r *sqlcontract.Rows) *rows {
	return &rows{r, slicesx.Map(r.Types(), func(name string) sqlvalue.Type { return sqlvalue.Of(strings.ToUpper(name)) })}
}

func (r *rows) Columns() []string { return r.r.Columns() }

func (r *rows) Close() error { return r.r.Close() }

// Next gives a DECIMAL as its text, which database/sql can scan into a string, a float64 and any decimal type with a Scan method.
func (r *rows) Next(dest []driver.Value) error {
	if !r.r.Next() {
		return cmp.Or(r.r.Err(), io.EOF)
	}
	for i, v := range r.r.Values() {
		if d, ok := v.(decimal.Decimal); ok {
			v = d.String()
		}
		dest[i] = sqlvalue.GoValue(v, r.types[i].Kind)
	}
	return nil
}

// ColumnTypeDatabaseTypeName returns the type without its length or precision, such as VARCHAR or DECIMAL. It returns nothing for a
// column that is computed from integers, texts and blobs alone.
func (r *rows) ColumnTypeDatabaseTypeName(i int) string {
	name, _, _ := strings.Cut(r.r.Types()[i], "(")
	return strings.ToUpper(name)
}

// ColumnTypePrecisionScale returns the digits of a DECIMAL(p,s).
func (r *rows) ColumnTypePrecisionScale(i int) (precision, scale int64, ok bool) {
	if t := r.types[i]; t.Kind == sqlvalue.Decimal && t.Limited {
		return int64(t.Size), int64(t.Scale), true
	}
	return 0, 0, false
}

// ColumnTypeLength returns the characters of a VARCHAR(n), and math.MaxInt64 for a TEXT or BLOB.
func (r *rows) ColumnTypeLength(i int) (length int64, ok bool) {
	switch t := r.types[i]; {
	case t.Kind != sqlvalue.Text && t.Kind != sqlvalue.Blob:
		return 0, false
	case t.Limited:
		return int64(t.Size), true
	}
	return math.MaxInt64, true
}

// ColumnTypeScanType returns a type into which every value of the column can be scanned, also NULL.
func (r *rows) ColumnTypeScanType(i int) reflect.Type {
	switch kind := r.types[i].Kind; {
	case kind == sqlvalue.Any:
		return reflect.TypeFor[any]()
	case kind == sqlvalue.Integer:
		return reflect.TypeFor[sql.NullInt64]()
	case kind == sqlvalue.Blob:
		return reflect.TypeFor[[]byte]()
	case kind == sqlvalue.Boolean:
		return reflect.TypeFor[sql.NullBool]()
	case kind == sqlvalue.Real:
		return reflect.TypeFor[sql.NullFloat64]()
	case kind == sqlvalue.Decimal:
		return reflect.TypeFor[sql.Null[decimal.Decimal]]()
	case kind.HasDay():
		return reflect.TypeFor[sql.NullTime]()
	}
	return reflect.TypeFor[sql.NullString]()
}
