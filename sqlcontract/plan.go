package sqlcontract

import (
	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/deployplan"
)

// Plan gives the changes that deploying a source would make on the committed state, see PlanDeploy.
// It counts the rows that tables would lose, and lists active contracts whose calls would fail.
// AG0443 shows a USE or CALL in the source that does not match the active contracts. For a source
// with errors, the error lists all of them, see Check.
func (t *Tree) Plan(name, source string) (Plan, error) {
	next, err := compiler.Check(name, source)
	if err != nil {
		return Plan{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return deployplan.Preview(catalog{t.engine, t.state}, next)
}

// Plan lists the changes of a deploy in this order: migration, tables and columns, other schema
// objects, USEs, functions, actions, invariants, merge rules.
type Plan = deployplan.Plan

// PlanEntry is one difference between two versions of a contract.
type PlanEntry = deployplan.PlanEntry

// The classes of a PlanEntry, from harmless to impossible.
const (
	PlanSafe      = deployplan.PlanSafe      // nobody needs to do anything
	PlanChecked   = deployplan.PlanChecked   // allowed if every stored row satisfies it
	PlanBreaks    = deployplan.PlanBreaks    // callers must change too
	PlanMigrated  = deployplan.PlanMigrated  // the MIGRATION block converts the stored rows
	PlanForbidden = deployplan.PlanForbidden // would change stored rows
)

// PlanDeploy compares the active version (old, number from; nil for none) with a new version. It
// prepares the new version's MIGRATION block for that number, if there is one. An error comes from
// CompileMigration.
func PlanDeploy(old, new *Contract, from int) (Plan, error) {
	return deployplan.Compare(old, new, from)
}

// SchemaChange is one difference between two versions of a contract or of a plain database.
type SchemaChange struct {
	Contract string
	Table    string // the table that it concerns, or "" for another part
	Sign     string // + added, - removed, ~ changed
	What     string // for people: "column item.note", "column item.price, INTEGER becomes TEXT"
}

// CompareSchemas lists what differs between any two versions of a contract or of a plain database: tables, columns and all other
// parts. Pass nil for a side that does not have the contract. Unlike PlanDeploy, it does not judge the changes.
func CompareSchemas(old, new *Contract) ([]SchemaChange, error) {
	differences, err := deployplan.Differences(old, new)
	var changes []SchemaChange
	for _, d := range differences {
		changes = append(changes, SchemaChange(d))
	}
	return changes, err
}
