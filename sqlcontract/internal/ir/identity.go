package ir

// Identity describes a column whose values are generated keys.
type Identity struct {
	Always     bool // GENERATED ALWAYS: no statement may choose a value
	Start, Max int64
}

// IdentityOf returns the description of an identity column, or nil for another column.
func IdentityOf(t *Table, column int) *Identity { return nil }
