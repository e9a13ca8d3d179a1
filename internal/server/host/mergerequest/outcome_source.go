package mergerequest

import "github.com/aergo-git/aergo-git/branch"

// A pull replays the work of a branch on its upstream, and can exclude some of it. The merge of the request then has no verdict on that work.

// readSource adds the transactions of the request that a merge on its source has excluded.
func (l *landing) readSource() error {
	if l.Target.IsZero() {
		return nil
	}
	history := l.ledger.History()
	blocks, err := history.Only(l.source, l.Target)
	if err != nil {
		return err
	}

	for _, id := range blocks {
		b, err := history.Read(id)
		if err != nil {
			return err
		}
		if b.MergeRecord.IsZero() {
			continue
		}
		if err := l.addExcludedOnSource(b); err != nil {
			return err
		}
	}
	return nil
}

func (l *landing) addExcludedOnSource(b branch.Block) error {
	info, err := l.ledger.Block(b.ID.String())
	if err != nil {
		return err
	}
	bodies, _, err := l.ledger.Bodies(b)
	if err != nil {
		return err
	}

	target := l.ledger.PastOf(l.head)
	for i, v := range info.Merge.Verdicts {
		if v.Included || l.seen[v.Transaction] || bodies[i].Header.OfMerge() {
			continue
		}
		own, err := l.ofRequest(v.From)
		if err != nil {
			return err
		}
		arrived, err := hasArrived(target, v.Transaction)
		if err != nil {
			return err
		}
		if own && !arrived {
			l.seen[v.Transaction] = true
			l.Excluded = append(l.Excluded, v.CallSummary)
			l.OnSource++
		}
	}
	return nil
}
