package ledger

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Stored files follow the roles of tables: editors change them, and writers propose. The actions of FilesContract ask for the role
// editor, which the engine enforces. An older ledger may store a version with PUBLIC actions, whose files are "open". There, the signer
// and the producer apply the same rule, and verifiers know nothing of it.

// isPlainFiles reports whether a contract is that of stored files, and has no rules of its own about who changes them.
func isPlainFiles(c *sqlcontract.Contract) bool {
	if c == nil || c.Name != FilesContract {
		return false
	}
	isOwnAction := func(a *sqlcontract.Action) bool {
		isForEditors := slices.Equal(a.Roles, []string{importactions.Editor})
		return a.Name != "put" && a.Name != "remove" || a.Visibility != sqlcontract.Public && !isForEditors
	}
	source := strings.ToLower(c.Source)
	asksForCaller := strings.Contains(source, "@caller") || strings.Contains(source, "@signer")
	return !slices.ContainsFunc(c.Actions, isOwnAction) && !asksForCaller && len(c.ReadRules) == 0
}

// hasOwnRules reports whether a contract decides by itself who writes it.
func hasOwnRules(c *sqlcontract.Contract) bool { return sqlcontract.HasOwnRules(c) && !isPlainFiles(c) }

// barsFromOpenFiles reports whether a contract has the open files of a team's ledger, and an account is none of their editors.
func barsFromOpenFiles(directory dd.State, c *sqlcontract.Contract, account objectstore.Account) (bool, error) {
	isPublic := func(a *sqlcontract.Action) bool { return a.Visibility == sqlcontract.Public }
	if !isPlainFiles(c) || !slices.ContainsFunc(c.Actions, isPublic) {
		return false, nil
	}
	standing, err := TeamOf(directory)(FilesContract, account)
	return standing == sqlcontract.Outsider, err
}

// changesOpenFiles is LacksEditorRole for open files.
func (r *Ledger) changesOpenFiles(directory dd.State, h sqlcontract.Header, target, source objectstore.Hash) (bool, error) {
	if h.Contract != FilesContract {
		return false, nil
	}
	rights, err := r.RightsIn(target, FilesContract, h.Account)
	if err != nil {
		return false, err
	}
	if rights.Contract() == nil && !source.IsZero() { // the source has stored the first file
		if rights, err = r.RightsIn(source, FilesContract, h.Account); err != nil {
			return false, err
		}
	}
	return barsFromOpenFiles(directory, rights.Contract(), h.Account)
}

// MayChangeFiles reports whether the roles of an account let it store or remove files in a state.
func (r *Ledger) MayChangeFiles(state objectstore.Hash, account objectstore.Account) (bool, error) {
	directory, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	rights, err := r.RightsIn(state, FilesContract, account)
	if err != nil {
		return false, err
	}
	c := rights.Contract()
	if c == nil { // the first file deploys it
		standing, err := TeamOf(directory)(FilesContract, account)
		return standing != sqlcontract.Outsider, err
	}
	isBarred, err := barsFromOpenFiles(directory, c, account)
	if err != nil || isBarred {
		return false, err
	}

	for _, a := range c.Actions {
		if a.Name != "put" && a.Name != "remove" {
			continue
		}
		if may, err := rights.MayRun(a); err != nil || may {
			return may, err
		}
	}
	return false, nil
}
