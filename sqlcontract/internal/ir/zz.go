package ir
type Identity struct{Always bool; Max, Start int64}
func IdentityOf(t *Table, i int) *Identity { return nil }
