package pgcatalog

import "github.com/aergo-git/aergo-git/internal/engine/pgvalue"

// addSizes adds the functions that measure relations. A ledger has no pages, so they count the bytes of the current values.
func (l library) addSizes() {
	l.define("pg_relation_size|pg_table_size(regclass) int8", sizeOf(func(r *relation) []*relation { return []*relation{r} }))
	l.define("pg_indexes_size(regclass) int8", sizeOf(func(r *relation) []*relation { return r.indexes }))
	l.define("pg_total_relation_size(regclass) int8", sizeOf(func(r *relation) []*relation { return append([]*relation{r}, r.indexes...) }))
	l.define("pg_database_size|pg_tablespace_size(oid|name) int8", always(nil)) // branches share their storage
}

// sizeOf returns the function that adds up the sizes of the parts of a relation.
func sizeOf(parts func(*relation) []*relation) function {
	return func(m *model, a arguments) (any, error) {
		r, exists := m.objects[a.number(0)].(*relation)
		if !exists { // reltoastrelid is always 0
			return nil, choose(a.number(0) == 0, pgvalue.Unsupported("the size of a TOAST table"), nil)
		}
		var total int64
		for _, part := range parts(r) {
			size, err := m.size(part)
			if err != nil {
				return nil, err
			}
			total += size
		}
		return total, nil
	}
}

func (m *model) size(r *relation) (int64, error) {
	switch {
	case r.isSystem():
	case r.kind == "r":
		return r.table.Size(m.host, nil)
	case r.kind == "i":
		return r.of.table.Size(m.host, r.index)
	}
	return 0, nil
}
