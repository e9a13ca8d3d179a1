// Package preview gives each pull request a database of its own. It is a scratch branch of main with a name below
// [Folder], so nothing that is written there can reach another branch.
//
//	b, err := preview.Make(r, server, user, "pr-41") // the branch preview/pr-41
//
// An account that may write on preview/* can create and delete previews. Sweep deletes the old ones.
package preview

import (
	"crypto"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const (
	// Folder is the prefix of the names of previews.
	Folder = "preview/"
	// Life is the lifetime of a preview. A branch with a name outside Folder does not expire.
	Life = 7 * 24 * time.Hour
	// maxPreviews is how many previews a ledger has. Its owner's replicas get all of them, and take only so many branches.
	maxPreviews = 500
)

// createMu is held from counting the previews until the new one is there.
var createMu sync.Mutex

// Make makes a preview from the head of main for the user of a token. A preview with the same name is deleted first: each
// push to a pull request is tested with fresh rows.
//
// The server makes the blocks of the preview, so that every authorized account can write there. An appointed machine may make
// blocks only for registered branches. In that case the token's key is the producer, and only the token can write.
func Make(r *repo.Repository, server, user crypto.Signer, name string) (ledger.Branch, error) {
	account, err := r.Ledger().AccountFor(user)
	if err != nil {
		return ledger.Branch{}, err
	}
	createMu.Lock()
	defer createMu.Unlock()
	if err := Delete(r, account, name); err != nil && !fault.Is(err, fault.NoSuchBranch) {
		return ledger.Branch{}, err
	}
	if list, err := listPreviews(r); err != nil {
		return ledger.Branch{}, err
	} else if len(list) >= maxPreviews {
		return ledger.Branch{}, fault.New(fault.InvalidChoice, "Delete the previews of closed pull requests: aergo branch -D "+Folder+"NAME", "the ledger has %d previews, which is the limit", len(list))
	}
	if server != nil {
		b, err := r.CreateBranch(Folder+name, string(branch.Main), server, true)
		if !fault.Is(err, fault.PermissionDenied) {
			return b, err
		}
	}
	return r.CreateBranch(Folder+name, string(branch.Main), user, true)
}

// MakeOwn makes a branch at a revision for the user of a token, whose key then makes its blocks. The limit for previews
// holds for the branches of each user, too.
func MakeOwn(r *repo.Repository, user crypto.Signer, name, from string) error {
	account, err := r.Ledger().AccountFor(user)
	if err != nil {
		return err
	}
	createMu.Lock()
	defer createMu.Unlock()
	list, err := branch.Branches(r.Ledger().Store())
	if err != nil {
		return err
	}
	if own := slices.DeleteFunc(list, func(rec branch.Record) bool { return rec.Creator != account }); len(own) >= maxPreviews {
		return fault.New(fault.InvalidChoice, "Delete a branch that you do not need any more.", "you have %d branches here, which is the limit", len(own))
	}
	_, err = r.CreateBranch(name, from, user, strings.HasPrefix(name, Folder))
	return err
}

// Producer returns the key that makes the blocks of a branch when the user of a token writes there. On a branch that
// the user has made, it is the key of the user; see [Make] and [MakeOwn].
func Producer(r *repo.Repository, server, user crypto.Signer, on string) crypto.Signer {
	rec, err := r.Ledger().Record(on)
	if err != nil || rec.Name == branch.Main {
		return server
	}
	state, err := r.Ledger().DD().Head()
	account, e := r.Ledger().AccountFor(user)
	if err != nil || e != nil || account != rec.Creator || r.Ledger().MayProduce(state, account, rec) != nil {
		return server
	}
	return user
}

// Delete deletes a preview.
func Delete(r *repo.Repository, account objectstore.Account, name string) error {
	rec, err := May(r, account, name)
	if err != nil {
		return err
	}
	return r.DeleteBranch(string(rec.Name), true)
}

// May returns the branch of a preview. An account that may not write there does not learn whether the preview exists.
func May(r *repo.Repository, account objectstore.Account, name string) (rec branch.Record, err error) {
	l := r.Ledger()
	if rec.Name, err = branch.ParseName(Folder + name); err != nil {
		return rec, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return rec, err
	}
	if err := l.MayWrite(state, account, rec); err != nil {
		return rec, err
	}
	if rec, err = l.Record(string(rec.Name)); err == nil && !rec.Scratch {
		err = fault.New(fault.BranchChanged, "Choose another name for the preview.", "branch %s exists, and is not a preview: a preview is a scratch branch (one for experiments), and this branch is not", rec.Name)
	}
	return rec, err
}

// Sweep deletes the previews that are older than [Life].
func Sweep(r *repo.Repository) error {
	list, err := listPreviews(r)
	for _, rec := range list {
		if !r.Ledger().Now().Before(ExpiresAt(rec)) {
			err = errors.Join(err, r.DeleteBranch(string(rec.Name), true))
		}
	}
	return err
}

// listPreviews returns the branches of the previews.
func listPreviews(r *repo.Repository) ([]branch.Record, error) {
	list, err := branch.Branches(r.Ledger().Store())
	return slices.DeleteFunc(list, func(rec branch.Record) bool { return !rec.Scratch || !strings.HasPrefix(string(rec.Name), Folder) }), err
}

// ExpiresAt returns when Sweep deletes a preview.
func ExpiresAt(rec branch.Record) time.Time { return time.UnixMilli(rec.Created).Add(Life) }
