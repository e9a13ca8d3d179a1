package repo

import (
	"cmp"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// WithMessage returns a view of the same open repository that signs a message into each transaction, merge, cherry-pick, rebase
// and change of the directory. [Call.Message] takes precedence. A message is a text in UTF-8 of at most 4,096 bytes; with another
// text, the methods that sign fail. Everybody who can read a block can read its messages, and they cannot be erased.
//
// A fast-forward makes no block, so it has no place for a message: set [MergeOptions.NoFF].
func (r *Repository) WithMessage(text string) *Repository {
	if text == r.message {
		return r
	}
	v := r.view()
	opaque.Store(&v.observer, opaque.Load(&r.observer))
	v.message = text
	return v
}

// mergeMessage returns the message for the signer's next merge: that of the request for it, or else the signer's own.
func (s signer) mergeMessage() string {
	if s.mergeRequest != nil {
		return s.mergeRequest.Message
	}
	return s.r.message
}

// openMessageRef names the ref with the message of a branch's open merge.
func openMessageRef(id branch.ID) string { return ledger.OpenRef(id) + ".message" }

// saveOpenMessage keeps the view's message until the open merge of a branch is completed.
func (r *Repository) saveOpenMessage(b objectstore.Batch, id branch.ID) error {
	if r.message == "" {
		return nil
	}
	if err := wire.CheckMessage(r.message); err != nil {
		return err
	}
	return objectstore.ReplaceRef(b, r.ledger.Store(), openMessageRef(id), []byte(r.message))
}

// continuing returns the view that completes the open merge of a branch. Unless r has a message, the view has the one with which the
// merge began.
func (r *Repository) continuing(into string) (*Repository, error) {
	rec, err := r.ledger.Record(into)
	if err != nil {
		return nil, err
	}
	var stored string
	err = r.ledger.Store().Refs(openMessageRef(rec.ID), func(_ string, value []byte) error {
		stored = string(value)
		return nil
	})
	return r.WithMessage(cmp.Or(r.message, stored)), err
}
