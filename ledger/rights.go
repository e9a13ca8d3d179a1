package ledger

import (
	"cmp"
	"crypto"
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// MayProduce and MayWrite check the two permissions that every block needs. Both call the one
// function that decides permissions.
func (r *Ledger) MayProduce(s dd.State, a objectstore.Account, rec branch.Record) error {
	if p, err := s.Protection(rec.ID); err != nil {
		return err
	} else if p != nil && len(p.Council) > 0 {
		return NotAlone(rec)
	}
	return dd.Decide(s, Question(dd.RightProduce, a, rec))
}

// NotAlone returns the error for a block that a single producer makes on a branch with several producers.
func NotAlone(rec branch.Record) error {
	next := fault.Advise(fault.MakeRequest, "Send calls, deploys and reverts to the validators with aergo push. "+
		"For a merge: aergo request merge SRC, then aergo push. A cherry-pick must run on the server of a validator.")
	return fault.Advised(fault.NotProducer, next, "%w", Together(rec.Name))
}

// Together is the cause in the error of NotAlone. It is the name of the branch.
type Together string

// Error implements error.
func (t Together) Error() string {
	return "the blocks of " + string(t) + " are made by a validator set"
}

func (r *Ledger) MayWrite(s dd.State, a objectstore.Account, rec branch.Record) error {
	return dd.Decide(s, Question(dd.RightWrite, a, rec))
}

// MaySign checks that the current keys of an account made a signature.
func MaySign(s dd.State, a objectstore.Account, keys []byte) error {
	return dd.Decide(s, dd.Question{Account: a, Right: dd.RightSign, Keys: keys})
}

// MayRun checks the two conditions for every transaction: its account may write on the branch, and
// the current keys of the account signed it.
func (r *Ledger) MayRun(s dd.State, a objectstore.Account, keys []byte, rec branch.Record) error {
	if err := r.MayWrite(s, a, rec); err != nil {
		if fault.Is(err, fault.PermissionDenied) {
			err = cmp.Or(s.CheckRevokedAs(a), err)
		}
		return err
	}
	return MaySign(s, a, keys)
}

func Question(right dd.Right, a objectstore.Account, rec branch.Record) dd.Question {
	return dd.Question{
		Account:   a,
		Right:     right,
		Branch:    rec.ID,
		Name:      string(rec.Name),
		Creator:   rec.Creator,
		Salt:      rec.Salt,
		LocalOnly: rec.LocalOnly,
	}
}

// AccountFor returns the account for which a key signs in this ledger. This is keys.Account, unless
// an account changed its keys to this key.
func (r *Ledger) AccountFor(key crypto.Signer) (objectstore.Account, error) {
	s, err := r.directory.Head()
	if err != nil {
		return "", err
	}
	a, _, err := s.Signer(nil, key)
	return a, err
}

// PolicyOf returns the merge policy of a branch, or "". For a registered branch this is the policy
// in the directory.
func PolicyOf(state dd.State, rec branch.Record) (string, error) {
	known, registered, err := state.Branch(rec.ID)
	if err != nil || !registered {
		return rec.Policy, err
	}
	return known.Policy, nil
}

// Protection has the settings for Protect. Each call replaces all settings, except that an empty
// Producer or Policy keeps the old value.
type Protection struct {
	Producer   objectstore.Account   // makes the branch's blocks; a new producer starts an epoch
	Standbys   []objectstore.Account // may take over as producer
	Invariants bool                  // a deploy cannot drop or change an INVARIANT, and a new contract must declare one
	Policy     string                // required kind of merge: automatic or consistent
	Approvals  int                   // number of accounts, besides the producer, that must approve a merge
	Council    []objectstore.Account // make the blocks together; empty: the producer does it alone
	Crash      bool                  // the council's members may fail, but do not lie
}

// ProtectionOf returns the protection of a branch in the directory, or nil if it has none.
func ProtectionOf(b dd.Branch) *Protection {
	p := b.Protection
	if p == nil {
		return nil
	}
	return &Protection{Producer: b.Producer, Standbys: p.Standbys, Invariants: p.Invariants, Policy: b.Policy, Approvals: int(p.Approvals), Council: p.Council, Crash: p.Crash}
}

// CheckRead decides whether an account can read data in this repository, by the newest directory.
// An empty account means a reader without an account. For a zero block, CheckRead decides about the
// directory and general information about the ledger, which every member can read. For another
// block, the account needs the right to read a branch that has the block; then it can also read the
// transactions and ancestors of the block. Fetching, serving, proofs, exports and gifts to an
// origin call CheckRead.
//
// The denial (AG0501) is the same whether the data exists or not, so call CheckRead before any
// other answer. The owner of the folder needs no permission.
func (r *Ledger) CheckRead(account objectstore.Account, block objectstore.Hash) error {
	state, err := r.directory.Head()
	if err != nil {
		return err
	}
	if err := MayRead(state, account, nil); err != nil || block.IsZero() {
		return err
	}
	made, err := r.history.Read(block)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	if err == nil {
		if ok, err := r.readsBlock(state, account, made); ok || err != nil {
			return err
		}
	}
	if err := MayRead(state, "", nil); err != nil {
		return err // the same denial as for a reader without any permission
	}
	return fault.New(fault.NoSuchBranch, "", "no branch has block %s in its history", block.Short())
}

// readsBlock reports whether an account may read a branch that has a block.
func (r *Ledger) readsBlock(state dd.State, account objectstore.Account, b branch.Block) (bool, error) {
	through := func(rec branch.Record) (bool, error) {
		if ok, err := Reads(state, account, rec); !ok {
			return false, err
		}
		head, err := branch.Head(r.db, rec.ID)
		if err != nil {
			return false, err
		}
		return Before(r.history, b.ID, head)
	}
	// The branch on which the block was made is nearly always the right one. Then the other branches cost nothing.
	own, ok, err := r.unfiltered().named(b.Branch)
	if ok {
		ok, err = through(own)
	}
	if ok || err != nil {
		return ok, err
	}
	records, err := branch.Branches(r.db)
	for i := 0; i < len(records) && !ok && err == nil; i++ {
		if records[i].ID != b.Branch {
			ok, err = through(records[i])
		}
	}
	return ok, err
}

// MayRead checks the right to read a branch. A nil branch stands for the directory and general
// information about the ledger.
func MayRead(state dd.State, account objectstore.Account, rec *branch.Record) error {
	if rec == nil {
		return dd.Decide(state, dd.Question{Account: account, Right: dd.RightRead})
	}
	return dd.Decide(state, Question(dd.RightRead, account, *rec))
}

// Reads is MayRead with a yes or no as its answer.
func Reads(state dd.State, account objectstore.Account, rec branch.Record) (bool, error) {
	err := MayRead(state, account, &rec)
	if fault.Of(err) != nil {
		return false, nil
	}
	return err == nil, err
}

// May checks a right on a branch at a directory block. The name of an unregistered branch is local.
// The branch may have been renamed or deleted since, and a block does not have the name. So for
// such a branch it is enough that the account has the right under some name.
func May(state dd.State, right dd.Right, account objectstore.Account, rec branch.Record) error {
	denied := dd.Decide(state, Question(right, account, rec))
	if denied == nil || !IsDenial(denied) {
		return denied
	}
	if _, registered, err := state.Branch(rec.ID); err != nil || registered {
		return denied
	}
	roles, err := state.Roles()
	if err != nil {
		return err
	}
	for _, role := range roles {
		if role.Account != account {
			continue
		}
		rec.Name = branch.Name(strings.Replace(role.Pattern, "*", rec.ID.String(), 1))
		if dd.Decide(state, Question(right, account, rec)) == nil {
			return nil
		}
	}
	return denied
}

func IsDenial(err error) bool {
	return fault.Of(err).Class() == fault.ClassDenied
}

// Runs is May for a transaction. It also checks that the transaction was signed with the keys that
// its account had at that directory block. A merge uses it for its candidates. The results are in
// the verdicts and conflicts of the block, so a verifier, who does not know local names, must get
// the same results.
func Runs(state dd.State, account objectstore.Account, keys []byte, rec branch.Record) error {
	if err := May(state, dd.RightWrite, account, rec); err != nil {
		return err
	}
	return MaySign(state, account, keys)
}

// Admits returns the check of a block's transactions: Runs, with one exception for a merge or cherry-pick of engine 2. An unregistered
// branch takes the calls of all who may write on main, such as hooks and tokens, so that it can keep up with main. That gives them
// nothing, because a registered branch checks the calls again.
func Admits(state dd.State, rec branch.Record, merging bool) func(account objectstore.Account, keys []byte) error {
	return func(account objectstore.Account, keys []byte) error {
		denied := Runs(state, account, keys, rec)
		if !merging || !IsDenial(denied) {
			return denied
		}
		engine, err1 := state.Engine()
		_, registered, err2 := state.Branch(rec.ID)
		main, _, err3 := state.BranchNamed(string(branch.Main))
		if err := errors.Join(err1, err2, err3); err != nil || engine < 2 || registered {
			return cmp.Or(err, denied)
		}
		if err := Runs(state, account, keys, branch.Record{ID: main.ID, Name: branch.Main}); !IsDenial(err) {
			return err
		}
		return denied
	}
}

// Hosted reports whether a multi-ledger host makes the blocks of the ledger.
func (r *Ledger) Hosted() (bool, error) {
	state, err := r.directory.Head()
	if err != nil {
		return false, err
	}
	return state.Hosted()
}
