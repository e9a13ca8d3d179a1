package jsonview

import (
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// Restore is the result of a restore.
type Restore struct {
	To        string       `json:"to"`
	Target    string       `json:"target"`
	Block     string       `json:"block"` // "" if none was made
	Tables    []TableCount `json:"tables"`
	Changes   []Row        `json:"changes"` // the first ones
	Created   []string     `json:"created,omitempty"`
	Notes     []string     `json:"notes,omitempty"`
	Conflicts []Conflict   `json:"conflicts,omitempty"`
}

// TableCount has the numbers of the rows that change in a table.
type TableCount struct {
	Contract string `json:"contract"`
	Table    string `json:"table"`
	Added    int    `json:"added"`
	Changed  int    `json:"changed"`
	Removed  int    `json:"removed"`
}

// RestoreOf returns the record of a restore.
func RestoreOf(r repo.RestoreResult) Restore {
	return Restore{ID(r.To.ID), ID(r.Target), ID(r.Block), tableCounts(r.Counts), Rows(r.Changes), r.Created, r.Notes, Conflicts(r.Conflicts)}
}

func tableCounts(counts ledger.ChangeCounts) []TableCount {
	list := []TableCount{}
	for _, t := range counts {
		list = append(list, TableCount{t.Contract, t.Table, t.Added, t.Changed, t.Removed})
	}
	return list
}
