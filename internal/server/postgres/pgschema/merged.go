package pgschema

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// lowestRange is below the range of every branch in an identity column that the port has declared.
const lowestRange = 1 << 30

// comparison has the heads of a branch before and after a merge.
type comparison struct {
	r                       *repo.Repository
	before, after           objectstore.Hash // blocks
	stateBefore, stateAfter objectstore.Hash
}

// SetvalsAfterMerge returns a SELECT setval(…) for each sequence whose highest key a merge has brought from the range of another
// branch. The target's next key is lower than that one, until the statement runs. It takes the target's head before and after the merge.
//
// It looks only at primary keys that were declared through the port, because other clients cannot call setval.
func SetvalsAfterMerge(ctx context.Context, r *repo.Repository, before, after objectstore.Hash) (statements []string, err error) {
	c := comparison{r: r, before: before, after: after}
	c.stateBefore, err = r.Ledger().StateOf(before.String())
	if err != nil {
		return nil, err
	}
	c.stateAfter, err = r.Ledger().StateOf(after.String())
	if err != nil {
		return nil, err
	}
	schemas, err := c.changedSchemas()
	if err != nil {
		return nil, err
	}

	for _, s := range schemas {
		for _, q := range s.Sequences {
			key, err := c.broughtKey(ctx, s, q)
			if err != nil {
				return nil, err
			}
			if key != 0 {
				name := pgsql.Literal(pgsql.Quote(s.Name) + "." + pgsql.Quote(q.Name))
				statements = append(statements, fmt.Sprintf("SELECT setval(%s, %d);", name, key))
			}
		}
	}
	return statements, nil
}

// changedSchemas returns the schemas that the merge has changed, except those that read rules restrict.
func (c comparison) changedSchemas() (list []*Schema, err error) {
	engine := c.r.Ledger().Engine()
	access, err := c.r.Ledger().Access()
	if err != nil {
		return nil, err
	}
	deployed, err := engine.Contracts(c.stateAfter)
	if err != nil {
		return nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(deployed)) {
		if sqlcontract.IsSystem(name) || access.Restricts(name) {
			continue
		}
		same, err := engine.SameContract(c.stateBefore, c.stateAfter, name)
		if err != nil {
			return nil, err
		}
		if same {
			continue
		}
		contract, err := engine.ContractAt(c.stateAfter, name)
		if err != nil {
			return nil, err
		}
		if contract.Dialect < 2 {
			continue
		}
		s, err := Of(contract)
		if err != nil {
			return nil, err
		}
		list = append(list, s)
	}
	return list, nil
}

// broughtKey returns the highest key of a sequence if the merge has brought it from another range, and otherwise 0.
func (c comparison) broughtKey(ctx context.Context, s *Schema, q *Sequence) (int64, error) {
	if q.row != nil {
		return c.broughtToTable(ctx, s, q)
	}
	notes := s.Table(q.Table).columnNotes[q.Column]
	declaredByPort := notes[sqltext.SerialNote] != "" || notes[sqltext.SequenceNote] != ""
	if !declaredByPort || !q.keys.Leads() {
		return 0, nil
	}

	engine := c.r.Ledger().Engine()
	key, found, err := engine.HighestKey(c.stateAfter, *q.keys, lowestRange, q.keys.Max)
	if err != nil || !found {
		return 0, err
	}
	_, hadIt, err := engine.HighestKey(c.stateBefore, *q.keys, key, q.keys.Max)
	if err != nil || hadIt {
		return 0, err
	}
	return key, nil
}

// broughtToTable is broughtKey for a sequence that is a table.
func (c comparison) broughtToTable(ctx context.Context, s *Schema, q *Sequence) (int64, error) {
	if q.Cycle || q.Increment < 0 {
		return 0, nil
	}
	stored, err := storedPosition(c.r, c.after.String(), q)
	if err != nil {
		return 0, err
	}
	key, found, err := c.highestDrawn(ctx, c.after, s, q, stored.last)
	if err != nil || !found || key == stored.last && stored.called {
		return 0, err
	}

	earlier, err := schemaAt(c.r, c.before.String(), s.Name)
	if err != nil || earlier == nil {
		return key, err
	}
	_, hadIt, err := c.highestDrawn(ctx, c.before, earlier, q, key)
	if err != nil || hadIt {
		return 0, err
	}
	return key, nil
}

// highestDrawn returns the highest value from low on, in the primary keys of a block that draw from a sequence.
func (c comparison) highestDrawn(ctx context.Context, block objectstore.Hash, s *Schema, q *Sequence, low int64) (key int64, found bool, err error) {
	for _, d := range s.drawers(q) {
		leads := len(d.table.Key) > 0 && d.table.Key[0] == d.column.Name
		if !leads || !d.isInteger() {
			continue
		}
		highest, has, err := d.highest(ctx, c.r, block.String(), low, q.Max)
		if err != nil {
			return 0, false, err
		}
		if has {
			key, found, low = highest, true, highest
		}
	}
	return key, found, nil
}
