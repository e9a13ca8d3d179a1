package jsonview

import "github.com/aergo-git/aergo-git/sqlcontract"

// SchemaChange is a difference between two versions of a contract or of a plain database.
type SchemaChange struct {
	Contract string `json:"contract"`
	Table    string `json:"table,omitempty" doc:"the table that it concerns, if any"`
	Change   string `json:"change" doc:"added, removed or changed"`
	What     string `json:"what" doc:"the part and its change, for people"`
}

// SchemaChanges gives schema changes as records; nil for none.
func SchemaChanges(changes []sqlcontract.SchemaChange) []SchemaChange {
	words := map[string]string{"+": "added", "-": "removed", "~": "changed"}
	var list []SchemaChange
	for _, c := range changes {
		list = append(list, SchemaChange{Contract: c.Contract, Table: c.Table, Change: words[c.Sign], What: c.What})
	}
	return list
}
