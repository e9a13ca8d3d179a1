package server

import (
	"bytes"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/copies"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// checkErasable fails if the data of an erasure would stay readable, and names the place. askOrigin says that the origin is reachable.
func checkErasable(a *command.Context, r *repo.Repository, e change.Erasure, askOrigin bool) error {
	if err := e.Check(r.Ledger()); err != nil {
		return err
	}
	if err := checkNoMergeIsOpen(r.Ledger()); err != nil {
		return err
	}
	if err := checkNoRequestHas(r.Ledger(), e); err != nil {
		return err
	}
	if askOrigin && places.HasServer(a) {
		if err := checkOriginLacks(a, r, e); err != nil {
			return err
		}
	}
	if len(e.Elsewhere) > 0 && !a.Flags.Bool("accept-copies") {
		return fault.New(fault.StillReadable, "To erase this row all the same, add --accept-copies. Then erase the other rows by their own keys.",
			"nothing was erased, because a value that identifies the row would stay in %s", human.Plural(len(e.Elsewhere), "other place"))
	}
	return updateWorkingCopies(a, e)
}

// checkNoMergeIsOpen fails during any merge, because its source and its stored choices are on no branch, and may have the data.
func checkNoMergeIsOpen(l *ledger.Ledger) error {
	branches, err := l.Branches()
	if err != nil {
		return err
	}
	for _, b := range branches {
		_, _, isOpen, err := l.Opened(b.ID)
		if err != nil {
			return err
		}
		if isOpen {
			return fault.New(fault.StillReadable, "Resolve its conflicts, or give it up: aergo merge --abort --into "+human.ShellWord(b.Name),
				"nothing was erased, because the open merge of %s may have the data", b.Name)
		}
	}
	return nil
}

// checkNoRequestHas fails if a stored request has a value that identifies the row. The erasure deletes only the requests of its own
// transactions.
func checkNoRequestHas(l *ledger.Ledger, e change.Erasure) error {
	return request.Each(l, func(id objectstore.Hash, data []byte) error {
		lower := bytes.ToLower(data)
		hasValue := slices.ContainsFunc(e.Identifying, func(value string) bool { return bytes.Contains(lower, []byte(value)) })
		if !hasValue || e.Erases(id) {
			return nil
		}
		return fault.New(fault.StillReadable, "Push it, or delete it: aergo request drop "+id.Short(),
			"nothing was erased, because the waiting change %s has a value that identifies the row", id.Short())
	})
}

// checkOriginLacks fails if a head of the origin has an erased value. The origin may have branches that were deleted here.
func checkOriginLacks(a *command.Context, r *repo.Repository, e change.Erasure) error {
	var there repo.Fetched
	err := hosts.WithOrigin(a, func(_ crypto.Signer, to repo.Target, o repo.FetchOptions) (err error) {
		there, err = r.Fetch(a.Ctx, to, o)
		return err
	})
	if err != nil {
		return err
	}

	for _, b := range there.Branches {
		next := "Push the change of the row to that branch. To delete an unregistered branch there: aergo push origin :" + human.Clean(b.Name)
		hasArrived, err := r.Ledger().History().Whole(b.SourceHead())
		if err != nil {
			return err
		}
		if !hasArrived {
			return fault.New(fault.StillReadable, next, "nothing was erased, because the origin's branch %s cannot be fetched, and may have the data", b.Name)
		}
		isHeld, err := e.HeldAt(r.Ledger(), b.SourceHead())
		if err != nil {
			return err
		}
		if isHeld {
			return fault.New(fault.StillReadable, next, "nothing was erased, because the origin's branch %s still has the data", b.Name)
		}
	}
	return nil
}

// updateWorkingCopies brings the tracked files of the erased rows to the branch, because a file that is behind may still have a row.
func updateWorkingCopies(a *command.Context, e change.Erasure) error {
	return copies.EachWorkingCopy(a, func(_ *repo.Repository, file *workingcopy.Copy) error {
		if !e.Concerns(file.Name) {
			return nil
		}
		err := file.Guard("")
		if err == nil && !a.Flags.Bool("dry-run") {
			_, err = file.Follow()
		}
		if cause := fault.Of(err); cause != nil {
			return fault.New(fault.StillReadable, cause.Next, "nothing was erased, because the working copy %s may have the data, and cannot be updated: %s", file.Path, cause.What)
		}
		return err
	})
}
