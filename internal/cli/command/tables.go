package command

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/repo"
)

// QualifiedTable returns CONTRACT.TABLE for an argument that names a table. The contract may be left out if only one contract has such
// a table at the given revisions.
func QualifiedTable(r *repo.Repository, name string, revs ...string) (string, error) {
	if strings.Contains(name, ".") {
		return name, nil
	}
	full, err := OnlyTableNamed(r, name, revs...)
	if err != nil || full != "" {
		return full, err
	}
	return "", fault.New(fault.InvalidArgument, `To list the tables: aergo sql "SHOW TABLES"`, "no contract has a table %q", name)
}

// OnlyTableNamed returns CONTRACT.TABLE for the name of a table without its contract, or "" if no revision has such a table. It fails if
// several contracts have one.
func OnlyTableNamed(r *repo.Repository, name string, revs ...string) (string, error) {
	var found []string
	for _, rev := range revs {
		contracts, err := shell.DeployedContracts(r, rev)
		if err != nil {
			return "", err
		}
		for _, c := range contracts {
			if t := c.Table(name); t != nil && !personal.Is(c.Name) {
				found = append(found, c.Name+"."+t.Name)
			}
		}
	}
	slices.Sort(found)
	found = slices.Compact(found)

	switch len(found) {
	case 0:
		return "", nil
	case 1:
		return found[0], nil
	}
	return "", fault.New(fault.InvalidArgument, "Write "+strings.Join(found, " or ")+".", "several contracts have a table %s", name)
}
