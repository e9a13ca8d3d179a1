package gitbridge

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/plumbing/storer"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// Clone is a git clone of a ledger. It is a source for repo.Clone, and need not be trusted.
type Clone struct {
	git       storer.Storer
	locations map[objectstore.Hash]location // of the ledger's objects
	seals     map[objectstore.Hash]plumbing.Hash
	commits   map[plumbing.Hash]branch.Block
	refs      []*plumbing.Reference
	chains    []chain // directories: of the ledger, then of its origins
	headTags  []foundHeadTag
	tagged    map[objectstore.Hash]dd.SealedBlock // the blocks in directory tags
}

// foundHeadTag is a tag with a head statement.
type foundHeadTag struct {
	branch    string
	commit    plumbing.Hash
	statement headStatement
}

// location is the file that has an object.
type location struct {
	kind objectstore.Kind
	file plumbing.Hash
}

// chain is the newest block of a directory.
type chain struct {
	ledger, newest objectstore.Hash
	number         uint64
	generation     uint64 // the highest of the ledger's blocks
}

// headStatement is a producer's head statement for a branch.
type headStatement struct {
	dd.Statement
	data, seal []byte
}

func invalid(what string, args ...any) error {
	next := "Clone the ledger again, from another source."
	for _, a := range args {
		if err, ok := a.(error); ok && errors.Is(err, plumbing.ErrObjectNotFound) {
			next = "The Git clone must be complete. If it is a shallow one: git fetch --unshallow. Otherwise run git clone again, without --filter."
		}
	}
	return fault.New(fault.VerificationFailed, next, what, args...)
}

// IsClone tells whether a folder is a git repository, and no ledger.
func IsClone(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, ".aergo")); err == nil {
		return false
	}
	return gitstore.IsRepository(dir)
}

func newClone(objects storer.Storer) *Clone {
	return &Clone{
		git: objects, locations: map[objectstore.Hash]location{}, seals: map[objectstore.Hash]plumbing.Hash{},
		commits: map[plumbing.Hash]branch.Block{}, tagged: map[objectstore.Hash]dd.SealedBlock{},
	}
}

// OpenClone reads which blocks the readable commits of a git clone have. A file that exceeds the ledger's size limit is not loaded into memory.
func OpenClone(ctx context.Context, dir string) (*Clone, error) {
	objects, err := gitstore.OpenStorage(dir, objectstore.MaxObject)
	if err != nil {
		return nil, err
	}
	c := newClone(objects)
	all, err := objects.IterReferences()
	if err != nil {
		return nil, fmt.Errorf("reading the refs of %s: %w", dir, err)
	}
	var todo []plumbing.Hash
	if err := all.ForEach(func(f *plumbing.Reference) error {
		if f.Type() != plumbing.HashReference || strings.HasPrefix(f.Name().String(), gitstore.RefPrefix) {
			return nil
		}
		c.refs = append(c.refs, f)
		return nil
	}); err != nil {
		return nil, err
	}
	slices.SortFunc(c.refs, func(a, b *plumbing.Reference) int { return cmp.Compare(a.Name(), b.Name()) })
	for _, f := range c.refs {
		commit, err := c.pointsTo(f)
		if err != nil {
			return nil, err
		}
		todo = append(todo, commit)
	}
	if len(todo) == 0 {
		return nil, fault.New(fault.VerificationFailed, "Clone it again, from another source. To send a ledger to an empty repository: aergo push ADDRESS",
			"%s has no commits", dir)
	}
	seen := map[plumbing.Hash]bool{} // folders of the directory
	for len(todo) > 0 {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		id := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if _, ok := c.commits[id]; ok {
			continue
		}
		parents, err := c.commit(id, seen)
		if err != nil {
			return nil, fmt.Errorf("commit %s: %w", id.String()[:7], err)
		}
		todo = append(todo, parents...)
	}
	slices.SortFunc(c.chains, func(a, b chain) int { // a ledger continues the blocks of its origin
		return cmp.Or(cmp.Compare(b.generation, a.generation), bytes.Compare(a.ledger[:], b.ledger[:]))
	})
	return c, nil
}

// pointsTo returns the commit of a ref. It records the head statement or the directory in an annotated tag.
func (c *Clone) pointsTo(f *plumbing.Reference) (plumbing.Hash, error) {
	tag, err := object.GetTag(c.git, f.Hash())
	if errors.Is(err, plumbing.ErrObjectNotFound) {
		return f.Hash(), nil
	}
	if err != nil {
		return f.Hash(), invalid("tag %s cannot be read: %w", f.Hash(), err)
	}
	if strings.HasPrefix(tag.Name, directoryTags) {
		return tag.Target, c.readDirectoryTag(tag)
	}

	w, err := headStatementIn(tag.Message)
	if err != nil {
		return f.Hash(), invalid("the head statement in tag %s is not valid: %w", tag.Name, err)
	}
	if w.data != nil {
		c.headTags = append(c.headTags, foundHeadTag{branch: branchOfHeadTag(tag.Name), commit: tag.Target, statement: w})
	}
	return tag.Target, nil
}

func (c *Clone) readDirectoryTag(tag *object.Tag) error {
	of, blocks, err := directoryIn(tag.Message)
	if err != nil {
		return invalid("tag %s is not valid: %w", tag.Name, err)
	}
	var newest objectstore.Hash
	for _, sealed := range blocks {
		newest = objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data)
		c.tagged[newest] = sealed
	}
	return c.newest(of, newest, 0)
}

// headStatementIn reads the head statement in the message of a tag, if there is one.
func headStatementIn(message string) (w headStatement, err error) {
	for line := range strings.Lines(message) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "Statement":
			w.data, err = base64.StdEncoding.DecodeString(value)
		case "Seal":
			w.seal, err = base64.StdEncoding.DecodeString(value)
		}
		if err != nil {
			return w, err
		}
	}
	if w.data != nil {
		w.Statement, err = dd.DecodeStatement(w.data)
	}
	return w, err
}

// ledgerOf reads a commit with its block, and the files of its folder ledger.
func (c *Clone) ledgerOf(id plumbing.Hash) (commit *object.Commit, b branch.Block, files map[string]plumbing.Hash, err error) {
	if commit, err = object.GetCommit(c.git, id); err != nil {
		return nil, b, nil, invalid("it cannot be read: %w", err)
	}
	tree, err := commit.Tree()
	if err == nil {
		tree, err = tree.Tree("ledger")
	}
	if err != nil {
		return nil, b, nil, invalid("it has no folder ledger, so it is not a block of a ledger: %w", err)
	}
	b, files, err = c.block(tree)
	return commit, b, files, err
}

// commit finds the objects of a block, and gives the parents of its commit.
func (c *Clone) commit(id plumbing.Hash, seen map[plumbing.Hash]bool) ([]plumbing.Hash, error) {
	commit, b, files, err := c.ledgerOf(id)
	if err != nil {
		return nil, err
	}
	c.commits[id] = b
	if folder, ok := files["beside.d"]; ok {
		if err := c.findMergeParts(folder, seen); err != nil {
			return nil, err
		}
	}
	if folder, ok := files["directory.d"]; ok {
		if err := c.directory(folder, seen, 2); err != nil {
			return nil, err
		}
	}
	newest := b.Directory
	if folder, ok := files["erased.d"]; ok {
		if newest, err = c.erased(folder, seen); err != nil {
			return nil, err
		}
	}
	return commit.ParentHashes, c.newest(b.Ledger, newest, b.Generation)
}

// erased finds the blocks of the directory that have erased something, and gives the newest.
func (c *Clone) erased(folder plumbing.Hash, seen map[plumbing.Hash]bool) (newest objectstore.Hash, err error) {
	if err := c.directory(folder, seen, 2); err != nil {
		return newest, err
	}
	for range 2 { // the last file of the last folder
		tree, err := object.GetTree(c.git, folder)
		if err != nil || len(tree.Entries) == 0 {
			return newest, invalid("ledger/erased.d cannot be read: %w", err)
		}
		folder = tree.Entries[len(tree.Entries)-1].Hash
	}
	sealed, err := c.sealed(folder)
	return objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data), err
}

// block finds the objects of a block in a folder.
func (c *Clone) block(tree *object.Tree) (b branch.Block, files map[string]plumbing.Hash, err error) {
	files = map[string]plumbing.Hash{}
	for _, e := range tree.Entries {
		files[e.Name] = e.Hash
	}
	header, err := c.read(files["header.cbor"])
	if err != nil {
		return b, nil, err
	}
	if b, err = branch.DecodeBlock(header); err != nil {
		return b, nil, invalid("ledger/header.cbor is not valid: %w", err)
	}
	c.seals[b.ID] = files["seal.cbor"]
	for _, o := range []struct {
		id   objectstore.Hash
		kind objectstore.Kind
		name string
	}{
		{b.ID, objectstore.KindBlock, "header"}, {b.Branch, objectstore.KindBranch, "branch"}, {b.Ledger, objectstore.KindGenesis, "genesis"}, {b.MergeRecord, objectstore.KindMergeRecord, "merge"},
		{b.Transactions.Root, objectstore.KindTransactionList, "transactions"}, {b.Receipts.Root, objectstore.KindReceiptList, "receipts"}, {b.Changes.Root, objectstore.KindChangeList, "changes"},
	} {
		if file, ok := files[o.name+".cbor"]; ok {
			if _, had := c.locations[o.id]; !had {
				c.locations[o.id] = location{o.kind, file}
			}
		}
	}
	return b, files, nil
}

// findMergeParts finds the parts of blocks that a merge record names.
func (c *Clone) findMergeParts(folder plumbing.Hash, seen map[plumbing.Hash]bool) error {
	all, err := object.GetTree(c.git, folder)
	if err != nil {
		return invalid("ledger/beside.d cannot be read: %w", err)
	}
	for _, e := range all.Entries {
		if seen[e.Hash] {
			continue
		}
		seen[e.Hash] = true
		tree, err := object.GetTree(c.git, e.Hash)
		if err == nil {
			_, _, err = c.block(tree)
		}
		if err != nil {
			return invalid("ledger/beside.d/%s cannot be read: %w", e.Name, err)
		}
	}
	return nil
}

// directory finds the blocks of the directory in a folder and in the folders of it.
func (c *Clone) directory(folder plumbing.Hash, seen map[plumbing.Hash]bool, depth int) error {
	if seen[folder] || depth == 0 {
		return nil
	}
	seen[folder] = true
	tree, err := object.GetTree(c.git, folder)
	if err != nil {
		return invalid("ledger/directory.d cannot be read: %w", err)
	}
	for _, e := range tree.Entries {
		if !e.Mode.IsFile() {
			if err := c.directory(e.Hash, seen, depth-1); err != nil {
				return err
			}
			continue
		}
		if seen[e.Hash] {
			continue
		}
		seen[e.Hash] = true
		sealed, err := c.sealed(e.Hash)
		if err != nil {
			return err
		}
		id := objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data)
		c.locations[id], c.seals[id] = location{objectstore.KindDirectoryBlock, e.Hash}, e.Hash
	}
	return nil
}

func (c *Clone) sealed(file plumbing.Hash) (s dd.SealedBlock, err error) {
	data, err := c.read(file)
	if err == nil {
		if err = wire.Unmarshal(data, &s); err != nil {
			err = invalid("a block of the directory is not valid: %w", err)
		}
	}
	return s, err
}

// newest notes a block of the directory of a ledger, and the generation of a block that names it.
func (c *Clone) newest(of, block objectstore.Hash, generation uint64) error {
	_, data, err := c.Get(block)
	if err != nil {
		return err
	}
	at, err := dd.DecodeBlock(data)
	if err != nil {
		return invalid("a block of the directory is not valid: %w", err)
	}
	i := slices.IndexFunc(c.chains, func(o chain) bool { return o.ledger == of })
	if i < 0 {
		i, c.chains = len(c.chains), append(c.chains, chain{ledger: of})
	}
	c.chains[i].generation = max(c.chains[i].generation, generation)
	if c.chains[i].newest.IsZero() || at.Number > c.chains[i].number {
		c.chains[i].newest, c.chains[i].number = block, at.Number
	}
	return nil
}

// read reads a file.
func (c *Clone) read(file plumbing.Hash) ([]byte, error) {
	blob, err := object.GetBlob(c.git, file)
	if err != nil {
		return nil, invalid("a file is missing: %w", err)
	}
	if blob.Size > objectstore.MaxObject {
		return nil, invalid("a file has %d bytes", blob.Size)
	}
	r, err := blob.Reader()
	if err != nil {
		return nil, invalid("a file cannot be read: %w", err)
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, invalid("a file cannot be read: %w", err)
	}
	return data, nil
}

// Get implements objectstore.Store.
func (c *Clone) Get(id objectstore.Hash) (objectstore.Kind, []byte, error) {
	at, ok := c.locations[id]
	if sealed, isTagged := c.tagged[id]; isTagged && !ok {
		return objectstore.KindDirectoryBlock, sealed.Data, nil
	}
	if !ok {
		return 0, nil, objectstore.ErrNotFound
	}
	if at.kind == objectstore.KindDirectoryBlock {
		s, err := c.sealed(at.file)
		return at.kind, s.Data, err
	}
	data, err := c.read(at.file)
	if err != nil {
		return 0, nil, err
	}
	is := objectstore.Sum(at.kind, data)
	switch at.kind {
	case objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList:
		leaves, err := objectstore.DecodeList(data)
		if err != nil {
			return 0, nil, invalid("a list is not valid: %w", err)
		}
		is = objectstore.ListRoot(leaves)
	}
	if is != id {
		return 0, nil, invalid("%s %s was changed", at.kind, id.Short())
	}
	return at.kind, data, nil
}

// Has implements objectstore.Store.
func (c *Clone) Has(id objectstore.Hash) (bool, error) {
	_, isInCommit := c.locations[id]
	_, isTagged := c.tagged[id]
	return isInCommit || isTagged, nil
}

// Seal implements objectstore.Store.
func (c *Clone) Seal(id objectstore.Hash) ([]byte, error) {
	file, ok := c.seals[id]
	if sealed, isTagged := c.tagged[id]; isTagged && !ok {
		return sealed.Seal, nil
	}
	if !ok {
		return nil, objectstore.ErrNotFound
	}
	if c.locations[id].kind == objectstore.KindDirectoryBlock {
		s, err := c.sealed(file)
		return s.Seal, err
	}
	return c.read(file)
}

// Prefix implements objectstore.Store.
func (c *Clone) Prefix(string, int) ([]objectstore.Hash, error) { return nil, nil }

// Close implements repo.Source.
func (c *Clone) Close() {}

// Fetch implements repo.Source.
func (c *Clone) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what := sync.Readable{Store: c, History: branch.NewHistory(c, nil)}
	for _, d := range c.chains {
		what.Directories = append(what.Directories, dd.OpenAt(c, d.ledger, d.newest))
	}
	known, err := readRegistry(c, what.Directories[0])
	if err != nil {
		return sync.Answer{}, invalid("the directory cannot be read: %w", err)
	}
	if what.Heads, err = c.heads(known); err != nil {
		return sync.Answer{}, invalid("a branch cannot be read: %w", err)
	}
	return sync.Local(ctx, what, q), nil
}

// MainBlock returns the block of the commit on the branch main of a git repository. isMirror is false if there is no such block.
func MainBlock(dir string) (id objectstore.Hash, isMirror bool) {
	objects, err := gitstore.OpenStorage(dir, objectstore.MaxObject)
	if err != nil {
		return id, false
	}
	main, err := objects.Reference("refs/heads/main")
	if err != nil {
		return id, false
	}
	c := newClone(objects)
	_, b, _, err := c.ledgerOf(main.Hash())
	return b.ID, err == nil
}
