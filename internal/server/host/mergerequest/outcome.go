package mergerequest

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Outcome is what the merge of a request did with its changes. Everything that it does not list arrived as it was.
type Outcome struct {
	Block  objectstore.Hash    // the first block of the target that has the whole source
	Target objectstore.Hash    // the head before the merge; zero for a fast-forward
	Merger objectstore.Account // see Decider; empty for a fast-forward

	Excluded    []ledger.CallSummary // did not arrive, and nothing has brought them since
	OnSource    int                  // so many of the last Excluded were excluded on the source itself, as by a pull
	NoEffect    []ledger.CallSummary // were included, but changed no row on the target
	Different   []ledger.CallSummary // were included, but changed other rows or values than on the source
	Restated    []ledger.CallSummary // arrived in a transaction of the merging account
	Chosen      []ledger.Chosen      // conflicts of a merge by cell
	Overwritten []ledger.RowDiff     // values of the target that the merge replaced
	Unknown     string               // why this replica cannot complete the lists, or ""
}

// OutcomeRecord is the JSON of an Outcome.
type OutcomeRecord struct {
	Block       string                 `json:"block"`
	Target      string                 `json:"target,omitempty"`
	Merger      objectstore.Account    `json:"merger,omitempty"`
	Excluded    []jsonview.Call        `json:"excluded"`
	NoEffect    []jsonview.Call        `json:"no_effect"`
	Different   []jsonview.Call        `json:"different"`
	Restated    []jsonview.Call        `json:"restated"`
	Chosen      []jsonview.Choice      `json:"chosen"`
	Overwritten []jsonview.Overwritten `json:"overwritten"`
	Unknown     string                 `json:"unknown,omitempty"`
}

func (o Outcome) record() *OutcomeRecord {
	return &OutcomeRecord{
		Block:       jsonview.ID(o.Block),
		Target:      jsonview.ID(o.Target),
		Merger:      o.Merger,
		Excluded:    slicesx.Map(o.Excluded, jsonview.CallOf),
		NoEffect:    slicesx.Map(o.NoEffect, jsonview.CallOf),
		Different:   slicesx.Map(o.Different, jsonview.CallOf),
		Restated:    slicesx.Map(o.Restated, jsonview.CallOf),
		Chosen:      slicesx.Map(o.Chosen, jsonview.ChoiceOf),
		Overwritten: slicesx.Map(o.Overwritten, func(row ledger.RowDiff) jsonview.Overwritten { return jsonview.Overwritten{Row: jsonview.Row(row)} }),
		Unknown:     o.Unknown,
	}
}

// Complete reports whether every transaction of the request is known to have arrived as it was, and no choice may have discarded one of its values.
func (o Outcome) Complete() bool {
	hasPart := slices.ContainsFunc(o.Restated, func(c ledger.CallSummary) bool { return c.InPart })
	return len(o.Excluded)+len(o.NoEffect)+len(o.Different)+len(o.Chosen) == 0 && !hasPart && o.Unknown == ""
}

// outcome reads the blocks by which a request was merged.
func (b *Book) outcome(ctx context.Context, q Request) (Outcome, error) {
	merged, _, err := b.isMerged(q)
	if err != nil {
		return Outcome{}, err
	}
	if !merged || q.Into == "" {
		return Outcome{Unknown: "its target is not in this replica, or you cannot read it"}, nil
	}
	head, err := branch.Head(b.l.Store(), q.target)
	if err != nil {
		return Outcome{}, err
	}

	l := landing{ledger: b.l, source: hashOf(q.Source), head: head, seen: map[objectstore.Hash]bool{}, restated: map[objectstore.Hash]bool{}}
	if l.Block, err = firstWith(b.l.History(), head, l.source); err != nil {
		return Outcome{}, err
	}
	if l.earlier, err = b.earlierSources(ctx, q); err != nil {
		return Outcome{}, err
	}
	err = l.read(ctx, l.Block, l.source)
	if err == nil {
		err = l.readSource()
	}
	if fault.Is(err, fault.Shallow) || fault.Is(err, fault.HistoryMissing) || errors.Is(err, wire.ErrErased) {
		l.Unknown = err.Error()
		return l.Outcome, nil
	}
	return l.Outcome, err
}

// firstWith returns the oldest block in the first-parent history of head that has another block. head must have it.
func firstWith(history *branch.History, head, block objectstore.Hash) (objectstore.Hash, error) {
	high, err := history.Number(head)
	if err != nil {
		return objectstore.Hash{}, err
	}
	first := head
	for low := uint64(0); low < high; {
		middle := low + (high-low)/2
		id, err := history.AtNumber(head, branch.Number(middle))
		if err != nil {
			return objectstore.Hash{}, err
		}
		has, err := history.IsAncestor(block, id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if has {
			first, high = id, middle
		} else {
			low = middle + 1
		}
	}
	return first, nil
}

// earlierSources returns the source of the last request before q that merged the same branch into the same target, if there is one.
func (b *Book) earlierSources(ctx context.Context, q Request) ([]objectstore.Hash, error) {
	requests, err := b.List(ctx)
	if err != nil {
		return nil, err
	}
	for _, other := range requests {
		sameBranches := other.branch == q.branch && other.target == q.target
		if !sameBranches || other.Number >= q.Number || other.State != string(Merged) || other.Source == q.Source {
			continue
		}
		older, err := ledger.Before(b.l.History(), hashOf(other.Source), hashOf(q.Source))
		if err != nil {
			return nil, err
		}
		if older {
			return []objectstore.Hash{hashOf(other.Source)}, nil
		}
	}
	return nil, nil
}

// A landing collects the outcome of a request. Its source may have been merged in several blocks, and by way of a side branch on
// which the merging account has restated or left out some transactions.
type landing struct {
	Outcome
	ledger  *ledger.Ledger
	source  objectstore.Hash
	head    objectstore.Hash   // of the target
	earlier []objectstore.Hash // what these blocks have belongs to earlier requests

	seen     map[objectstore.Hash]bool // the transactions that a list has
	restated map[objectstore.Hash]bool
}

// read adds the merges and picks in the first-parent history of head that the block known does not have, the oldest first.
func (l *landing) read(ctx context.Context, head, known objectstore.Hash) error {
	history := l.ledger.History()
	var merges []branch.Block
	for b, err := range history.Walk(true, head) {
		if err != nil {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		old, err := history.IsAncestor(b.ID, known)
		if err != nil {
			return err
		}
		if old {
			break
		}
		if !b.MergeRecord.IsZero() {
			merges = append(merges, b)
		}
	}
	for _, b := range slices.Backward(merges) {
		if err := l.readMerge(ctx, b); err != nil {
			return err
		}
	}
	return nil
}

// readMerge adds a merge or pick, if it concerns the request.
func (l *landing) readMerge(ctx context.Context, b branch.Block) error {
	history := l.ledger.History()
	if shallow, err := history.Shallow(b.ID); err != nil {
		return err
	} else if shallow {
		return history.NotHere(b)
	}
	record, err := branch.ReadMergeRecord(l.ledger.Store(), b.MergeRecord)
	if err != nil {
		return err
	}
	if b.ID == l.Block {
		if l.Merger, err = Decider(l.ledger, b.Header, record); err != nil {
			return err
		}
	}
	if record.Kind == branch.Picked {
		return l.readPick(b, record)
	}

	direct, err := l.ofRequest(record.Source)
	if err != nil {
		return err
	}
	if direct {
		return l.add(b)
	}
	sideBranch, err := ledger.Before(history, l.source, record.AskedFor())
	if err != nil || !sideBranch {
		return err
	}
	if err := l.read(ctx, record.Source, b.Parents[0]); err != nil {
		return err
	}
	return l.add(b)
}

// readPick adds a picked block if it has a transaction of the request.
func (l *landing) readPick(b branch.Block, record branch.MergeRecord) error {
	for _, v := range record.Verdicts {
		own, err := l.ofRequest(v.Block)
		if err != nil {
			return err
		}
		if own {
			return l.add(b)
		}
	}
	return nil
}

// ofRequest reports whether the request brought a block: its source has it, but neither the target nor an earlier request had it.
func (l *landing) ofRequest(block objectstore.Hash) (bool, error) {
	history := l.ledger.History()
	if has, err := ledger.Before(history, block, l.source); !has {
		return false, err
	}
	for _, earlier := range l.earlier {
		if had, err := history.IsAncestor(block, earlier); had || err != nil {
			return false, err
		}
	}
	ofTarget, err := history.OnLine(block, l.Block)
	return !ofTarget, err
}

// add adds the verdicts, the choices and the overwritten values of a block.
func (l *landing) add(b branch.Block) error {
	info, err := l.ledger.Block(b.ID.String())
	if err != nil {
		return err
	}
	bodies, _, err := l.ledger.Bodies(b)
	if err != nil {
		return err
	}
	overwritten, err := l.ledger.CompareMerge(b.ID, info.Merge.Verdicts)
	if fault.Is(err, fault.Shallow) || errors.Is(err, wire.ErrErased) {
		l.Unknown = err.Error()
	} else if err != nil {
		return err
	}
	if err := l.noteTarget(b); err != nil {
		return err
	}
	l.Overwritten = append(l.Overwritten, overwritten...)
	l.Chosen = append(l.Chosen, info.Merge.Chosen...)

	target := l.ledger.PastOf(l.head)
	for i, v := range info.Merge.Verdicts {
		if v.Included && !v.NoEffect && !v.Different || l.seen[v.Transaction] {
			continue
		}
		own, err := l.ofRequest(v.From)
		if err != nil {
			return err
		}
		original, restates := bodies[i].Header.Restates()
		if !own && !(restates && l.restated[original.Transaction]) {
			continue
		}
		arrived, err := hasArrived(target, v.Transaction)
		if err != nil {
			return err
		}

		l.seen[v.Transaction] = true
		switch {
		case v.NoEffect:
			l.NoEffect = append(l.NoEffect, v.CallSummary)
		case v.Restated:
			l.restated[v.Transaction] = true
			l.Restated = append(l.Restated, v.CallSummary)
		case v.Included:
			l.Different = append(l.Different, v.CallSummary)
		case !arrived:
			l.Excluded = append(l.Excluded, v.CallSummary)
			l.Restated = slices.DeleteFunc(l.Restated, func(c ledger.CallSummary) bool { return c.Transaction == original.Transaction })
		}
	}
	return nil
}

// noteTarget sets Target if b is the first block of the merge. All blocks of one merge have the same time.
func (l *landing) noteTarget(b branch.Block) error {
	last, err := l.ledger.History().Read(l.Block)
	if err != nil || !l.Target.IsZero() || b.Time != last.Time {
		return err
	}
	onTarget, err := l.ledger.History().OnLine(b.ID, l.Block)
	if onTarget {
		l.Target = b.Parents[0]
	}
	return err
}

// hasArrived reports whether the target has the change of a transaction, as it was or restated.
func hasArrived(target *merge.Past, tx objectstore.Hash) (bool, error) {
	counts, err := target.Counts(tx)
	if counts || err != nil {
		return counts, err
	}
	return target.HasRestated(tx)
}
