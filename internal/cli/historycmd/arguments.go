package historycmd

import (
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/repo"
)

// TableNamed returns CONTRACT.TABLE for the name of a table, or for the name of a contract with
// tables; otherwise "".
func TableNamed(r *repo.Repository, rev, name string) string {
	list, _ := shell.DeployedContracts(r, rev) // after an error the hint may be missing
	for _, c := range list {
		for _, t := range c.Tables {
			if full := c.Name + "." + t.Name; t == c.Table(name) || c.Name == name || full == name {
				return full
			}
		}
	}
	return ""
}

// Beginning parses a --since that is a time. It returns this time, and the last block before it as
// a revision, or "" if there is none. ok is false if --since is not a time.
func Beginning(r *repo.Repository, since string) (from time.Time, before string, ok bool) {
	from, _, err := r.Ledger().Period(strings.TrimPrefix(since, "@"))
	if err != nil {
		return from, "", false
	}
	before = "@" + from.Add(-time.Millisecond).UTC().Format("2006-01-02T15:04:05.000Z")
	if _, err := r.Ledger().Resolve(before); err != nil {
		before = ""
	}
	return from, before, true
}
