package request

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// unitSummary is what the headers of its members say about a unit.
type unitSummary struct {
	oldest  sqlcontract.Header // of the member that gives the unit its place among the waiting requests
	expiry  int64              // the earliest of all members
	message string             // of the last member

	keysOf map[objectstore.Account]objectstore.Account // Header.By of each account's first member; an admin also signs for the team

	deployed       []string // contracts, in order
	calls, reverts int
}

// summarize checks that transactions can be the members of a unit. It does not verify them.
func summarize(members []sqlcontract.Transaction) (s unitSummary, err error) {
	var first sqlcontract.Header
	seen := make(map[objectstore.Hash]bool, len(members))
	s.keysOf = map[objectstore.Account]objectstore.Account{}
	for i, t := range members {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return s, err
		}
		if i == 0 {
			first, s.oldest, s.expiry = h, h, h.Expiry
		}

		id := t.ID()
		if seen[id] {
			return s, fmt.Errorf("the unit has transaction %s twice", id.Short())
		}
		seen[id] = true
		if err := checkMember(t, members[0], h, first); err != nil {
			return s, fmt.Errorf("transaction %s of the unit: %w", id.Short(), err)
		}
		s.add(h)
	}
	return s, nil
}

// checkMember checks a transaction, whose header is h, against another member and its header.
func checkMember(t, member sqlcontract.Transaction, h, other sqlcontract.Header) error {
	isSameAccount := h.Account == other.Account
	isSameSigner := isSameAccount || haveSameKey(t, member)
	switch {
	case len(t.Seal) == 0:
		return errors.New("it is not signed")
	case t.Erased():
		return errors.New("its arguments are erased")
	case h.OfMerge():
		return errors.New("it is the patch of a merge")
	case len(h.Branch) != objectstore.HashSize:
		return errors.New("it names no branch")
	case !isSameSigner || !bytes.Equal(h.Branch, other.Branch):
		return errors.New("it has another account or branch than the transactions before it")
	case isSameAccount && h.By != other.By:
		return fault.New(fault.KeyRotated, "Make a new request.", "it is signed with other keys than the transactions before it")
	}
	return nil
}

// haveSameKey reports whether one key has signed two transactions, as when an admin signs one of them for the team.
func haveSameKey(a, b sqlcontract.Transaction) bool {
	first, _ := sign.SoleSigner(a.Seal)
	second, _ := sign.SoleSigner(b.Seal)
	return first != nil && bytes.Equal(first, second)
}

func (s *unitSummary) add(h sqlcontract.Header) {
	if compareAge(h.Created, s.oldest.Created, h.Salt, s.oldest.Salt) < 0 {
		s.oldest = h
	}
	s.expiry, s.message = min(s.expiry, h.Expiry), h.Message()
	if _, isKnown := s.keysOf[h.Account]; !isKnown {
		s.keysOf[h.Account] = h.By
	}

	switch h.Kind {
	case sqlcontract.KindDeploy:
		s.deployed = append(s.deployed, h.Contract)
	case sqlcontract.KindPatch:
		s.reverts++
	default:
		s.calls++
	}
}

// text returns a description such as "deploy contract shop, and 12 calls, as one unit".
func (s unitSummary) text() string {
	const mostNamed = 3
	var parts []string
	if len(s.deployed) > mostNamed {
		parts = append(parts, counted(len(s.deployed), "deploy"))
	} else {
		for _, contract := range s.deployed {
			parts = append(parts, "deploy contract "+contract)
		}
	}
	if s.calls > 0 {
		parts = append(parts, counted(s.calls, "call"))
	}
	if s.reverts > 0 {
		parts = append(parts, counted(s.reverts, "revert"))
	}

	if last := len(parts) - 1; last > 0 {
		parts[last] = "and " + parts[last]
	}
	return strings.Join(parts, ", ") + ", as one unit"
}

func counted(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// verifiedUnits remembers the units whose members are valid. A stored unit is looked at often, and may have tens of thousands of
// signatures.
var verifiedUnits = memo.Map[unitKey, unitSummary]{Limit: maxVerifiedUnits}

// unitKey has all on which the validity of a unit's members depends. The directory knows the keys of their account.
type unitKey struct{ ledger, directory, members objectstore.Hash }

// verifyUnit checks the form, the arguments and the signatures of all members.
func verifyUnit(l *ledger.Ledger, state dd.State, r Request) (unitSummary, error) {
	key := unitKey{l.ID(), state.Block().ID, r.RefusalID()}
	return verifiedUnits.Do(key, func() (unitSummary, error) {
		members, err := decodeMembers(r.Data)
		if err != nil {
			return unitSummary{}, err
		}
		summary, err := summarize(members)
		if err != nil {
			return unitSummary{}, err
		}

		for part := range slices.Chunk(members, verifyBatch) {
			_, errs := l.Verifier().VerifyAll(part)
			if err := cmp.Or(errs...); err != nil {
				return unitSummary{}, err
			}
		}
		return summary, nil
	})
}

func (s *Status) readUnit(l *ledger.Ledger, state dd.State) error {
	s.Kind = "unit"
	unit, err := verifyUnit(l, state, s.Request)
	if err != nil {
		return err
	}

	s.setHeader(l, unit.oldest)
	s.Kind, s.Message, s.Expires = "unit", unit.message, time.UnixMilli(unit.expiry).UTC()
	where := "branch " + cmp.Or(s.Branch, objectstore.Hash(unit.oldest.Branch).Short())
	s.text, s.where = unit.text(), " on "+where
	s.fields = []dd.Field{
		{Name: "branch", Value: where}, {Name: "deploys", Value: int64(len(unit.deployed))},
		{Name: "calls", Value: int64(unit.calls)}, {Name: "reverts", Value: int64(unit.reverts)},
	}
	return nil
}

// lookAtUnit checks a unit whose members are verified.
//
// A unit that fails leaves no record, and keeps other writers waiting while it runs. So its account must be a writer of the branch,
// and read rules must not restrict it.
func (s *Status) lookAtUnit(l *ledger.Ledger, state dd.State) error {
	s.Keys, s.KeysNeeded, s.Signed, s.Ready = 1, 1, []objectstore.Account{s.Account}, true
	keys, err := state.Described(s.Account)
	if err != nil {
		return err
	}
	if s.Problem, err = s.mayRun(l, state, keys); err != nil {
		return err
	}

	if s.Problem == nil {
		s.Problem = l.For(s.Account).CheckUnrestricted("commit several transactions as one unit")
	}
	if s.Ran() {
		return s.checkRanWhole(l)
	}
	return nil
}

// checkRanWhole replaces the Problem of a unit whose last member has run, if another member has not. Each member is valid by itself,
// so somebody may have submitted the last one alone.
func (s *Status) checkRanWhole(l *ledger.Ledger) error {
	if shallow, err := l.Partial(); shallow || err != nil { // it may lack the blocks with the other members
		return err
	}
	for _, t := range s.Request.Members() {
		ran, err := l.Ran(t.ID(), objectstore.Hash(s.header.Branch))
		if err != nil {
			return err
		}
		if !ran {
			s.Problem = fault.New(fault.InvalidRequest, "Check the rows, and make the rest of the change again: aergo show "+s.ID.Short(),
				"transaction %s, the last one of a unit, has run without transaction %s", s.ID.Short(), t.ID().Short())
			return nil
		}
	}
	return nil
}
