package ir

// KeyCell converts a Go value for column i of the primary key to the cell that a row would have there, if the column has a type
// of dialect 2: 1.5 for a DECIMAL(6,3) is 1.500. The values of the other types are never converted.
func (t *Table) KeyCell(i int, v any) (any, error) {
	c := t.Columns[t.Key[i]]
	if IsBasicType(c.Type) {
		return v, nil
	}
	return Param{Name: c.Name, Type: c.Type}.Value(v)
}
