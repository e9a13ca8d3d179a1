package headers

// An Agreement compares a column that a file no longer has with a new one, to tell whether only its header was renamed. The zero value has
// seen no row.
type Agreement struct {
	rows, equal int
	old, new    map[string]int // how often each column has a value
}

// Add takes the two cells of one row. An empty cell is "".
func (a *Agreement) Add(old, new string) {
	const countedValues = 1000 // more values agree by chance too seldom to matter
	if old == "" && new == "" {
		return
	}
	if a.rows == 0 {
		a.old, a.new = map[string]int{}, map[string]int{}
	}

	a.rows++
	if old == new {
		a.equal++
	}
	if len(a.old) < countedValues || a.old[old] > 0 {
		a.old[old]++
	}
	if len(a.new) < countedValues || a.new[new] > 0 {
		a.new[new]++
	}
}

// IsEmpty tells whether neither column has a value.
func (a *Agreement) IsEmpty() bool { return a.rows == 0 }

// Equal returns the number of rows in which both columns have the same value.
func (a *Agreement) Equal() int { return a.equal }

// IsCopy tells whether the new column has the values of the old one, apart from some edits. Two unrelated columns of yes and no agree in many
// rows too, so the columns may differ at most half as often as they would by chance.
func (a *Agreement) IsCopy() bool {
	if a.equal == 0 {
		return false
	}
	equalByChance := 0.0
	for value, count := range a.old {
		equalByChance += float64(count) * float64(a.new[value]) / float64(a.rows)
	}
	return 2*float64(a.rows-a.equal) <= float64(a.rows)-equalByChance
}
