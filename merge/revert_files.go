package merge

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The commit of a plain database is reverted by merging versions of its file, because it can also have changed the schema. Package
// filemerge does that, and this file is its public entry. It also recognises a commit that has reached the target only inside a commit that
// a merge has made.

// RevertFile reverts the changes of a plain database in the blocks after since up to last, on the guard's target. If position is not -1, it
// reverts only that transaction of last. It returns a row for each conflict.
//
// It is a step of repo.Repository.Revert, which programs call instead. As with errors.As, result must point to a variable for the result,
// whose type is not public.
func (g *Guard) RevertFile(name string, since, last branch.Block, position int, result any) (conflicts []Row, err error) {
	r, isRevert := result.(*plainmerge.Revert)
	if !isRevert {
		return nil, fault.New(fault.InvalidValue, "Call Repository.Revert.", "a %T cannot take the revert of a plain database", result)
	}

	rows, err := filemerge.NewMerger(g.sides(Terms{})).Revert(name, since, last, position, r)
	for _, row := range rows {
		conflicts = append(conflicts, rowOf(row))
	}
	return conflicts, err
}

// RestatedFile returns the name of a plain database if a transaction is one of its commits, and the target has the change only through
// another commit that a merge has made. Otherwise it returns "".
func (p *Past) RestatedFile(tx objectstore.Hash, h sqlcontract.Header) (string, error) {
	if isRestated, err := p.HasRestated(tx); err != nil || !isRestated {
		return "", err
	}
	if ran, _, err := p.Execution(tx); err != nil || !ran.IsZero() {
		return "", err
	}

	head, err := p.History.Read(p.Target)
	if err != nil {
		return "", err
	}
	c, err := p.Engine.ContractAt(head.State, h.Contract)
	if fault.Is(err, fault.NotDeployed) {
		return "", nil
	}
	if err != nil || c.Plain() == nil {
		return "", err
	}
	return c.Name, nil
}
