package auditreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
)

func mergeName(kind branch.MergeKind) string {
	return map[branch.MergeKind]string{branch.Automatic: "merge", branch.Consistent: "merge by cell", branch.Picked: "cherry-pick or rebase"}[kind]
}

// addMerge adds the merge b, which has reached the branch with the block at.
func (c *collector) addMerge(at branch.Block, b *block) error {
	decider, err := mergerequest.Decider(c.l, b.Header, b.record)
	if err != nil {
		return err
	}
	approvers, err := c.approvers(b.record)
	if err != nil {
		return err
	}
	target, err := c.branchName(b.Branch)
	if err != nil {
		return err
	}

	excluded := 0
	for i, v := range b.record.Verdicts {
		if v.Code != branch.Excluded {
			continue
		}
		t, receipt := b.txs[i], b.receipts[i]
		if excluded++; receipt.Erased() {
			c.missing(t.Id)
		}
		reason := receipt.Code + " " + ledger.Summary(b.tree, t, receipt).Reason
		c.excluded.add(timeOf(at.Time), int64(at.Number), c.who(t.Header.Account), c.describe(t), reason, t.Header.Message(), t.Id, b.ID)
	}
	what := mergeName(b.record.Kind)
	if !b.record.Source.IsZero() {
		source, err := c.l.History().Read(b.record.Source)
		if err != nil {
			return err
		}
		name, err := c.branchName(source.Branch)
		if err != nil {
			return err
		}
		what += " from " + name
	}
	var included any = int64(len(b.record.Verdicts) - excluded)
	if b.record.Kind == branch.Consistent {
		included = mark("(rows)")
	}
	c.merges.add(timeOf(at.Time), int64(at.Number), c.who(decider), what+" into "+target, approvers, included, int64(excluded), b.record.Message(), b.ID)
	return nil
}

// approvers names those who have approved a merge or its proposals.
func (c *collector) approvers(record branch.MergeRecord) (string, error) {
	names := slicesx.Map(record.Approvals, func(a branch.Approval) string { return c.who(a.Account) })
	accepted, err := record.Acceptance()
	for _, data := range accepted.Approvals {
		signed, err := dd.DecodeApproval(data)
		if err != nil {
			return "", err
		}
		names = append(names, c.who(signed.Approval.Account))
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", "), err
}

// addSource adds what a merge brings without listing it, however old that is: the merges on its source, and for a merge by cell the
// changes behind its rows.
func (c *collector) addSource(at branch.Block) error {
	merged, err := c.line.read(at)
	if err != nil {
		return err
	}
	ids, err := c.l.History().Only(at.Parents[1], at.Parents[0])
	if err != nil {
		return err
	}
	brought := map[objectstore.Hash][]int{} // positions, by block
	if merged.record.Kind == branch.Consistent {
		candidates, err := merge.Candidates(c.l.History(), at.Parents[1], at.Parents[0])
		if err != nil {
			return err
		}
		for _, t := range candidates {
			brought[t.Block] = append(brought[t.Block], t.Position)
		}
	}
	for _, id := range ids {
		if err := cmp.Or(c.addMerged(at, id, brought[id]), c.ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// addMerged adds a block on the source of the merge at, with the transactions at some positions.
func (c *collector) addMerged(at branch.Block, id objectstore.Hash, positions []int) error {
	header, err := c.l.History().Read(id)
	if err != nil || len(positions) == 0 && header.MergeRecord.IsZero() {
		return err
	}
	b, err := c.source.read(header)
	if err == nil && !b.MergeRecord.IsZero() {
		err = c.addMerge(at, b)
	}
	route := fmt.Sprintf("Made at %s, and shown with the values on that branch. Merge by cell %s has the effect on this one.", timeText(header.Time), at.ID.Short())
	for i := 0; i < len(positions) && err == nil; i++ {
		err = c.addChange(at, b, positions[i], route)
	}
	return err
}
