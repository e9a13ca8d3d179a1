package pgsqlite

import "testing"

// FuzzParameter reads any bytes as a value of any type.
func FuzzParameter(f *testing.F) {
	for typ := range ledgerTypes {
		f.Add([]byte{1}, typ.OID, int16(1))
		f.Add([]byte(`\x0`), typ.OID, int16(0))
	}
	f.Fuzz(func(t *testing.T, b []byte, oid uint32, format int16) {
		v, err := decode(b, oid, format)
		if err != nil {
			return
		}
		for _, format := range []int16{0, 1} {
			_, _ = encode(v.(argument).value, column{"x", typeFor(parameterType(oid))}, format)
		}
	})
}
