package repo

import (
	"context"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/sync"
)

func (s Node) server() replicate.Server { return s.replica().Server(s.key, s.unpublished) }

// Readable implements sync.Repository.
func (s Node) Readable(key []byte) (sync.Readable, error) { return s.server().Readable(key) }

// ReadableByPeer is Readable for a client that comes [sync.AsPeer].
func (s Node) ReadableByPeer(key []byte) (sync.Readable, error) {
	return s.server().ForPeers().Readable(key)
}

// Moved implements sync.Repository.
func (s Node) Moved() <-chan struct{} { return s.changed.Next() }

// Take implements sync.Repository. A client can push blocks of the branches that it produces, published
// blocks of other producers, and the sources of requested merges.
func (s Node) Take(key []byte) (sync.Take, error) {
	if err := s.admitWrite(context.Background()); err != nil {
		return nil, err
	}
	return s.server().Take(key)
}

// Files implements sync.Repository.
func (s Node) Files(key []byte, writes bool) (sync.Files, error) {
	if err := s.admitWriteUnless(context.Background(), !writes); err != nil {
		return nil, err
	}
	return s.server().Files(key, writes)
}

// Names reports whether a file is named by a block that this view may read.
func (s Node) Names(file objectstore.Hash) (bool, error) { return s.server().Names(file) }

// NoteFile notes that an account has uploaded a stored file. Accept refuses calls that name the uploads of other accounts.
func (s Node) NoteFile(by objectstore.Account, name objectstore.Hash) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	return s.server().NoteFile(by, name)
}

// KeepGitTag stores the signed Git tag of a branch's head, so that it goes to other replicas with the head statement. It ignores a
// tag that is older than the stored one, or that no key of the newest head statement has signed.
func (s Node) KeepGitTag(id branch.ID, tag []byte) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}
	return s.server().KeepGitTag(id, tag)
}

// Take creates a replica of a ledger in dir from a pushed stream, and returns a verdict for each branch. It
// executes no transactions.
func Take(ctx context.Context, dir string, from *sync.Reader) ([]sync.Verdict, error) {
	r, did, err := Clone(ctx, dir, objectstore.Hash{}, replicate.Stream(from), FetchOptions{Execute: ExecuteNone}, Options{})
	if err == nil {
		err = r.Close()
	}
	return replicate.Verdicts(did), err
}
