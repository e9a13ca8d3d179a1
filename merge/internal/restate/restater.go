package restate

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the entry points of the package, and the state that one pass through the steps of the source collects.

// Stages has the earlier stages of a plan, which a restater asks about each step.
type Stages struct {
	incoming.Sides
	Pairs     *tablepair.Matcher
	Comparer  *effects.Comparer
	Files     *filemerge.Merger
	Judge     *judge.Judge
	Contracts *incoming.AdoptedContracts
}

// A Restater brings the steps of the source into a session, one after the other.
type Restater struct {
	Stages
	resolver

	Script  Script
	Departs bool // choices make the result differ from the source

	session     *sqlcontract.Session
	input       model.Restating
	replay      Replayer
	isUnguarded bool // while a step runs that the guard has checked already, or that a person has accepted

	// What is decided about steps and units:
	accepts            map[*incoming.Unit]bool           // by the units that have a choice: false leaves the unit out
	cancelled          map[objectstore.Hash]bool         // the edits and reverts that are left out together, so that their rows stay as they are
	cancelledBefore    map[*incoming.Step]*incoming.Step // the cancelled call that was in effect when a step ran on the source
	adoptions          map[objectstore.Hash]*adoption
	stepChoices        map[*incoming.Step]stepChoices
	unconvertedDefault map[*incoming.Step]bool // the step inserts a default that the target has converted since
	writesLine         map[*incoming.Step]bool // see lists.go
	files              []*restatedFile         // in the order of their names
	deferred           []failedStep            // they have failed beside an open conflict, whose choice may let them succeed

	// What is known about rows, by state key:
	brought       map[string]bool // a step has changed the row
	restatedRows  map[string]bool // a restated edit has inserted the row
	rejoined      map[string]bool // the source has given up its own row for that of the target
	numberChoices map[string]numberChoice

	// What the choices to keep both rows have done, see both.go:
	placementClaims map[*incoming.Step][]lineage.PlacementClaim
	highest         map[string]int64 // by table, the last number that was given out

	// What the edits did that the target has left out before, by state key. No choice on the source may bring it after all.
	declinedDeletions map[string]bool
	declinedCells     map[string][]tablerow.CellChange

	// The rows that the target has deleted and that may come back, see the files return_*.go:
	returned           tablerow.Family           // choices have brought them back
	deletedRelatives   []tablerow.Row            // deleted together with those, and not back yet
	returnedByMove     map[string]bool           // the keys of deleted rows that are back under other keys
	movedAndDeleted    map[string]bool           // the last keys of deleted rows that the source knows by other keys
	readDeletions      map[objectstore.Hash]bool // the deleting transactions that have been read
	unconverted        map[string]bool           // has each deleted row that was read; true if it cannot follow the later migrations
	countsChildren     map[countingCell]bool     // see resetTotals
	mayCatchUpCache    map[stepAndTable]bool
	mayHaveCopiedCache map[stepAndTable]bool
}

// New returns a restater for a session of a picked block.
func New(earlier Stages, s *sqlcontract.Session, in model.Restating, replay Replayer) (*Restater, error) {
	r := &Restater{
		Stages: earlier, resolver: newResolver(in.Choices), session: s, input: in, replay: replay,
		cancelled: map[objectstore.Hash]bool{}, restatedRows: map[string]bool{},
		cancelledBefore: map[*incoming.Step]*incoming.Step{},
		stepChoices:     map[*incoming.Step]stepChoices{}, unconvertedDefault: map[*incoming.Step]bool{},
		accepts: map[*incoming.Unit]bool{}, brought: map[string]bool{}, declinedDeletions: map[string]bool{}, rejoined: map[string]bool{},
		declinedCells: map[string][]tablerow.CellChange{}, adoptions: map[objectstore.Hash]*adoption{}, readDeletions: map[objectstore.Hash]bool{},
		returnedByMove: map[string]bool{}, movedAndDeleted: map[string]bool{},
		numberChoices: map[string]numberChoice{}, unconverted: map[string]bool{}, countsChildren: map[countingCell]bool{},
		mayCatchUpCache: map[stepAndTable]bool{}, mayHaveCopiedCache: map[stepAndTable]bool{},
		placementClaims: map[*incoming.Step][]lineage.PlacementClaim{}, highest: map[string]int64{}, writesLine: map[*incoming.Step]bool{},
	}
	if err := r.Comparer.RecallPlacements(); err != nil {
		return nil, err
	}
	if err := r.chooseFiles(); err != nil {
		return nil, err
	}
	for _, c := range in.Units {
		if step := r.Source.Steps[c.Transaction]; step != nil {
			r.accepts[step.Unit], r.Departs = c.Accept, true
		}
	}
	return r, nil
}

// BringAll brings every step in order. For a merge, it then brings the plain databases to their merged versions, repeats the choices of earlier
// merges on the source, and merges the lines of lists. hasRestored tells whether all of these choices could be kept.
func (r *Restater) BringAll(ctx context.Context) (hasRestored bool, err error) {
	steps := r.Source.InOrder
	if err := r.findCancelled(steps); err != nil {
		return false, err
	}
	if err := r.chooseUnderEarlierKeys(steps); err != nil {
		return false, err
	}

	for _, step := range steps {
		if err := ctx.Err(); err != nil {
			return false, err
		}
		if err := r.bring(step); err != nil {
			return false, fmt.Errorf("planning for %s: %w", step.ID.Short(), err)
		}
		if err := r.Comparer.ForgetReinserted(step); err != nil {
			return false, err
		}
	}

	if err := r.listClearedReferences(); err != nil {
		return false, err
	}
	if isPick := r.Terms.Source.IsZero(); isPick {
		return false, r.mergeLists()
	}
	if err := r.finishFiles(); err != nil {
		return false, err
	}
	if hasRestored, err = r.restoreChoices(); err != nil {
		return false, err
	}
	return hasRestored, r.mergeLists()
}

// Conclude returns the conflicts that no choice settles.
func (r *Restater) Conclude() ([]finding.Finding, error) {
	if err := r.judgeChildren(); err != nil {
		return nil, err
	}
	if len(r.openCollisions()) == 0 { // later steps have ended those conflicts
		for _, failed := range r.deferred {
			r.addFailure(failed)
		}
	}

	stopping, err := r.Judge.Conclude(r.session, r.Script.Outcomes)
	if err != nil {
		return nil, err
	}
	stopping = slices.DeleteFunc(stopping, func(f finding.Finding) bool {
		_, isChosen := r.accepts[f.Step.Unit]
		return isChosen
	})

	if err := r.addSeenBases(); err != nil {
		return nil, err
	}
	return append(r.openCollisions(), stopping...), nil
}

// HasBroughtRow tells whether a restated edit has inserted the row under a state key. The restater may be nil.
func (r *Restater) HasBroughtRow(key string) bool { return r != nil && r.restatedRows[key] }

// HasCancelled tells whether a transaction is left out together with its revert or its edits. The restater may be nil.
func (r *Restater) HasCancelled(tx objectstore.Hash) bool { return r != nil && r.cancelled[tx] }
