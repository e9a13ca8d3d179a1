package request

import (
	"crypto"
	"crypto/rand"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Give signs chosen transactions of a private branch again, for the ledger of the origin and one of
// its branches (empty: the branch at which the private branch began, or main). Each new transaction
// has the same action and arguments, a new blind, and the id of the private transaction as its
// provenance. It has nothing else of this ledger. The result is sorted by id.
//
// The account of the key must have signed the transactions, and they must have had an effect here.
// If a transaction is given twice, it counts once in the origin, because its salt depends on it.
func Give(l *ledger.Ledger, key crypto.Signer, branchName string, ids []string) ([]Request, error) {
	if len(l.Parts()) < 2 {
		return nil, fault.New(fault.NotForOrigin, "To create a private branch: aergo init NAME --origin PATH", "this ledger has no origin, because it is not a private branch (a separate ledger forked from another ledger, its origin)")
	}
	there, err := l.Parts()[1].Directory.Head()
	if err != nil {
		return nil, err
	}
	own, err := l.AccountFor(key)
	if err != nil {
		return nil, err
	}
	to, err := originBranch(l, there, branchName)
	if err != nil {
		return nil, err
	}
	account, keys, err := there.Signer(nil, key) // the origin's directory decides which keys the account has
	if err != nil {
		return nil, err
	}
	given := make([]Request, len(ids))
	taken := map[objectstore.Hash]bool{}
	for i, prefix := range ids {
		if err := l.CheckRead(own, objectstore.Hash{}); err != nil {
			return nil, err
		}
		id, err := l.TransactionID(prefix)
		if err != nil {
			return nil, err
		}
		if taken[id] {
			return nil, fault.New(fault.InvalidValue, "List each transaction once.", "transaction %s is listed twice", id.Short())
		}
		taken[id] = true
		f, err := l.Find(id)
		if err != nil {
			return nil, err
		}
		if err := l.CheckRead(own, f.Block.ID); err != nil {
			return nil, err
		}
		if err := mayGive(l, f, account); err != nil {
			return nil, err
		}
		t, err := giveOne(l, key, there, keys, f, to.ID)
		if err != nil {
			return nil, err
		}
		if given[i], err = Of(t); err != nil {
			return nil, err
		}
	}
	return given, nil
}

func originBranch(l *ledger.Ledger, head dd.State, name string) (dd.Branch, error) {
	p := l.Parts()[1]
	if name == "" {
		b, err := l.History().Read(p.Newest)
		if err != nil {
			return dd.Branch{}, err
		}
		if on, ok, err := head.Branch(b.Branch); err != nil || ok {
			return on, err
		}
		name = "main"
	}
	to, ok, err := head.BranchNamed(name)
	if err == nil && !ok {
		err = fault.New(fault.NoSuchBranch, "Use a branch that the origin had when this private branch was created. To list the branches of the origin: aergo -C ORIGIN branch", "the origin's directory has no branch %s (the origin is the ledger from which this one was forked)", name)
	}
	return to, err
}

// mayGive returns an error that says why a transaction cannot be given to the origin, or nil.
func mayGive(l *ledger.Ledger, f ledger.Found, account objectstore.Account) error {
	no := func(next, what string, args ...any) error {
		return fault.New(fault.NotForOrigin, next, "transaction %s cannot be given to the origin: "+what, append([]any{f.Id.Short()}, args...)...)
	}
	switch {
	case f.Header.Ledger != l.ID():
		return no("", "it came from the origin")
	case f.Header.Kind == sqlcontract.KindPatch:
		return no("Send the calls that changed these rows.", "it is a patch, which fits only the rows of this branch (a patch lists changed rows instead of a call)")
	case f.Header.Account != account:
		return no("The signer can send it with their own key.", "%s signed it, and only the signer can send it", f.Header.Account)
	case f.Header.ProposedTo() != "":
		return no("Somebody with the right can make the change in the origin.", "it is a proposal, which its signer had no right to make")
	case f.Header.Stays:
		return no("", "it was made on a scratch branch")
	case f.Receipt.Status != sqlcontract.StatusOK:
		return no("aergo show "+f.Id.Short(), "it changed nothing here (%s)", f.Receipt.Status)
	case f.Args == nil:
		return no("", "its arguments were erased")
	}
	return nil
}

// giveOne signs one transaction for the origin. It leaves out the preconditions, because their
// hashes would reveal something about private rows.
func giveOne(l *ledger.Ledger, key crypto.Signer, there dd.State, keys []byte, f ledger.Found, to objectstore.Hash) (sqlcontract.Transaction, error) {
	origin := l.Parts()[1].Ledger
	salt, err := sqlcontract.IdempotencySalt(origin, f.Header.Contract, f.Header.Owner(), f.Header.Action, "given "+f.First().String())
	if err != nil {
		return sqlcontract.Transaction{}, err
	}
	price, err := there.Offer(to)
	if err != nil {
		return sqlcontract.Transaction{}, err
	}
	same, err := f.Header.Reservation() // so that it generates the same keys there
	if err != nil {
		return sqlcontract.Transaction{}, err
	}
	t, err := sqlcontract.NewVerifier(origin).Had(there.Had).Sign(sqlcontract.Request{
		Kind: f.Header.Kind, Ledger: origin, Branch: to, Contract: f.Header.Contract, Action: f.Header.Action, Args: f.Args,
		Account: f.Header.Account, Keys: keys, Salt: salt, Keyed: true, Created: l.Now(), GasLimit: f.Header.GasLimit, Price: price, Provenance: f.First(), Reservation: same,
		Owners: f.Header.Owners, Replaces: f.Header.Replaces, // no name changed its owner since the private branch began
		Claims: claims.Of(f.Header.Extensions),
	}, key, rand.Reader)
	return t.Raw(), err
}
