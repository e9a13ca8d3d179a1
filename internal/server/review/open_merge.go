package review

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// An OpenMerge notes to which request the open conflicts of a clone belong. Its author can withdraw or update it meanwhile, so the clone
// looks at the request again before it completes the merge.
type OpenMerge struct {
	Number int64            `cbor:"1,keyasint"`
	Asked  string           `cbor:"2,keyasint"` // the source of the request
	Source objectstore.Hash `cbor:"3,keyasint"` // of the open merge
}

func openMergeRef(into string) string { return "merging-request/" + into }

// noteOpenMerge stores the note if the merge of a request has stayed open.
func noteOpenMerge(l *ledger.Ledger, q mergerequest.Request, source objectstore.Hash) error {
	open, _, err := l.OpenMerge(q.Into)
	if err != nil || open != source {
		return err
	}
	data, err := wire.Marshal(OpenMerge{q.Number, q.Source, source})
	if err != nil {
		return err
	}
	return replaceRef(l, openMergeRef(q.Into), data)
}

// ForgetOpenMerge deletes the note of an aborted merge.
func ForgetOpenMerge(l *ledger.Ledger, into string) error {
	return replaceRef(l, openMergeRef(into), nil)
}

// OpenMergeInto returns the note of the open merge into a branch, if that belongs to a request.
func OpenMergeInto(l *ledger.Ledger, into string) (note OpenMerge, isOfRequest bool, err error) {
	data, err := l.Store().Ref(openMergeRef(into))
	if errors.Is(err, objectstore.ErrNotFound) {
		return note, false, nil
	}
	if err != nil {
		return note, false, err
	}
	if err := wire.Unmarshal(data, &note); err != nil {
		return note, false, err
	}
	source, _, err := l.OpenMerge(into)
	return note, source == note.Source, err
}

// Check fails if the request of the merge is withdrawn, or asks for another block now.
func (m OpenMerge) Check(l *ledger.Ledger, now mergerequest.Request) error {
	abort := "Give up its merge: aergo merge --abort"
	if now.Into != l.Current() {
		abort += " --into " + human.ShellWord(now.Into)
	}
	if now.State == string(mergerequest.Withdrawn) {
		return fault.New(fault.MergeRequestClosed, abort, "merge request %d is withdrawn", now.Number)
	}
	if now.Source != m.Asked {
		next := fmt.Sprintf("%s, then: aergo request merge %d", abort, now.Number)
		return fault.New(fault.MergeRequestOutdated, next, "merge request %d was updated after you began to merge it", now.Number)
	}
	return nil
}
