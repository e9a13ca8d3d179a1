package gitstore

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/storage/filesystem"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	// pieceSize is the largest part of a file in one blob. Git hosts refuse large blobs.
	pieceSize = 4 << 20
	// maxObject is the largest blob, tree or commit that is read.
	maxObject = pieceSize + 1<<10
	// fanOut is the number of trees between a folder and its files. Each has at most 16 entries, so a commit adds little to its files.
	fanOut = 3

	formatFile = "format"
	format     = "aergo-remote 1\n"
	keyFile    = "key.age"
)

// A Name identifies a file.
type Name struct {
	Folder string
	ID     [32]byte
}

// Invalid returns the error for a store whose contents are wrong.
func Invalid(what string, args ...any) error {
	next := "Fetch from another replica. To fill the Git repository anew, remove the data with git push ADDRESS --delete " + Ref + ", and push from a complete replica."
	return fault.New(fault.ProtocolViolation, next, "the data in the Git repository is not valid: "+what, args...)
}

// A Snapshot has the files of one commit. It is safe for concurrent use.
type Snapshot struct {
	commit plumbing.Hash // zero if the repository has no store
	root   plumbing.Hash
	key    *dataKey

	mu      sync.Mutex
	storage *filesystem.Storage
	trees   map[plumbing.Hash][]object.TreeEntry
}

// IsEmpty reports whether the repository has no store yet.
func (s *Snapshot) IsEmpty() bool { return s.commit.IsZero() }

// KeyID identifies the key that encrypts the files. It is zero if they are plain.
func (s *Snapshot) KeyID() (id [32]byte) {
	if s.key == nil {
		return id
	}
	return s.key.derive("id", nil)
}

// Recipients returns the public keys for which the files are encrypted, or nil.
func (s *Snapshot) Recipients() []string {
	if s.key == nil {
		return nil
	}
	return s.key.Recipients
}

// Has reports whether a file exists.
func (s *Snapshot) Has(name Name) (bool, error) {
	_, has, err := s.find(pathOf(s.key, name))
	return has, err
}

// Open returns the contents of a file, or fs.ErrNotExist.
func (s *Snapshot) Open(name Name) (io.Reader, error) {
	path := pathOf(s.key, name)
	entry, has, err := s.find(path)
	if err != nil {
		return nil, err
	}
	if !has {
		return nil, fs.ErrNotExist
	}
	return s.open(path, entry)
}

// Each calls fn with the contents of each file in a folder.
func (s *Snapshot) Each(folder string, fn func(io.Reader) error) error {
	entry, has, err := s.find(folder)
	if err != nil || !has {
		return err
	}
	return s.walk(folder, entry.Hash, fanOut, map[plumbing.Hash]bool{}, fn)
}

// walk visits the files below a tree, which has so many levels of trees in it. No honest tree is seen twice, and a few nested ones could
// otherwise stand for billions of files.
func (s *Snapshot) walk(path string, tree plumbing.Hash, levels int, seen map[plumbing.Hash]bool, fn func(io.Reader) error) error {
	if seen[tree] {
		return Invalid("%s repeats another folder", path)
	}
	seen[tree] = true
	entries, err := s.entries(tree)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if levels > 0 {
			err = s.walk(path+"/"+entry.Name, entry.Hash, levels-1, seen, fn)
		} else {
			err = s.visit(path+"/"+entry.Name, entry, fn)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Snapshot) visit(path string, entry object.TreeEntry, fn func(io.Reader) error) error {
	file, err := s.open(path, entry)
	if err != nil {
		return err
	}
	return fn(file)
}

// pathOf returns the path of a file in the tree.
func pathOf(key *dataKey, name Name) string {
	id := key.hide(name)
	digits := hex.EncodeToString(id[:])
	return name.Folder + "/" + strings.Join(strings.Split(digits[:fanOut], ""), "/") + "/" + digits
}

func piecePath(path string, number int) string { return fmt.Sprintf("%s/%06d", path, number) }

func (s *Snapshot) find(path string) (found object.TreeEntry, has bool, err error) {
	found.Hash = s.root
	for name := range strings.SplitSeq(path, "/") {
		entries, err := s.entries(found.Hash)
		if err != nil {
			return found, false, err
		}
		has = false
		for _, entry := range entries {
			if entry.Name == name {
				found, has = entry, true
			}
		}
		if !has {
			return found, false, nil
		}
	}
	return found, true, nil
}

// open returns the contents of the entry at a path, which is a blob, or a tree of pieces.
func (s *Snapshot) open(path string, entry object.TreeEntry) (io.Reader, error) {
	file := &pieceReader{snapshot: s, path: path, pieces: []object.TreeEntry{entry}}
	if entry.Mode != filemode.Dir {
		return file, nil
	}
	var err error
	file.pieces, err = s.entries(entry.Hash)
	return file, err
}

// A pieceReader reads a file, and holds one piece at a time.
type pieceReader struct {
	snapshot *Snapshot
	path     string
	pieces   []object.TreeEntry
	next     int
	unread   []byte
}

func (r *pieceReader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if r.next == len(r.pieces) {
			return 0, io.EOF
		}
		stored, err := r.snapshot.blob(r.pieces[r.next].Hash)
		if err != nil {
			return 0, err
		}
		if r.unread, err = r.snapshot.key.open(piecePath(r.path, r.next), stored); err != nil {
			return 0, err
		}
		r.next++
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

// entries returns those of a tree. Zero stands for an empty one.
func (s *Snapshot) entries(id plumbing.Hash) ([]object.TreeEntry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if entries, isKnown := s.trees[id]; isKnown || id.IsZero() {
		return entries, nil
	}
	var tree object.Tree
	if err := s.decode(plumbing.TreeObject, id, tree.Decode); err != nil {
		return nil, err
	}
	s.trees[id] = tree.Entries
	return tree.Entries, nil
}

func (s *Snapshot) blob(id plumbing.Hash) (content []byte, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.decode(plumbing.BlobObject, id, func(o plumbing.EncodedObject) error {
		reader, err := o.Reader()
		if err != nil {
			return err
		}
		defer reader.Close()
		content, err = io.ReadAll(io.LimitReader(reader, maxObject))
		return err
	})
	return content, err
}

func (s *Snapshot) readCommit(id plumbing.Hash) (commit object.Commit, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.decode(plumbing.CommitObject, id, commit.Decode)
	return commit, err
}

// decode passes an object to a decoder, unless it is too large. The caller holds mu.
func (s *Snapshot) decode(kind plumbing.ObjectType, id plumbing.Hash, decoder func(plumbing.EncodedObject) error) error {
	o, err := s.storage.EncodedObject(kind, id)
	if err != nil {
		return unreadable(kind, id, err)
	}
	if o.Size() > maxObject {
		return Invalid("%s %s has %d bytes", kind, id, o.Size())
	}
	if err := decoder(o); err != nil {
		return unreadable(kind, id, err)
	}
	return nil
}

func unreadable(kind plumbing.ObjectType, id plumbing.Hash, err error) error {
	if _, isLocal := errors.AsType[*fs.PathError](err); isLocal {
		return fault.MarkOS(err)
	}
	return Invalid("%s %s cannot be read: %v", kind, id, err)
}
