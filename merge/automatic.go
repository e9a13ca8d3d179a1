package merge

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file is the replay, the default kind of merge. Each transaction of the source runs again on the target, and is included or excluded.
// If both sides have sold eight of ten jars, the source's sale breaks a CHECK and is excluded. A verifier runs the same code, and must
// reach the same verdicts. It has neither a planner nor a guard, so the calls of these do nothing there.

// Options are the choices of a merge. The merge record keeps them.
type Options struct {
	Strict  bool // exclude a transaction that would change values in another way than on the source, see Unlike
	Compare bool // fill in Outcome.Compared; a verifier does not need it
	// Parted ends the merge with sqlcontract.ErrFull when a candidate does not fit the
	// block, so that the caller can merge fewer at once. Without Parted the candidate is
	// excluded.
	Parted bool
}

// Outcome is the verdict about one candidate and the rows that it changed on the target.
type Outcome = model.Outcome

// Compared says how a transaction's effect on the target compares with that on the source. It is filled
// in with Options.Compare, for included transactions.
type Compared = model.Compared

// Automatic runs the candidates in s, a session for a merge block on the target's head.
// The caller seals the session or rolls it back. A candidate that fails is excluded; an
// error means that the merge could not be computed. A candidate that Past.Guard stops gets no outcome,
// and the caller must then roll back.
func Automatic(ctx context.Context, past *Past, s *sqlcontract.Session,
	verifier *sqlcontract.Verifier, candidates []Candidate, o Options) ([]Outcome, error) {
	return replayAll(ctx, past, s, verifier, entriesOf(candidates), o)
}

// replayAll is Automatic for the entries of candidates.
func replayAll(ctx context.Context, past *Past, s *sqlcontract.Session,
	verifier *sqlcontract.Verifier, candidates []history.Entry, o Options) ([]Outcome, error) {
	raw := slicesx.Map(candidates, func(c history.Entry) sqlcontract.Transaction { return c.Transaction })
	verified, errs := verifier.VerifyAll(raw)
	for i, err := range errs {
		if err != nil {
			return nil, fmt.Errorf("block %s of the source: %w", candidates[i].Block.Short(), err)
		}
	}

	rows := sourceRows{Past: past, ChangeLists: history.NewChangeLists(past.History), schemas: s.MergesSchemas(), comparesNumbers: !o.Strict}
	if past.Guard != nil {
		rows.ChangeLists = past.Guard.blocks.Lists // both read the same blocks
	}
	if len(candidates) > 0 {
		past.Guard.expect(candidates[len(candidates)-1].Block)
	}
	past.planner.watch(s)
	if err := past.planner.expectCandidates(candidates, verified); err != nil {
		return nil, err
	}

	var outcomes []Outcome
	for i, c := range candidates {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if i > 0 && candidates[i-1].Block != c.Block {
			rows.DropIfLarge(candidates[i-1].Block)
		}
		t := verified[i]
		status, err := past.Status(s, t)
		if err != nil {
			return nil, err
		}
		if status != 0 {
			if err := past.planner.observeStatus(s, Pick{Transaction: t, Block: c.Block}, status); err != nil {
				return nil, err
			}
			if err := past.planner.observeKnown(s, t.ID()); err != nil {
				return nil, err
			}
			continue // it has run on the target already
		}

		if t, err = past.reader().Bare(t); err != nil {
			return nil, err
		}
		v := branch.Verdict{Transaction: t.ID(), Code: branch.Included, Block: c.Block}
		if revertible, err := past.reader().Revertible(s, t); err != nil {
			return nil, err
		} else if !revertible {
			c.Stale = true
		}
		compared, err := runOne(s, t, c, &rows, o)
		if errors.Is(err, sqlcontract.ErrDeclined) {
			if err := past.planner.observeStop(s, t.ID()); err != nil {
				return nil, err
			}
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("replaying %s: %w", t.ID().Short(), past.planner.observeError(t.ID(), err))
		}

		receipt, changes := s.Last()
		if receipt.Status == sqlcontract.StatusExcluded {
			v.Code, changes, compared = branch.Excluded, nil, Compared{}
			if v.Reason, err = reason(receipt.Code); err != nil {
				return nil, err
			}
		}
		outcome := Outcome{Verdict: v, Transaction: t, Receipt: receipt, Changes: changes, Compared: compared}
		if err := past.planner.observe(s, outcome); err != nil {
			return nil, err
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes, nil
}

// runOne is tryOne, but excludes a candidate that does not fit the block, unless the merge may go on in another block. Running and
// excluding both leave a receipt in the session.
func runOne(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, c history.Entry, rows *sourceRows, o Options) (Compared, error) {
	compared, err := tryOne(s, t, c, rows, o)
	if errors.Is(err, sqlcontract.ErrFull) && !o.Parted {
		return Compared{}, s.Exclude(t, sqlcontract.FullCode)
	}
	return compared, err
}

// tryOne runs a candidate, or excludes it for a reason that the merge itself finds. If the options ask for it, it compares the written rows
// with those on the source before the session keeps them.
func tryOne(s *sqlcontract.Session, t sqlcontract.VerifiedTransaction, c history.Entry, rows *sourceRows, o Options) (result Compared, err error) {
	if t.Header().Stays {
		return result, s.Exclude(t, StaysCode)
	}
	if c.Stale {
		return result, s.Exclude(t, StaleCode)
	}
	var comparer *comparison
	var accept func(written []sqlcontract.RowChange) string
	var failed error
	if (o.Strict || o.Compare) && c.Kind != sqlcontract.KindDeploy { // a deploy brings the same change or is excluded
		if comparer, err = rows.comparison(c.Block, c.Contracts, c.Position, s.Time(), tablerow.TablesOf(s)); err != nil {
			return result, err
		}
		accept = func(written []sqlcontract.RowChange) string {
			result.NoEffect = comparer.lostEffect(written)
			if result.Unlike, result.Different, failed = comparer.compareWith(written); o.Strict && result.Different {
				return StrictCode
			}
			return ""
		}
	}
	receipt, err := rows.replay(s, t, c.Block, c.Position, accept)
	if err == nil && comparer != nil {
		comparer.done(receipt.Status == sqlcontract.StatusOK)
	}
	if failed != nil && (o.Strict || !errors.Is(failed, wire.ErrErased)) {
		return result, errCompare(t.ID(), failed)
	}
	if f := fault.Of(err); f != nil && excludes(err) {
		return result, s.Exclude(t, f.ID)
	}
	return result, err
}

// excludes tells whether an error of Past.replay becomes a verdict. A changed key stops the merge instead.
func excludes(err error) bool {
	return sqlcontract.NotAdmitted(err) && !fault.Is(err, fault.RowKeyChanged)
}

// Codes of transactions that the merge itself excludes.
const (
	StaleCode  = verdict.StaleCode  // a revert of something that the target does not have
	StrictCode = verdict.StrictCode // Strict: it would change values in another way than on the source
	StaysCode  = verdict.StaysCode  // made on a scratch branch, and bound to it
)

// reason gives the number in a code. A merge record keeps the number.
func reason(code string) (uint64, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(code, "AG"), 10, 32)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("an excluded transaction has %q instead of an error code", code)
	}
	return n, nil
}
