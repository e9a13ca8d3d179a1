package aergo

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// DDL and imports change a contract without its file. The next version of that file would undo their changes, although its author has
// never seen them.

// originPrefix begins the origin of the versions that Migrate deploys.
const originPrefix = "Migrate:"

func (f *contractFile) origin() string { return originPrefix + f.name + ".sql" }

// checkUndoesNothing fails if the compiled file reverts a change of a table that was made since the last version of Migrate.
func (f *contractFile) checkUndoesNothing(l *ledger.Ledger, branch string, deployed, compiled *sqlcontract.Contract) error {
	previous, err := f.lastMigrated(l, branch)
	if err != nil || previous == nil {
		return err
	}
	undoing, err := sqlcontract.CompareSchemas(deployed, previous)
	if err != nil || len(undoing) == 0 {
		return err
	}
	changes, err := sqlcontract.CompareSchemas(deployed, compiled)
	if err != nil {
		return err
	}

	var undone []string
	for _, c := range changes {
		isSpecific := c.Table != "" && c.Sign+" "+c.What != "~ table "+c.Table
		if isSpecific && slices.Contains(undoing, c) {
			undone = append(undone, c.Sign+" "+c.What)
		}
	}
	if len(undone) == 0 {
		return nil
	}
	return fault.New(fault.DeployOutdated, "Add those changes to the file, or revert them with SQL first.",
		"the file would undo changes that SQL, an import or a merge has made to %s: %s", f.name, strings.Join(undone, "; "))
}

// lastMigrated returns the newest version that Migrate has deployed, or nil.
func (f *contractFile) lastMigrated(l *ledger.Ledger, branch string) (*sqlcontract.Contract, error) {
	for n := f.replaces; n > 0; n-- {
		version, info, err := l.Contract(branch, fmt.Sprintf("%s@%d", f.name, n))
		if err != nil || info.Origin == f.origin() {
			return version, err
		}
	}
	return nil, nil
}
