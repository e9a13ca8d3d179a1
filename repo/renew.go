package repo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// beforeDir is the folder beside db with the store that Renew replaced last.
const beforeDir = "before"

// Renew begins the private branch in a folder again, at a newer block of its origin. There it runs the calls
// and deploys that the account of the key had made with success, in order. The result is a new ledger
// with an id of its own. The old store stays in .aergo/before until the next Renew.
//
// It refuses (AG0541) a private branch that has other branches, or changes of its directory: these would be lost.
func Renew(ctx context.Context, dir string, key crypto.Signer, from From, o Options) (_ *Repository, did Copied, err error) {
	if err := ctx.Err(); err != nil {
		return nil, did, err
	}

	r, err := Open(dir, o)
	if err != nil {
		return nil, did, err
	}
	defer func() {
		if r != nil {
			err = errors.Join(err, r.Close())
		}
	}()
	if at, kept, err := readBucketConfig(r.dir); kept || err != nil { // the new ledger would not continue the old one there
		return nil, did, cmp.Or[error](err, fault.New(fault.StoreInUse, "Run aergo store detach first. Afterwards attach the ledger under another name.", "the ledger is kept in %s, and a ledger with a store (a bucket) cannot be created again", at.Address))
	}
	if err := renewable(r.ledger); err != nil {
		return nil, did, err
	}
	meta := filepath.Join(r.dir, metaDir)
	next := filepath.Join(meta, "next")
	if err := os.RemoveAll(next); err != nil {
		return nil, did, fmt.Errorf("removing what an earlier attempt left: %w", err)
	}
	defer func() { _ = os.RemoveAll(next) }()
	n, did, err := InitPrivate(ctx, next, key, from, o)
	if err != nil {
		return nil, did, err
	}
	if did.Answers, err = r.replayInto(ctx, key, n); err != nil {
		return nil, did, errors.Join(err, n.Close())
	}
	if err := errors.Join(n.Close(), r.Close()); err != nil {
		return nil, did, err
	}
	dir, r = r.dir, nil
	format, err := readFormat(next)
	if err != nil {
		return nil, did, err
	}
	if err := raiseFormat(dir, format); err != nil {
		return nil, did, err
	}
	if err := replaceStore(dir, filepath.Join(next, metaDir, "db")); err != nil {
		return nil, did, fmt.Errorf("replacing the private branch: %w", err)
	}
	renewed, err := Open(dir, o)
	return renewed, did, err
}

// PullsByRenewing reports whether a private branch gets the changes of its origin by [Renew], and not by [Repository.TrackOrigin]. That
// brings only the team's contracts, so Renew is preferred if the branch has inherited another one, and would lose nothing.
func (r *Repository) PullsByRenewing() (bool, error) {
	l := r.live().ledger
	isTeams, err := l.IsTeams()
	if err != nil || !isTeams {
		return true, err
	}
	err = renewable(l)
	if fault.Is(err, fault.OriginsTooDeep) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	began := l.Parts()[1].Newest
	tracked, err := lastTracked(l)
	if err != nil || tracked != began { // Renew would run the merged changes of the origin a second time
		return false, err
	}

	fork, err := l.History().Read(began)
	if err != nil {
		return false, err
	}
	contracts, err := l.Engine().Contracts(fork.State)
	if err != nil {
		return false, err
	}
	inherited := slices.DeleteFunc(slices.Collect(maps.Keys(contracts)), sqlcontract.IsSystem)
	main, err := l.StateOf(string(branch.Main))
	if err != nil {
		return false, err
	}
	areTeams, err := l.Engine().AreGivenToTeam(main, inherited...)
	return !areTeams, err
}

// replaceStore makes the folder next the store of the repository in dir, and keeps the old store. After an
// error the repository has the old store.
func replaceStore(dir, next string) error {
	db, before := filepath.Join(dir, metaDir, "db"), filepath.Join(dir, metaDir, beforeDir)
	if err := errors.Join(os.RemoveAll(before), os.RemoveAll(filepath.Join(dir, metaDir, "work"))); err != nil {
		return err
	}
	if err := os.Rename(db, before); err != nil {
		return err
	}
	err := os.Rename(next, db) // if the process dies before this, hasStore moves the old store back
	if err != nil {
		_, undone := hasStore(dir)
		err = errors.Join(err, undone)
	}
	return err
}

// hasStore reports whether the folder dir has a ledger. If replaceStore has moved the store away and put no new
// one in its place, hasStore moves it back.
func hasStore(dir string) (bool, error) {
	db, before := filepath.Join(dir, metaDir, "db"), filepath.Join(dir, metaDir, beforeDir)
	info, err := os.Stat(db)
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(before); errors.Is(err, fs.ErrNotExist) {
			return false, nil
		}
		if err := os.Rename(before, db); err != nil {
			return false, fmt.Errorf("moving the ledger back to its place: %w", err)
		}
		return true, nil
	}
	return err == nil && info.IsDir(), err
}

// renewable checks that a private branch has nothing but calls on main.
func renewable(l *ledger.Ledger) error {
	if len(l.Parts()) < 2 {
		return fault.New(fault.NotForOrigin, "A private branch is a separate ledger forked from another one. A private branch is made with: aergo init NAME --origin PATH", "this ledger is not a private branch of another ledger")
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	branches, err := branch.Branches(l.Store())
	if err != nil {
		return err
	}
	changes, err := ownDirectoryBlocks(state)
	if err != nil {
		return err
	}
	if len(branches) > 1 || changes > 0 {
		return fault.New(fault.OriginsTooDeep,
			"This command recreates the private branch (a forked ledger) and keeps neither other branches nor changes of rights. "+
				"To merge the changes of the origin's tables instead, run first: aergo share\n"+
				"Or make another private branch: aergo init NAME --origin PATH",
			"this private branch has %d branches and %d changes of its directory, which would be lost", len(branches), changes)
	}
	return nil
}

// replayInto runs the calls and deploys of a private branch in another one, unless the origin of that one has them.
func (r *Repository) replayInto(ctx context.Context, key crypto.Signer, in *Repository) (answers []Answer, err error) {
	main, err := branch.Lookup(r.ledger.Store(), branch.Main)
	if err != nil {
		return nil, err
	}
	head, err := branch.Head(r.ledger.Store(), main.ID)
	if err != nil {
		return nil, err
	}
	ids, err := r.ledger.History().Only(head, r.ledger.Parts()[1].Newest)
	if err != nil {
		return nil, err
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return nil, err
	}
	given, err := contributedSince(in.ledger, r.ledger.Parts()[1].Newest, account)
	if err != nil {
		return nil, err
	}
	guard, repeated := commit.NewGuard(r.ledger, r.ledger.Parts()[1].Newest, nil), map[objectstore.Hash]objectstore.Hash{} // ids here -> ids there
	for _, id := range ids {
		b, err := r.ledger.History().Read(id)
		if err != nil {
			return answers, err
		}
		txs, receipts, err := r.ledger.Bodies(b)
		if err != nil {
			return answers, err
		}
		for i, t := range txs {
			if repeated[t.Id] = given[t.First()]; receipts[i].Status != sqlcontract.StatusOK || !repeated[t.Id].IsZero() {
				continue
			}
			basis, _, err := guard.BasisIn(id, i, t.Header, t.Args)
			if err != nil {
				return answers, err
			}
			basis.Rows = merge.Signable(basis.Rows)
			for i, row := range basis.Rows {
				basis.Rows[i].By = cmp.Or(repeated[row.By], row.By)
			}
			a := Answer{Summary: ledger.CallSummary{Transaction: t.Id, Account: t.Header.Account, Text: t.Text(nil)}}
			if a.Result, a.Err = in.repeat(ctx, key, account, t, &basis); a.Err != nil && (fault.Of(a.Err) == nil || fault.IsLocalFailure(a.Err)) {
				return answers, a.Err
			}
			if f := fault.Of(a.Err); MeaningChanged(a.Err) {
				f.Next = "Check the arguments, and make the call again."
			}
			if repeated[t.Id] = a.Transaction; !a.Transaction.IsZero() { // the receipt says how it failed
				a.Err = nil
			}
			answers = append(answers, a)
		}
	}
	return answers, nil
}

// contributedSince returns the ids of the private transactions that an account gave to the origin, and that ran there with success
// after a block. It maps them to their ids in the origin.
func contributedSince(l *ledger.Ledger, old objectstore.Hash, account objectstore.Account) (map[objectstore.Hash]objectstore.Hash, error) {
	given := map[objectstore.Hash]objectstore.Hash{}
	for id := l.Parts()[1].Newest; id != old; {
		b, err := l.History().Read(id)
		if err != nil || len(b.Parents) == 0 {
			return given, err
		}
		txs, receipts, err := l.Bodies(b)
		if err != nil {
			return nil, err
		}
		for i, t := range txs {
			if len(t.Header.Provenance) > 0 && t.Header.Account == account && receipts[i].Status == sqlcontract.StatusOK {
				given[t.First()] = t.Id
			}
		}
		id = b.Parents[0] // a merge block has the transactions that it brought
	}
	return given, nil
}

// repeat runs a transaction of another ledger as a new one. account is the one for which the key signs in that ledger.
func (r *Repository) repeat(ctx context.Context, key crypto.Signer, account objectstore.Account, t ledger.Body, basis *sqlcontract.Basis) (Result, error) {
	h := t.Header
	r = r.WithMessage(h.Message())
	switch {
	case h.Account != account:
		return Result{}, fault.New(fault.NotForOrigin, "The signer of the call can make it again.", "somebody else signed the call")
	case t.Args == nil:
		return Result{}, fault.New(fault.NotForOrigin, "", "its arguments are erased")
	case h.Kind == sqlcontract.KindDeploy:
		source, _ := t.Args["source"].(string)
		_, modules := sqlcontract.SplitModules(t.Args)
		return r.Deploy(ctx, key, "", h.Contract, source, DeployOptions{Modules: modules})
	case h.Kind == sqlcontract.KindCall:
		same, err := h.Reservation()
		if err != nil {
			return Result{}, err
		}
		return r.Call(ctx, key, Call{
			Contract: h.Contract, Action: h.Action, Args: t.Args, GasLimit: h.GasLimit,
			provenance: t.First(), basis: basis, reservation: same, claims: claims.Of(h.Extensions),
		})
	}
	return Result{}, fault.New(fault.NotForOrigin, "The private branch (a forked ledger) was recreated from its origin. Revert the calls again.", "a revert cannot be repeated on the new private branch, which has other rows")
}
