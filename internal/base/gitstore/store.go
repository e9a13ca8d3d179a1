package gitstore

import (
	"bytes"
	"context"
	"math/rand/v2"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	// RefPrefix begins the refs that belong to this package.
	RefPrefix = "refs/aergo/"
	// Ref is the only ref that a Store reads and writes.
	Ref = RefPrefix + "ledger"
	// fetchSpec has a pattern, because Git fails if a named ref is missing.
	fetchSpec = "+" + RefPrefix + "*:" + RefPrefix + "*"

	// maxTries is how often a change is made, if others keep moving the ref first.
	maxTries = 30
)

// A Store is the files of a Repository. It asks the host once, and again only if the ref has moved before a push. So use it for one exchange.
type Store struct {
	*Repository
	identity age.Identity
	current  *Snapshot

	// A key in a device, or in the process of a server's user, may decrypt only once.
	keyFile []byte
	key     *dataKey
}

// NewStore returns the store of a repository. identity decrypts it. If that is nil, an encrypted store fails with ErrEncrypted.
func NewStore(r *Repository, identity age.Identity) *Store {
	return &Store{Repository: r, identity: identity}
}

// Snapshot returns the newest files that the store knows.
func (s *Store) Snapshot(ctx context.Context) (*Snapshot, error) {
	if s.current != nil && IsRepository(s.dir) { // an erasure deletes the cache
		return s.current, nil
	}
	unlock, err := s.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	s.current, err = s.fetch(ctx)
	return s.current, err
}

// fetch brings the newest commit. If that has replaced the earlier ones, as after an erasure, it removes their objects from the cache.
func (s *Store) fetch(ctx context.Context) (*Snapshot, error) {
	before, err := readRef(s.dir, Ref)
	if err != nil {
		return nil, err
	}
	if err := s.transport.fetch(ctx); err != nil {
		return nil, err
	}
	now, err := readRef(s.dir, Ref)
	if err != nil {
		return nil, err
	}
	snapshot, err := s.read(now)
	if err != nil || before.IsZero() {
		return snapshot, err
	}

	isContinued, err := snapshot.continues(before)
	if err != nil || isContinued || !s.isCache {
		return snapshot, err
	}
	if err := s.renewCache(); err != nil {
		return nil, err
	}
	return s.fetch(ctx)
}

// continues reports whether a commit is that of the snapshot, or one of its first parents.
func (s *Snapshot) continues(earlier plumbing.Hash) (bool, error) {
	for at := s.commit; !at.IsZero(); {
		if at == earlier {
			return true, nil
		}
		commit, err := s.readCommit(at)
		if err != nil || len(commit.ParentHashes) == 0 {
			return false, err
		}
		at = commit.ParentHashes[0]
	}
	return false, nil
}

// read opens a commit of the local folder. Zero stands for an empty store.
func (s *Store) read(id plumbing.Hash) (*Snapshot, error) {
	storage, err := OpenStorage(s.dir, maxObject)
	if err != nil {
		return nil, err
	}
	snapshot := &Snapshot{commit: id, storage: storage, trees: map[plumbing.Hash][]object.TreeEntry{}}
	if id.IsZero() {
		return snapshot, nil
	}
	commit, err := snapshot.readCommit(id)
	if err != nil {
		return nil, err
	}
	snapshot.root = commit.TreeHash
	if err := snapshot.checkFormat(); err != nil {
		return nil, err
	}

	file, err := snapshot.rootFile(keyFile)
	if err != nil || file == nil {
		return snapshot, err
	}
	if !bytes.Equal(file, s.keyFile) {
		if s.key, err = decodeDataKey(file, s.identity); err != nil {
			return nil, err
		}
		s.keyFile = file
	}
	snapshot.key = s.key
	return snapshot, nil
}

// rootFile returns a file that is never encrypted, or nil.
func (s *Snapshot) rootFile(name string) ([]byte, error) {
	entry, has, err := s.find(name)
	if err != nil || !has {
		return nil, err
	}
	content, err := s.blob(entry.Hash)
	if err == nil && len(content) == 0 {
		return nil, Invalid("%s is empty", name)
	}
	return content, err
}

func (s *Snapshot) checkFormat() error {
	content, err := s.rootFile(formatFile)
	if err != nil || string(content) == format {
		return err
	}
	if strings.HasPrefix(string(content), strings.TrimRight(format, "1\n")) {
		return fault.New(fault.NewerFormat, "Upgrade aergo.", "a later release has written the data in the Git repository")
	}
	return Invalid("%s has no ledger", Ref)
}

// Update applies the edits of a function as one commit, unless they change nothing. If somebody else has moved the ref first, it calls
// the function again.
func (s *Store) Update(ctx context.Context, edit func(*Change) error) error {
	for try := 1; ; try++ {
		base, err := s.Snapshot(ctx)
		if err != nil {
			return err
		}
		refusal, err := s.try(ctx, base, edit)
		if err != nil || refusal == nil {
			return err
		}

		select {
		case <-time.After(rand.N(time.Duration(try) * 100 * time.Millisecond)): // so that those who collide do not stay in step
		case <-ctx.Done():
			return ctx.Err()
		}
		s.current = nil
		now, err := s.Snapshot(ctx)
		if err != nil || now.commit == base.commit {
			return refusal
		}
		if try == maxTries {
			return fault.New(fault.TooManyRequests, "Push again.", "others have pushed first in each of %d tries", maxTries)
		}
	}
}

// try makes and pushes one commit. refusal is the error of the push.
func (s *Store) try(ctx context.Context, base *Snapshot, edit func(*Change) error) (refusal, err error) {
	change := &Change{Base: base, key: base.key, isFresh: base.IsEmpty(), edits: map[string]object.TreeEntry{}}
	defer change.pack.close()
	if err := edit(change); err != nil {
		return nil, err
	}
	commit, err := change.commit()
	if err != nil || commit.IsZero() {
		return nil, err
	}

	unlock, err := s.lock()
	if err != nil {
		return nil, err
	}
	defer unlock()
	if change.isFresh { // the cache must not keep what the host is to lose
		s.current = nil
		if err := s.renewCache(); err != nil {
			return nil, err
		}
	}
	if err := addPack(s.dir, change.pack.write); err != nil {
		return nil, err
	}
	if refusal := s.transport.push(ctx, []Update{{Ref: Ref, Old: base.commit, New: commit}}); refusal != nil {
		return refusal, nil
	}
	return nil, s.adopt(commit, change)
}

// adopt makes a pushed commit the current one.
func (s *Store) adopt(commit plumbing.Hash, change *Change) (err error) {
	if s.isCache {
		cached, err := readRef(s.dir, Ref)
		if err != nil {
			return err
		}
		if err := moveRef(s.dir, Update{Ref: Ref, Old: cached, New: commit}); err != nil {
			return err
		}
	}
	if change.keyFile != nil {
		s.keyFile, s.key = change.keyFile, change.key
	}
	s.current, err = s.read(commit)
	return err
}
