package rewind

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// PartSize bounds the weight of the rows in one transaction.
type PartSize int

// The sizes of parts.
const (
	Whole      PartSize = math.MaxInt
	LargeParts PartSize = 4 << 20   // some 20,000 small rows; running them takes about ten times as much memory
	SmallParts PartSize = 512 << 10 // for validators, who must all run a part within one round
)

const cellWeight = 48

// weight estimates the bytes that a row takes in a transaction and its block.
func (r row) weight() int { return r.change.Size() + cellWeight*len(r.Patch.Cells) }

// IsLarge reports whether the plan should run in parts.
func (p *Plan) IsLarge() bool { return p.weight > 2*int(LargeParts) }

// FitsBlock reports whether the changes are few enough for a single transaction. Its arguments may still be too long.
func (p *Plan) FitsBlock() bool {
	const frame = 2 << 20 // for its header and receipt
	return p.size < sqlcontract.BlockBytes-sqlcontract.MaxPatch-frame
}

// HasSeveralSteps reports whether the plan may take more than one transaction.
func (p *Plan) HasSeveralSteps() bool {
	return p.IsLarge() || len(p.first)+len(groupsOf(p.tables, shareTransaction)) > 1
}

// claimsFor returns the claims of one of the plan's transactions.
func (p *Plan) claimsFor(q sqlcontract.Request) claims.Set {
	set := claims.Set{Unit: p.Unit, Restores: p.restores}
	if p.restores.IsZero() && q.Kind != sqlcontract.KindPatch { // a patch has a field for the ids
		set.Reverts = p.TakesBack
	}
	return set
}

// A Step is one transaction.
type Step struct {
	sqlcontract.Request
	rows []row
}

// Rows returns the rows that the step sets, in key order.
func (s Step) Rows() []merge.Row {
	return slicesx.Map(s.rows, func(r row) merge.Row { return r.Row })
}

// Steps gives the transactions of the plan, the deploys and commits first. With Whole, all contracts share one patch, except
// that row changes take one transaction for each contract. The constraints must hold after each step. The order of the parts sees to that for foreign keys between
// tables, but not for an INVARIANT over many rows, or for rows that swap unique values.
func (p *Plan) Steps(ctx context.Context, size PartSize, take func(Step) error) error {
	emit := func(s Step) error {
		s.Claims = p.claimsFor(s.Request)
		return take(s)
	}

	for _, q := range p.first {
		q.Message = cmp.Or(p.Message, q.Message)
		if err := emit(Step{Request: q}); err != nil {
			return err
		}
	}
	for _, tables := range groupsOf(p.tables, shareTransaction) {
		s := stepper{of: tables[0], message: cmp.Or(p.Message, p.title), size: size, emit: emit}
		for _, pass := range passes(tables) {
			err := pass.each(ctx, func(r row) error {
				if pass.deletes != (r.Patch.Op == sqlcontract.RowDelete) {
					return nil
				}
				return s.add(r)
			})
			if err != nil {
				return err
			}
		}
		if err := s.flush(p.namedBy(tables)); err != nil {
			return err
		}
	}
	return nil
}

// shareTransaction reports whether one transaction can have the rows of two tables.
func shareTransaction(a, b *table) bool { return inOneContract(a, b) || !a.asRows && !b.asRows }

// groupsOf returns the sets of tables that belong together.
func groupsOf(tables []*table, belongTogether func(a, b *table) bool) (groups [][]*table) {
	for _, t := range tables {
		i := slices.IndexFunc(groups, func(g []*table) bool { return belongTogether(g[0], t) })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], t)
	}
	return groups
}

// A pass deletes the rows of a table, or writes them.
type pass struct {
	*table
	deletes bool
}

// passes writes parents before their children, and deletes children before their parents. Deletions come first, because they free
// unique values, unless a child may refer to the row until it is updated.
func passes(tables []*table) []pass {
	var early, writes, late []pass
	delayed := map[*table]bool{}
	for _, t := range slices.Backward(parentsFirst(tables)) {
		delayed[t] = slices.ContainsFunc(tables, func(child *table) bool {
			return child.refersTo(t) && (child.ops[sqlcontract.RowUpdate] || delayed[child])
		})
		if t.ops[sqlcontract.RowDelete] && delayed[t] {
			late = append(late, pass{t, true})
		} else if t.ops[sqlcontract.RowDelete] {
			early = append(early, pass{t, true})
		}
		if t.ops[sqlcontract.RowInsert] || t.ops[sqlcontract.RowUpdate] {
			writes = slices.Insert(writes, 0, pass{t, false})
		}
	}
	return slices.Concat(early, writes, late)
}

func parentsFirst(tables []*table) (sorted []*table) {
	seen := map[*table]bool{}
	var visit func(*table)
	visit = func(t *table) {
		if seen[t] {
			return
		}
		seen[t] = true
		for _, parent := range tables {
			if t.refersTo(parent) {
				visit(parent)
			}
		}
		sorted = append(sorted, t)
	}
	for _, t := range tables {
		visit(t)
	}
	return sorted
}

func (t *table) refersTo(parent *table) bool {
	isUnchecked := t.asRows && t.contract.Plain() != nil // row changes check no foreign keys of a plain database
	return !isUnchecked && inOneContract(t, parent) &&
		slices.ContainsFunc(sqlcontract.ForeignKeys(t.Table), func(k sqlcontract.ForeignKey) bool { return strings.EqualFold(k.Parent, parent.Name) })
}

// stepper collects the rows of a group of tables into steps.
type stepper struct {
	of      *table // any table of the group
	message string // of row changes
	size    PartSize
	emit    func(Step) error
	rows    []row
	weight  int
}

func (s *stepper) add(r row) error {
	if len(s.rows) > 0 && s.weight+r.weight() > int(s.size) {
		if err := s.flush(nil); err != nil {
			return err
		}
	}
	s.rows, s.weight = append(s.rows, r), s.weight+r.weight()
	return nil
}

func (s *stepper) flush(takesBack []objectstore.Hash) (err error) {
	rows := s.rows
	s.rows, s.weight = rows[:0], 0
	slices.SortFunc(rows, func(a, b row) int { return bytes.Compare(a.Key, b.Key) })
	q := sqlcontract.Request{Contract: rows[0].Contract, GasLimit: sqlcontract.MaxGas}
	if s.of.asRows {
		q.Message, q.Undoes = s.message, takesBack
		q.Kind, q.Action, q.Args = sqlcontract.KindCall, sqlcontract.RowChanges, map[string]any{}
		q.Args[sqlcontract.RowsArg], err = sqlcontract.EncodeRowChanges(s.of.contract, slicesx.Map(rows, func(r row) rowset.Change { return r.change }))
	} else {
		q.Kind, q.Reverts = sqlcontract.KindPatch, takesBack
		q.Args, err = sqlcontract.RevertArguments(slicesx.Map(rows, func(r row) sqlcontract.PatchRow { return r.Patch }), takesBack)
	}
	if err != nil {
		return err
	}
	return s.emit(Step{q, rows})
}
