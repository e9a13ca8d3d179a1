package rewind

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// addCommit adds the commit that brings a plain database from its present version to another one. It must be one transaction, because the
// versions between several would lack rows.
func (p *Plan) addCommit(present, to plaindb.Version, message string) error {
	steps, err := plaindb.StepsBetween(present, to)
	if err != nil {
		return err
	}
	if len(steps) != 1 {
		return fault.New(fault.RevertTooLarge, "Change the file yourself, and run: aergo commit", "the changes of %s are too large for one transaction", to.Name)
	}

	step := steps[0]
	q := sqlcontract.Request{Kind: sqlcontract.KindCall, Contract: to.Name, Action: sqlcontract.RowChanges, GasLimit: sqlcontract.MaxGas, Message: message}
	q.Args = map[string]any{sqlcontract.RowsArg: append([]byte{}, step.Rows...)}
	if step.Source != "" {
		q.Kind, q.Action = sqlcontract.KindDeploy, ""
		q.Args["source"], q.Args[sqlcontract.BaseArg] = step.Source, step.Base
		p.Altered = append(p.Altered, to.Name)
	}
	p.first = append(p.first, q)
	return p.countBetween(present, to)
}

// countBetween adds the rows in which two versions of a plain database differ to Counts and Changes.
func (p *Plan) countBetween(old, new plaindb.Version) error {
	was, err := p.l.Engine().Compile(old.Name, old.Source)
	if err != nil {
		return err
	}
	is, err := p.l.Engine().Compile(new.Name, new.Source)
	if err != nil {
		return err
	}
	prefix, err := wire.AppendKey(nil, new.Name)
	if err != nil {
		return err
	}

	return prolly.Diff(old.Rows, new.Rows, prefix, wire.KeyPrefixEnd(prefix), func(key, before, after []byte) error {
		_, table, _, err := sqlcontract.RowKey(key)
		if err != nil {
			return err
		}
		change := ledger.Change{
			Before: was.TableStoredAs(table), OldKey: key, Old: slices.Clone(before),
			After: is.TableStoredAs(table), NewKey: key, New: slices.Clone(after),
		}
		diffs, err := change.Diffs(new.Name)
		if err != nil {
			return err
		}

		for _, d := range diffs {
			p.Counts.Add(d)
		}
		if len(p.Changes) < p.listed {
			p.Changes = ledger.AppendLean(p.Changes, diffs)
		}
		return nil
	})
}
