package pgsqlite

import (
	"sync"

	"github.com/jackc/pgx/v5/pgtype"
)

// typeMaps has the codecs of PostgreSQL's types. A map serves one goroutine at a time.
var typeMaps = sync.Pool{New: func() any { return pgtype.NewMap() }}

// jsonbVersion is the first byte of a jsonb in binary format. Its text follows.
const jsonbVersion = 1

// recode converts a value of a type of dialect 2 from one format to the other: 0 is text, 1 binary.
func recode(b []byte, typ uint32, from int16) ([]byte, bool) {
	switch {
	case typ == typeJSONB && from == pgtype.TextFormatCode:
		return append([]byte{jsonbVersion}, b...), true
	case typ == typeJSONB:
		return b[min(1, len(b)):], len(b) > 0 && b[0] == jsonbVersion
	}
	m := typeMaps.Get().(*pgtype.Map)
	defer typeMaps.Put(m)
	t, known := m.TypeForOID(typ)
	if !known {
		return nil, false
	}
	v, err := t.Codec.DecodeValue(m, typ, from, b)
	if err != nil {
		return nil, false
	}
	b, err = m.Encode(typ, 1-from, v, []byte{})
	return b, err == nil
}
