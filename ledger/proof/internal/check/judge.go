package check

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/format0"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Replica has the blocks that a verifier knows beside the proof. A missing block is in no history.
type Replica interface {
	Has(block object.Hash) (bool, error)
	// Before reports whether a block is head or one of its ancestors. OnLine follows only first parents.
	Before(block, head object.Hash) (bool, error)
	OnLine(block, head object.Hash) (bool, error)
	// OnBranch is OnLine for the head of a branch.
	OnBranch(block, branch object.Hash) (bool, error)
	// Undisputed fails if the replica knows a signed head that contradicts h.
	Undisputed(h *Head, newest dd.State) error
}

const askAgain = "Ask the branch's present producer for a new proof."

// JudgeByFile is Judge with an exported directory, which may be nil.
func (h *Head) JudgeByFile(directory []byte, now time.Time) error {
	if directory == nil {
		return h.judge(h.State, nil, now)
	}
	invalid := func(err error) error {
		return fault.New(fault.InvalidProof, "Ask for a new one: aergo dd export -o FILE", "the directory is not valid: %w", err)
	}
	if IsShort(directory) {
		return invalid(errors.New("it is a proof"))
	}
	f, err := dd.DecodeDirectoryFile(directory)
	if err != nil {
		return invalid(err)
	}
	if _, ledger, err := dd.DecodeGenesis(f.Genesis); err != nil || ledger != h.Ledger {
		return format0.Or(directory, fault.New(fault.BadSignature, "Use the directory of the proof's ledger.", "the directory belongs to ledger %s, but the proof to %s", ledger.Short(), h.Ledger.Short()))
	}
	other, err := dd.DirectoryOf(f.Genesis, f.Directory, nil)
	if err != nil {
		return invalid(err)
	}
	return h.Judge(other, nil, now)
}

// Judge checks that the proof still counts at the newer one of its own directory and another, whole one, and completes the report.
// r may be nil. A zero time skips the checks of the clock.
func (h *Head) Judge(other dd.State, r Replica, now time.Time) error {
	s, err := h.newest(other)
	if err != nil {
		return err
	}
	return h.judge(s, r, now)
}

func (h *Head) judge(s dd.State, r Replica, now time.Time) error {
	if err := h.checkRevocations(s, r); fault.Is(err, fault.KeyRevoked) {
		return fault.New(fault.KeyRevoked, askAgain, "the proof is no longer valid: %w", err)
	} else if err != nil {
		return err
	}
	if err := h.checkAnchors(s, r); err != nil {
		return err
	}
	if r != nil {
		if err := r.Undisputed(h, s); err != nil {
			return err
		}
	}
	if err := h.checkOffice(s, r); err != nil {
		return err
	}
	b := s.Block()
	h.Directory, h.DirectoryNumber, h.DirectoryTime = b.ID, b.Number, time.UnixMilli(b.Time).UTC()
	if now.IsZero() || h.Sequence == 0 {
		return nil
	}
	if h.Expired = h.Statement.Expired(now.UnixMilli()); h.Expired {
		h.Note(fault.StaleBranch, "the head statement of the proof expired on %s by this machine's clock, so there may be newer heads", h.Expires.Format("2006-01-02"))
	}
	if h.Statement.Time > now.UnixMilli()+dd.MaxBlockAhead {
		h.Note(fault.ClockSkew, "the head statement of the proof has the time %s, which is ahead of this machine's clock: compare the clocks", h.Signed.Format("2006-01-02 15:04"))
	}
	return nil
}

// newest returns the newer one of two states: that of the proof and another.
func (h *Head) newest(other dd.State) (dd.State, error) {
	if h.excerpt != nil {
		return h.excerpt.Newest(other)
	}
	if ok, err := other.Includes(h.State.Block().ID); err != nil || ok {
		return other, err
	}
	if ok, err := h.State.Includes(other.Block().ID); err != nil || ok {
		return h.State, err
	}
	if h.State.Better(other) {
		return h.State, nil
	}
	return other, fault.New(fault.DirectoryBlockDropped, "Ask for a new proof.", "the proof names directory block %s, which is not part of the directory's chain any more, so the proof relies on rights that were dropped", h.State.Block().ID.Short())
}

// checkRevocations checks the keys that have signed the head and the call. A certificate is invalid once so many of its signers are
// revoked that a thief could have made two conflicting blocks final.
func (h *Head) checkRevocations(s dd.State, r Replica) error {
	signers, seals, tolerated := []object.Account{h.Statement.Producer}, [][]byte{h.Seal}, 0
	if h.Final != nil {
		signers, seals, tolerated = h.Quorum, h.Final.Certificate.Sigs, h.Validators.QuorumOverlap()-1
	}
	for i, a := range signers {
		err := s.CheckRevoked(a, seals[i], h.Statement.Branch, within(r, h.Headers[:1]))
		if fault.Is(err, fault.KeyRevoked) && tolerated > 0 {
			tolerated--
		} else if err != nil {
			return err
		}
	}
	if h.Caller == "" {
		return nil
	}
	return s.CheckRevokedBlock(h.Caller, h.CallerSeal, h.Block.Branch, within(r, h.shown()))
}

// within returns a function that tells whether a block is the last of some headers or a later one.
func within(r Replica, headers []header.Block) func(object.Hash) (bool, error) {
	return func(last object.Hash) (bool, error) {
		if shown := has(headers, last); shown || r == nil {
			return shown, nil
		}
		return r.Before(headers[len(headers)-1].ID, last)
	}
}

// checkAnchors checks the head against the anchor that its signer knew, and against the newest one.
func (h *Head) checkAnchors(s dd.State, r Replica) error {
	st := h.Statement
	for _, state := range []dd.State{h.State, s} {
		left, told, err := h.LeavesAnchor(state, r)
		if err != nil {
			return err
		}
		known, _, err := state.Branch(st.Branch)
		if err != nil {
			return err
		}
		a := known.Anchor
		if left {
			return fault.New(fault.AnchorMissing, askAgain, "the proof is not valid: its head, block %d, %s, does not descend from block %d, %s, at which directory block %d anchored branch %s",
				st.Number, st.Block.Short(), a.Number, a.Block.Short(), a.Since, known.Name)
		}
		if !told && state.Block().ID == s.Block().ID && (a.Epoch == st.Epoch || st.Number <= a.Number) {
			return h.noteUnrelatedAnchor(state, a)
		}
	}
	return nil
}

// noteUnrelatedAnchor notes that the proof does not lead to the anchor. That is no gap if the signer of the head knew the anchor.
func (h *Head) noteUnrelatedAnchor(s dd.State, a *dd.Anchor) error {
	const text = "the proof does not show whether its head descends from block %d, %s, at which directory block %d anchored the branch"
	wasKnown, err := s.Binds(h.Statement)
	if err != nil {
		return err
	}
	if wasKnown {
		h.Note("", text, a.Number, a.Block.Short(), a.Since)
	} else {
		h.noteUnconfirmed(text, a.Number, a.Block.Short(), a.Since)
	}
	return nil
}

// LeavesAnchor tells whether the head is on another line than the anchor of its branch in a state of the directory. told is false if
// the headers and the replica do not show it. If a statement names the directory block of the anchor or a later one, its head must
// be above the anchor. An older head may be below it.
func (h *Head) LeavesAnchor(s dd.State, r Replica) (left, told bool, err error) {
	known, _, err := s.Branch(h.Statement.Branch)
	if err != nil || known.Anchor == nil {
		return false, true, err
	}
	anchor := known.Anchor
	older := known.Fixed() && uint64(h.Head.Number) < anchor.Number
	above, err := s.Binds(h.Statement)
	switch {
	case err != nil:
		return false, false, err
	case has(h.Headers, anchor.Block):
		return false, true, nil
	case older && above, known.Fixed() && slices.ContainsFunc(h.Headers, func(b header.Block) bool { return uint64(b.Number) == anchor.Number }):
		return true, true, nil
	case r == nil:
		return false, above, nil // the signer of the statement knew the anchor
	}
	here, err := r.Has(anchor.Block)
	if err != nil || !here {
		return false, false, err
	}
	if older {
		ok, err := r.OnLine(h.Head.ID, anchor.Block)
		return !ok, true, err
	}
	if here, err = r.Has(h.Head.ID); err != nil {
		return false, false, err
	}
	if last := h.Headers[len(h.Headers)-1]; !here && known.Fixed() && uint64(last.Number) < anchor.Number { // a path passes the anchor
		ok, err := r.OnLine(last.ID, anchor.Block)
		return !ok, !ok, err
	} else if !here {
		return false, false, nil
	}
	keeps := r.Before
	if known.Fixed() {
		keeps = r.OnLine
	}
	ok, err := keeps(anchor.Block, h.Head.ID)
	if err == nil && !ok && !above {
		ok, err = keeps(h.Head.ID, anchor.Block)
	}
	return !ok, true, err
}

// checkOffice refuses a head whose signers have lost their right, because they can still sign any history, with any date. The head
// counts without them if it is the anchor, or if the replica has it. On a ledger of engine 1, a change of signers is only a notice.
func (h *Head) checkOffice(s dd.State, r Replica) error {
	st := h.Statement
	known, _, err := s.Branch(st.Branch)
	if err != nil {
		return err
	}
	replaced := known.Epoch > st.Epoch && st.Number > known.Anchor.Number
	if replaced && h.Final == nil {
		h.noteUnconfirmed("the proof was published by an earlier producer; the present one continued from block %d, %s, and may have dropped later blocks", known.Anchor.Number, known.Anchor.Block.Short())
	} else if kept, err := h.kept(known, r); err != nil || kept {
		return err
	} else if replaced {
		h.noteUnconfirmed("directory block %d has appointed other validators since, and the proof does not show whether they have its block", known.Anchor.Since)
	}
	if engine, err := s.Engine(); err != nil || engine < 2 {
		return err
	}
	if ok, err := h.inOffice(s, known); err != nil || ok {
		return err
	}
	return fault.New(fault.NotProducer, askAgain, "the proof is no longer valid: in directory block %d, whoever signed its head has no right to make the blocks of branch %s", s.Block().Number, cmp.Or(h.Branch, h.MergedInto))
}

// kept reports whether the directory or the replica confirms the head.
func (h *Head) kept(known dd.Branch, r Replica) (bool, error) {
	if anchored := known.Anchor != nil && known.Anchor.Block == h.Head.ID; anchored || r == nil {
		return anchored, nil
	}
	return r.OnBranch(h.Head.ID, h.Statement.Branch)
}

// inOffice reports whether the producer still has its right, or so many validators that the others could not have forged the head.
func (h *Head) inOffice(s dd.State, known dd.Branch) (bool, error) {
	p := cmp.Or(known.Protection, &dd.Protection{})
	if h.Final != nil {
		appointed := slices.Concat(p.Council, p.Standbys)
		gone := slices.DeleteFunc(slices.Clone(h.Quorum), func(a object.Account) bool { return slices.Contains(appointed, a) })
		return len(gone) < h.Validators.QuorumOverlap(), nil
	}
	err := h.mayProduce(s)
	if fault.Of(err).Class() == fault.ClassDenied {
		return false, nil
	}
	return len(p.Council) == 0, err
}
