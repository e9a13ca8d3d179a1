package ledger

// TableCount has the numbers of the rows that change in a table.
type TableCount struct {
	Contract, Table         string
	Internal                bool // see RowDiff.Internal
	Added, Changed, Removed int
}

// ChangeCounts counts changed rows by table, in the order of their first rows.
type ChangeCounts []TableCount

// Add counts a row.
func (c *ChangeCounts) Add(d RowDiff) {
	i := len(*c) - 1
	for i >= 0 && ((*c)[i].Table != d.Table || (*c)[i].Contract != d.Contract) {
		i--
	}
	if i < 0 {
		i, *c = len(*c), append(*c, TableCount{Contract: d.Contract, Table: d.Table, Internal: d.Internal})
	}
	switch t := &(*c)[i]; {
	case d.Old == nil:
		t.Added++
	case d.New == nil:
		t.Removed++
	default:
		t.Changed++
	}
}

// Rows returns the number of all rows.
func (c ChangeCounts) Rows() (n int) {
	for _, t := range c {
		n += t.Added + t.Changed + t.Removed
	}
	return n
}
