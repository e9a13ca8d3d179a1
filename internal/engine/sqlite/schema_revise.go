package sqlite

import "slices"

// rowidStep is the distance between the rowids that ReviseSchema gives to a whole schema. It leaves room for later rows.
const rowidStep = 1 << 20

// ReviseSchema is SetSchema for a file whose schema changes often and little. revise gets the present rows, must not modify them, and
// returns the new ones. Only the rows that are new or out of order are written. If nothing differs, no connection reads the schema again.
func (c *Conn) ReviseSchema(revise func(present []SchemaRow) ([]SchemaRow, error)) error {
	present, had, err := c.numberedSchema()
	if err != nil {
		return err
	}
	rows, err := revise(present)
	if err != nil {
		return err
	}
	if slices.Equal(present, rows) {
		return nil
	}

	rowids := keptRowids(present, had, rows)
	fresh, fits := fillRowids(rowids)
	gone := slices.DeleteFunc(slices.Clone(had), func(id int64) bool {
		i, found := slices.BinarySearch(rowids, id)
		return found && !fresh[i]
	})
	if !fits {
		clear(rowids)
		fresh, _ = fillRowids(rowids) // there is always room after the last row
		gone = had
	}

	write := func() error {
		if err := c.deleteSchemaRows(gone); err != nil {
			return err
		}
		return c.insertSchemaRows(rows, rowids, fresh)
	}
	return c.changeSchema(func() error { return c.undefended(write) })
}

// keptRowids returns the rowid of each row that can stay where it is, and 0 for the others. It begins at the end, because CREATE
// puts its row there, which then has to move forward.
func keptRowids(present []SchemaRow, had []int64, rows []SchemaRow) []int64 {
	places := make(map[string]int, len(present))
	for i, r := range present {
		places[r.Name] = i
	}

	rowids, next := make([]int64, len(rows)), len(present)
	for i, r := range slices.Backward(rows) {
		if at, found := places[r.Name]; found && at < next && present[at] == r {
			rowids[i], next = had[at], at
		}
	}
	return rowids
}

// fillRowids replaces each 0 among ascending rowids by one between its neighbours, and reports which it has replaced.
// fits is false if two neighbours are too close.
func fillRowids(rowids []int64) (fresh []bool, fits bool) {
	fresh = make([]bool, len(rowids))
	last := int64(0)
	for i := 0; i < len(rowids); {
		if rowids[i] != 0 {
			last = rowids[i]
			i++
			continue
		}

		end := i
		for end < len(rowids) && rowids[end] == 0 {
			end++
		}
		step := int64(rowidStep)
		if end < len(rowids) {
			step = (rowids[end] - last) / int64(end-i+1)
		}
		if step < 1 {
			return fresh, false
		}
		for ; i < end; i++ {
			last += step
			rowids[i], fresh[i] = last, true
		}
	}
	return fresh, true
}

func (c *Conn) deleteSchemaRows(rowids []int64) error {
	st, _, err := c.Prepare("DELETE FROM main.sqlite_schema WHERE rowid = ?1")
	if err != nil {
		return err
	}
	defer st.Finalize()

	for _, id := range rowids {
		if err := st.Run(id); err != nil {
			return err
		}
	}
	return nil
}

// insertSchemaRows inserts the rows that are fresh.
func (c *Conn) insertSchemaRows(rows []SchemaRow, rowids []int64, fresh []bool) error {
	st, _, err := c.Prepare("INSERT INTO main.sqlite_schema (rowid, type, name, tbl_name, rootpage, sql) VALUES (?1, ?2, ?3, ?4, ?5, nullif(?6, ''))")
	if err != nil {
		return err
	}
	defer st.Finalize()

	for i, r := range rows {
		if !fresh[i] {
			continue
		}
		if err := st.Run(rowids[i], r.Type, r.Name, r.Table, r.Root, r.SQL); err != nil {
			return err
		}
	}
	return nil
}
