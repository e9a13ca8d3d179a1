package proof

import (
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/format0"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Options are the information, beside the proof file, with which a proof is judged. A proof has the
// directory as it was when the proof was made. A newer directory has later changes, above all
// revoked keys.
type Options struct {
	Ledger    *objectstore.Hash // the expected ledger id; nil: see Verify
	Directory []byte            // a newer directory of the ledger (ExportDirectory), or nil
	Now       time.Time         // the current time; zero skips the checks for expiry
}

// Judge is Verify, and also checks that the proof still counts at the newest known directory: that
// of the proof or that of the options. It fails with AG0509 if a revoked key signed the proof or
// its transaction, unless the directory accepts the signature and the proof shows this; with AG0511
// if the published head is on another line than the anchor of the branch; with AG0606 if the
// producer published two heads with this number and the admins chose the other one; and with AG0513
// if the directory block of the proof is not part of the chain any more. Notices of the report list
// the checks that the files do not allow.
func Judge(data []byte, o Options) (Report, error) {
	rep, p, err := verifyProof(data, o.Ledger)
	if err != nil {
		return Report{}, notGood(err)
	}
	newest := p.state
	if o.Directory != nil {
		f, err := dd.DecodeDirectoryFile(o.Directory)
		if err != nil {
			return Report{}, fault.New(fault.InvalidProof, "Ask for a new one: aergo dd export -o FILE", "the directory is not valid: %w", err)
		}
		if _, ledger, err := dd.DecodeGenesis(f.Genesis); err != nil || ledger != rep.Ledger {
			return Report{}, format0.Or(o.Directory, fault.New(fault.BadSignature, "Use the directory of the proof's ledger.", "the directory belongs to ledger %s, but the proof to %s", ledger.Short(), rep.Ledger.Short()))
		}
		if newest, err = dd.DirectoryOf(f.Genesis, f.Directory, nil); err != nil {
			return Report{}, fault.New(fault.InvalidProof, "Ask for a new one: aergo dd export -o FILE", "the directory is not valid: %w", err)
		}
	}
	return p.judged(rep, newest, nil, o.Now)
}

// JudgeHere is Judge with all information of this repository: the directory, the blocks and the
// evidence against producers. The proof must be of this ledger.
func JudgeHere(r *ledger.Ledger, data []byte) (Report, error) {
	id := r.ID()
	rep, p, err := verifyProof(data, &id)
	if err != nil {
		return Report{}, notGood(err)
	}
	newest, err := r.DD().Head()
	if err != nil {
		return Report{}, err
	}
	return p.judged(rep, newest, r, r.Now())
}

func notGood(err error) error {
	return fault.New(fault.InvalidProof, "Ask for a new proof. This one proves nothing.", "the proof is not valid: %w", err)
}

// Proven is the verified content of a proof file.
type Proven struct {
	File      *ProofFile
	state     dd.State // state after the last directory block of the proof
	Statement dd.Statement
	headers   []branch.Block   // from the published head backwards
	council   quorum.Set // the council whose quorum signed the published head; empty for a single producer

	// of a row
	engine   *sqlcontract.Engine // compiles the contract; nil: a new one
	contract *sqlcontract.Contract
	paths    []*prolly.Proof // of the row, of the contract in force, and of its source
}

// judged checks that the proof still counts at the newest directory. r is nil if only the directory
// is known.
func (p Proven) judged(rep Report, newest dd.State, r *ledger.Ledger, now time.Time) (Report, error) {
	s, err := p.newest(newest)
	if err == nil {
		err = p.counts(s, r, &rep)
	}
	if err == nil && r != nil {
		err = p.undisputed(s, r)
	}
	if err != nil {
		return Report{}, err
	}
	b := s.Block()
	rep.Directory, rep.DirectoryNumber, rep.DirectoryTime = b.ID, b.Number, time.UnixMilli(b.Time).UTC()
	if p.File.Final != nil {
		err := p.replaced(s, r, &rep)
		return rep, err
	}
	if known, ok, err := s.Branch(p.Statement.Branch); err != nil {
		return Report{}, err
	} else if ok && known.Epoch > p.Statement.Epoch && p.Statement.Number > known.Anchor.Number {
		rep.notice("", "the proof was published by an earlier producer; the present one continued from block %d, %s, and may have dropped later blocks", known.Anchor.Number, known.Anchor.Block.Short())
	}
	if now.IsZero() {
		return rep, nil
	}
	if rep.Expired = p.Statement.Expired(now.UnixMilli()); rep.Expired {
		rep.notice(fault.StaleBranch, "the head statement of the proof expired on %s by this machine's clock, so there may be newer heads", rep.Expires.Format("2006-01-02"))
	}
	if p.Statement.Time > now.UnixMilli()+dd.MaxBlockAhead {
		rep.notice(fault.ClockSkew, "the head statement of the proof has the time %s, which is ahead of this machine's clock: compare the clocks", time.UnixMilli(p.Statement.Time).UTC().Format("2006-01-02 15:04"))
	}
	return rep, nil
}

func (rep *Report) notice(code, text string, args ...any) {
	rep.Notices = append(rep.Notices, ledger.Notice{Code: code, Text: fmt.Sprintf(text, args...)})
}

// newest returns the newer one of two states: that of the proof and another.
func (p Proven) newest(other dd.State) (dd.State, error) {
	if ok, err := other.Includes(p.state.Block().ID); err != nil || ok {
		return other, err
	}
	if ok, err := p.state.Includes(other.Block().ID); err != nil || ok {
		return p.state, err
	}
	if p.state.Better(other) {
		return p.state, nil
	}
	return other, fault.New(fault.DirectoryBlockDropped, "Ask for a new proof.", "the proof names directory block %s, which is not part of the directory's chain any more, so the proof relies on rights that were dropped", p.state.Block().ID.Short())
}

// counts checks the proof against the newest directory: revoked keys, the anchor and decided
// evidence.
func (p Proven) counts(s dd.State, r *ledger.Ledger, rep *Report) error {
	st := p.Statement
	again := func(err error) error {
		if fault.Is(err, fault.KeyRevoked) {
			return fault.New(fault.KeyRevoked, "Ask the branch's present producer for a new proof.", "the proof is no longer valid: %w", err)
		}
		return err
	}
	if err := p.notRevoked(s, p.within(r, p.headers[:1])); err != nil {
		return again(err)
	}
	b := p.headers[len(p.headers)-1]
	if l := p.File.Transaction; l != nil && rep.Receipt.Status != sqlcontract.StatusExcluded {
		if err := s.CheckRevokedBlock(rep.Account, l.Seal, b.Branch, p.within(r, p.headers)); err != nil {
			return again(err)
		}
	}
	for _, state := range []dd.State{p.state, s} { // the anchor that the publisher knew, and the newest anchor
		left, told, err := p.LeavesAnchor(state, r)
		if err != nil {
			return err
		}
		known, _, err := state.Branch(st.Branch)
		if err != nil {
			return err
		}
		a := known.Anchor
		if left {
			return fault.New(fault.AnchorMissing, "Ask the branch's present producer for a new proof.", "the proof is not valid: its head, block %d, %s, does not descend from block %d, %s, at which directory block %d anchored branch %s",
				p.headers[0].Number, p.headers[0].ID.Short(), a.Number, a.Block.Short(), a.Since, known.Name)
		}
		if !told && state.Block().ID == s.Block().ID && (a.Epoch == st.Epoch || st.Number <= a.Number) {
			rep.notice("", "the proof does not show whether its head descends from block %d, %s, at which directory block %d anchored the branch", a.Number, a.Block.Short(), a.Since)
			break
		}
	}
	return nil
}

// within returns a function that tells whether a block is the last of some headers or a later one.
// It uses the headers, and the history if r is not nil.
func (p Proven) within(r *ledger.Ledger, headers []branch.Block) func(objectstore.Hash) (bool, error) {
	return func(last objectstore.Hash) (bool, error) {
		if slices.ContainsFunc(headers, func(b branch.Block) bool { return b.ID == last }) || r == nil {
			return slices.ContainsFunc(headers, func(b branch.Block) bool { return b.ID == last }), nil
		}
		return ledger.Before(r.History(), headers[len(headers)-1].ID, last)
	}
}

// LeavesAnchor tells whether the published head is on another line than the anchor of its branch in
// a state of the directory. told is false if the headers, and the history here, do not show it. If
// a statement names the directory block of the anchor or a later one, its head must be above the
// anchor. An older head may be below it.
func (p Proven) LeavesAnchor(s dd.State, r *ledger.Ledger) (left, told bool, err error) {
	known, _, err := s.Branch(p.Statement.Branch)
	if err != nil || known.Anchor == nil {
		return false, true, err
	}
	head, last, anchor := p.headers[0], p.headers[len(p.headers)-1], known.Anchor
	above, err := s.Binds(p.Statement)
	switch {
	case err != nil:
		return false, false, err
	case slices.ContainsFunc(p.headers, func(b branch.Block) bool { return b.ID == anchor.Block }):
		return false, true, nil
	case known.Fixed() && uint64(head.Number) > anchor.Number && uint64(last.Number) <= anchor.Number:
		return true, true, nil // the headers pass the number of the anchor, but do not have its block
	case known.Fixed() && uint64(head.Number) <= anchor.Number && (above || uint64(head.Number) == anchor.Number):
		return true, true, nil
	case r == nil:
		return false, above, nil // the signer of the statement knew the anchor
	}
	here, err := r.Store().Has(anchor.Block)
	if err != nil || !here {
		return false, false, err
	}
	if known.Fixed() && uint64(head.Number) < anchor.Number {
		ok, err := ledger.OnLine(r.History(), head.ID, anchor.Block)
		return !ok, true, err
	}
	if here, err = r.Store().Has(head.ID); err != nil || !here {
		return false, false, err
	}
	has := ledger.MayHave(known)
	ok, err := has(r.History(), anchor.Block, head.ID)
	if err == nil && !ok && !above {
		ok, err = has(r.History(), head.ID, anchor.Block)
	}
	return !ok, true, err
}

// undisputed checks that no other published head with the same number is known here.
func (p Proven) undisputed(s dd.State, r *ledger.Ledger) error {
	if p.File.Final != nil {
		_, err := p.agrees(r)
		return err
	}
	if err := r.DD().CheckContested(s, p.Statement.Branch); err != nil {
		return err
	}
	other, err := r.DD().Contradicts(p.Statement)
	if err != nil || other == nil {
		return err
	}
	if binds, err := s.Binds(p.Statement); err != nil || !binds {
		return err // a newer anchor has decided
	}
	return fault.New(fault.BranchEquivocation, "To store both as evidence: aergo dd import FILE", "the producer published two heads with the same number %d: this replica has %s, the proof has %s, so the producer has signed two conflicting histories",
		p.Statement.Sequence, other.Block.Short(), p.Statement.Block.Short())
}
