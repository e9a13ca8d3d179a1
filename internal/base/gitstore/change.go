package gitstore

import (
	"io"
	"maps"
	"path"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"
)

// A Change collects the edits of one commit.
type Change struct {
	// Base has the files before the change. It shows none of the edits.
	Base *Snapshot

	key     *dataKey
	keyFile []byte                      // the encoded key, if the commit has a new one
	isFresh bool                        // the commit has no parent, and no file of Base
	edits   map[string]object.TreeEntry // by path; a zero entry removes the file
	pack    newPack
}

// Clear drops all files of Base, and the commits that had them. Their key stays, unless EncryptFor follows. Call it before any edit.
func (c *Change) Clear() { c.isFresh = true }

// IsFresh reports whether the change begins without files.
func (c *Change) IsFresh() bool { return c.isFresh }

// EncryptFor encrypts a fresh change for some recipients. In an encrypted store that continues, it adds them. Call it before any edit.
func (c *Change) EncryptFor(recipients []string) {
	if c.isFresh {
		c.key = newDataKey(recipients)
		return
	}
	c.key = c.key.with(recipients)
}

// Has reports whether a file exists after the edits so far.
func (c *Change) Has(name Name) (bool, error) {
	if entry, isEdited := c.edits[pathOf(c.key, name)]; isEdited || c.isFresh {
		return !entry.Hash.IsZero(), nil
	}
	return c.Base.Has(name)
}

// Remove deletes a file, if it exists.
func (c *Change) Remove(name Name) { c.edits[pathOf(c.key, name)] = object.TreeEntry{} }

// Put creates or replaces a file.
func (c *Change) Put(name Name, content []byte) error {
	return c.Write(name, func(to io.Writer) error {
		_, err := to.Write(content)
		return err
	})
}

// Write is Put for the output of a function.
func (c *Change) Write(name Name, write func(io.Writer) error) error {
	file := &pieceWriter{change: c, path: pathOf(c.key, name)}
	if err := write(file); err != nil {
		return err
	}
	if err := file.flush(); err != nil {
		return err
	}
	if len(file.pieces) == 1 {
		c.edits[file.path] = file.pieces[0]
		return nil
	}
	tree, err := c.addTree(file.pieces)
	c.edits[file.path] = object.TreeEntry{Mode: filemode.Dir, Hash: tree}
	return err
}

// A pieceWriter divides a file into blobs.
type pieceWriter struct {
	change *Change
	path   string
	pieces []object.TreeEntry
	piece  []byte
}

func (w *pieceWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(w.piece) == pieceSize {
			if err := w.flush(); err != nil {
				return 0, err
			}
		}
		n := min(len(rest), pieceSize-len(w.piece))
		w.piece = append(w.piece, rest[:n]...)
		rest = rest[n:]
	}
	return len(p), nil
}

func (w *pieceWriter) flush() error {
	at := piecePath(w.path, len(w.pieces))
	sealed, err := w.change.key.seal(at, w.piece)
	if err != nil {
		return err
	}
	blob, err := w.change.pack.add(plumbing.BlobObject, sealed)
	if err != nil {
		return err
	}
	w.pieces = append(w.pieces, object.TreeEntry{Name: path.Base(at), Mode: filemode.Regular, Hash: blob})
	w.piece = w.piece[:0]
	return nil
}

// commit adds the trees and the commit to the pack. It returns zero if nothing has changed.
func (c *Change) commit() (plumbing.Hash, error) {
	if err := c.putRootFiles(); err != nil {
		return plumbing.ZeroHash, err
	}
	who := object.Signature{Name: "aergo", Email: "aergo@localhost", When: time.Now().UTC()}
	commit := object.Commit{Author: who, Committer: who, Message: "Replicate the ledger\n"}
	before := plumbing.ZeroHash
	if !c.isFresh {
		before = c.Base.root
		commit.ParentHashes = []plumbing.Hash{c.Base.commit}
	}

	var err error
	commit.TreeHash, err = c.editTree(before, c.edits)
	if err != nil || commit.TreeHash == before {
		return plumbing.ZeroHash, err
	}
	return c.addObject(&commit)
}

// putRootFiles adds the format and the key, where they are new.
func (c *Change) putRootFiles() error {
	files := map[string][]byte{}
	if c.isFresh {
		files[formatFile] = []byte(format)
	}
	if c.key != nil && (c.isFresh || len(c.key.Recipients) != len(c.Base.Recipients())) {
		encoded, err := c.key.encode()
		if err != nil {
			return err
		}
		files[keyFile], c.keyFile = encoded, encoded
	}

	for name, content := range files {
		blob, err := c.pack.add(plumbing.BlobObject, content)
		if err != nil {
			return err
		}
		c.edits[name] = object.TreeEntry{Mode: filemode.Regular, Hash: blob}
	}
	return nil
}

// editTree applies edits, whose paths begin inside a tree. It returns the new tree, or zero if that is empty.
func (c *Change) editTree(before plumbing.Hash, edits map[string]object.TreeEntry) (plumbing.Hash, error) {
	old, err := c.Base.entries(before)
	if err != nil {
		return plumbing.ZeroHash, err
	}
	entries := map[string]object.TreeEntry{}
	for _, entry := range old {
		entries[entry.Name] = entry
	}

	below := map[string]map[string]object.TreeEntry{}
	for at, entry := range edits {
		name, rest, isBelow := strings.Cut(at, "/")
		if !isBelow {
			entry.Name = name
			entries[name] = entry
			continue
		}
		if below[name] == nil {
			below[name] = map[string]object.TreeEntry{}
		}
		below[name][rest] = entry
	}
	for name, edits := range below {
		tree, err := c.editTree(entries[name].Hash, edits)
		if err != nil {
			return plumbing.ZeroHash, err
		}
		entries[name] = object.TreeEntry{Name: name, Mode: filemode.Dir, Hash: tree}
	}

	maps.DeleteFunc(entries, func(_ string, entry object.TreeEntry) bool { return entry.Hash.IsZero() })
	if len(entries) == 0 {
		return plumbing.ZeroHash, nil
	}
	return c.addTree(slices.Collect(maps.Values(entries)))
}

func (c *Change) addTree(entries []object.TreeEntry) (plumbing.Hash, error) {
	sort.Sort(object.TreeEntrySorter(entries))
	return c.addObject(&object.Tree{Entries: entries})
}

func (c *Change) addObject(o object.Object) (plumbing.Hash, error) {
	var encoded plumbing.MemoryObject
	if err := o.Encode(&encoded); err != nil {
		return plumbing.ZeroHash, err
	}
	reader, err := encoded.Reader()
	if err != nil {
		return plumbing.ZeroHash, err
	}
	content, err := io.ReadAll(reader)
	if err != nil {
		return plumbing.ZeroHash, err
	}
	return c.pack.add(encoded.Type(), content)
}
