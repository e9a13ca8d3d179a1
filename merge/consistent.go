package merge

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/blockrows"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file is the outline of the consistent merge, or merge by cell, which compares rows and does not replay calls. If main changes the
// price of tea and the branch its stock, the merged row has both. Consistent checks that the two sides can be compared, replays the deploys
// and other transactions on system contracts, and merges the remaining rows with threeWay. When all conflicts have choices, Plan.Write
// writes the rows as one patch. A verifier repeats both.

// Input is the input of a consistent merge.
type Input struct {
	*Past
	Verifier *sqlcontract.Verifier

	Source objectstore.Hash // head block of the source
	// May tells whether a transaction may run on the target if the account signed it with
	// these keys (VerifiedTransaction.Keys). The error says why not.
	May func(account objectstore.Account, keys []byte) error
	// MayCall is asked about each transaction that May denies. It may be nil.
	MayCall sqlcontract.CallCheck
	// Compact lets a large plan keep most of its rows only in their stored form. If they break a declaration, Write fails with ErrCompact.
	Compact bool

	nodes   *prolly.Cache
	schemas bool // see sqlcontract.Session.MergesSchemas
}

// root gives the state root of a block.
func (in Input) root(block objectstore.Hash) (objectstore.Hash, error) {
	b, err := in.History.Read(block)
	return b.State, err
}

func (in Input) state(block objectstore.Hash) (*prolly.Map, error) {
	root, err := in.root(block)
	return prolly.Load(in.nodes, root), err
}

// A Plan is a computed consistent merge. Write writes it.
type Plan struct {
	Bases    []objectstore.Hash
	Outcomes []Outcome // of the replayed transactions on system contracts
	Rows     []Row     // every row that the merge touches, in key order; of a compact plan only those that a person should see
	Touched  int       // number of the rows that the merge touches
	Open     int       // number of conflicts in Rows
	Unused   []Choice  // choices that match no conflict
	Nothing  bool      // set by Write: the target already has every change, so no patch was written
	// AllowEmpty lets Write record a patch without changes, which only makes the source an ancestor. It needs engine 2.
	AllowEmpty bool

	each    func([]Choice, func(Row) error) (unused []Choice, err error) // see threeWay.each
	wanted  map[string]bool                                              // keys of more rows that a compact plan keeps in Rows
	compact *patchRows                                                   // nil if Rows has all rows
	touches map[string]touch                                             // by contract
	mixed   judge.MixedRows

	shortened []tablerow.StoredColumn // the tables without a key from which it deletes rows

	canRestate bool // the engine lets a plan take over, as the choice Both requires

	choices []Choice
	plain   map[string]*plainMerge
	table   func(key []byte) (*layout, error)
	seen    []sqlcontract.SeenRow          // the source's records of the transactions that have run, which the target lacks
	indexes map[string]map[string][][]byte // cache of having
	fees    [][]byte                       // keys of fees: the rows stay as they are, but the merged coins must still cover them
}

// Consistent computes a consistent merge. s is a session for a merge block on the target's
// head. Consistent replays the source's transactions on system contracts, deploys among
// them, in s, and merges all other rows by cell. choices settle conflicts.
func Consistent(ctx context.Context, in Input, s *sqlcontract.Session, choices []Choice) (Plan, error) {
	in.nodes, in.schemas = prolly.Shared(in.Engine), s.MergesSchemas()
	graph, source, target := in.History, in.Source, in.Target

	p := Plan{choices: choices, canRestate: in.schemas}
	var err error
	if p.Bases, err = graph.MergeBases(source, target); err != nil {
		return p, err
	}
	sourceBlocks, err := history.ReadLine(graph, source, target)
	if err != nil {
		return p, err
	}
	candidates, err := history.Candidates(graph, sourceBlocks)
	if err != nil {
		return p, err
	}
	system := slices.DeleteFunc(slices.Clone(candidates), isMergedByCell)
	ours, err := in.state(target)
	if err != nil {
		return p, err
	}
	theirs, err := in.state(source)
	if err != nil {
		return p, err
	}
	baseState := func(block objectstore.Hash) (*prolly.Map, error) {
		base, err := in.state(block)
		if err != nil {
			return nil, err
		}
		return base, in.checkSameMeaning(base, ours, theirs)
	}
	for _, id := range p.Bases { // check the contracts before anything runs
		base, err := baseState(id)
		if err == nil {
			err = in.checkTakenRows(base, theirs)
		}
		if err != nil {
			return p, err
		}
	}

	if p.Outcomes, err = replayAll(ctx, in.Past, s, in.Verifier, system, Options{Parted: true}); err != nil {
		return p, err
	}
	if err := in.checkSameColumns(s, theirs); err != nil {
		return p, err
	}
	if p.plain, err = in.plainMerges(s, p, ours, theirs); err != nil {
		return p, err
	}

	m := &threeWay{
		Plain:  p.plain,
		Erased: in.Erased,
		Bases:  p.Bases, Ours: ours, Theirs: theirs, Choices: choices,
		State: baseState, BasesOf: graph.MergeBases,
		Contract: func(name string) (*sqlcontract.Contract, error) {
			c, _, _, err := s.Contract(name)
			return c, err
		},
		Rules: func(contract, table, column string) (Rule, bool, error) {
			r, ok, err := sqlcontract.MergeRuleIn(ours.Get, contract, table, column)
			return Rule{By: r.By, FromZero: r.FromZero, Action: r.Action}, ok, err
		},
		Action: s.Settle,
	}
	if in.schemas {
		m.TableIn = in.reader().TableIn
	}
	if len(p.Bases) > 0 {
		if m.Listed, err = blockrows.SidesSince(graph, p.Bases[0], target, source); err != nil {
			return p, err
		}
	}

	if p.seen, err = s.Unseen(theirs.Root()); err != nil {
		return p, err
	}
	var overruled []objectstore.Hash
	for _, r := range p.seen {
		if !r.Overrules.IsZero() {
			overruled = append(overruled, r.Overrules)
		}
	}
	if err := m.mark(in, sourceBlocks, overruled); err != nil {
		return p, err
	}

	p.table = m.table
	p.each = func(choices []Choice, fn func(Row) error) ([]Choice, error) {
		m.Choices, m.fees = choices, nil
		return m.each(ctx, fn)
	}
	err = p.mergeRows(in.Compact && (len(p.plain) == 0 || len(p.Outcomes) == 0)) // a replayed deploy converts the rows of a plain database
	if err == nil && p.compact != nil && slices.ContainsFunc(p.Rows, func(r Row) bool { return r.collided && len(r.Conflicts) == 0 }) {
		err = p.mergeRows(false) // any row may refer to such a one
	}
	p.fees = m.fees
	if err == nil {
		err = p.checkCollisions(s)
	}
	if err == nil {
		err = in.checkPromises(s, p, theirs)
	}
	return p, err
}

// MaxRows bounds the memory of one merge: about 1 KiB a row, or a quarter of that in a compact plan.
const MaxRows = 2_000_000

// Write writes the merged rows into the session as one patch, the last transaction of the
// block. If the rows violate declarations of their contracts, Write records nothing and gives
// the violations; the caller must roll the session back then.
func (p *Plan) Write(in Input, s *sqlcontract.Session, patch sqlcontract.VerifiedTransaction) ([]sqlcontract.Violation, error) {
	if p.Open > 0 || len(p.Unused) > 0 {
		return nil, fmt.Errorf("writing a merge: %d conflicts are open, %d choices match no conflict", p.Open, len(p.Unused))
	}
	rows, touched, err := p.takeRows(s)
	if err != nil {
		return nil, err
	}
	for _, r := range p.seen {
		if !r.Overrules.IsZero() {
			call, err := in.reader().Call(r.Overrules)
			if err != nil {
				return nil, err
			}
			e, err := call.Merged(in.Target, in.Source, p.Bases, p.choices, withoutRules(p.table))
			if err != nil {
				return nil, err
			}
			if e.Block.IsZero() {
				continue // the transaction has no effect after the merge either
			}
		}
		rows = append(rows, r.RowChange)
	}
	if p.Nothing = len(rows)+len(p.Outcomes)+len(p.choices) == 0 && !p.AllowEmpty; p.Nothing {
		return nil, nil
	}
	slices.SortFunc(rows, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	violations, err := s.Patch(patch, rows, append(touched, p.fees...))
	if len(violations) > 0 && p.compact != nil {
		return nil, fmt.Errorf("%w (%s %s, contract %s)", ErrCompact, violations[0].Code, violations[0].Text, violations[0].Contract)
	}
	return violations, err
}

// System keeps the candidates on system contracts, deploys among them. A consistent merge
// replays them.
func System(all []Candidate) []Candidate {
	return slices.DeleteFunc(slices.Clone(all), func(c Candidate) bool { return isMergedByCell(c.entry) })
}

// isMergedByCell tells whether a consistent merge takes the rows of a transaction, instead of replaying it.
func isMergedByCell(e history.Entry) bool {
	isSystemCall := e.Kind == sqlcontract.KindCall && sqlcontract.IsSystem(e.Contract)
	return e.Kind != sqlcontract.KindDeploy && !isSystemCall
}
