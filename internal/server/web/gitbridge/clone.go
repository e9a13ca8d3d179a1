package gitbridge

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/cache"
	"github.com/go-git/go-git/v5/plumbing/object"
	"github.com/go-git/go-git/v5/storage/filesystem"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// Clone is a git clone of a ledger. It is a source for repo.Clone, and need not be trusted.
type Clone struct {
	git        *git.Repository
	locations  map[objectstore.Hash]location // of the ledger's objects
	seals      map[objectstore.Hash]plumbing.Hash
	commits    map[plumbing.Hash]branch.Block
	refs       []*plumbing.Reference
	chains     []chain // directories: of the ledger, then of its origins
	statements map[objectstore.Hash]headStatement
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

// open opens a git repository, also a worktree or a repository with alternates. A file that exceeds the ledger's size limit is
// not loaded into memory.
func open(dir string) (*git.Repository, error) {
	r, err := git.PlainOpenWithOptions(dir, &git.PlainOpenOptions{EnableDotGitCommonDir: true})
	if err != nil {
		return nil, err
	}
	files := r.Storer.(*filesystem.Storage).Filesystem()
	return git.Open(filesystem.NewStorageWithOptions(files, cache.NewObjectLRUDefault(), filesystem.Options{
		LargeObjectThreshold: objectstore.MaxObject, AlternatesFS: osfs.New("/"),
	}), nil)
}

// IsClone tells whether a folder is a git repository, and no ledger.
func IsClone(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, ".aergo")); err == nil {
		return false
	}
	_, err := open(dir)
	return err == nil
}

// OpenClone reads which blocks a git clone has.
func OpenClone(ctx context.Context, dir string) (*Clone, error) {
	r, err := open(dir)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "Name the folder of a clone that git clone has made.", "%s is not a git repository: %w", dir, err)
	}
	c := &Clone{git: r, locations: map[objectstore.Hash]location{}, seals: map[objectstore.Hash]plumbing.Hash{}, commits: map[plumbing.Hash]branch.Block{}, statements: map[objectstore.Hash]headStatement{}}
	all, err := r.References()
	if err != nil {
		return nil, fmt.Errorf("reading the refs of %s: %w", dir, err)
	}
	var todo []plumbing.Hash
	if err := all.ForEach(func(f *plumbing.Reference) error {
		if f.Type() != plumbing.HashReference {
			return nil
		}
		c.refs = append(c.refs, f)
		commit, err := c.pointsTo(f.Hash())
		todo = append(todo, commit)
		return err
	}); err != nil {
		return nil, err
	}
	if len(todo) == 0 {
		return nil, invalid("%s has no commits", dir)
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
	return c, nil
}

// pointsTo returns the commit of a ref. It records the head statement in an annotated tag.
func (c *Clone) pointsTo(id plumbing.Hash) (plumbing.Hash, error) {
	tag, err := c.git.TagObject(id)
	if errors.Is(err, plumbing.ErrObjectNotFound) {
		return id, nil
	}
	if err != nil {
		return id, invalid("tag %s cannot be read: %w", id, err)
	}
	w, err := headStatementIn(tag.Message)
	if err != nil {
		return id, invalid("the head statement in tag %s is not valid: %w", tag.Name, err)
	}
	if was, ok := c.statements[w.Branch]; w.data != nil && (!ok || was.Sequence < w.Sequence) {
		c.statements[w.Branch] = w
	}
	return tag.Target, nil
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

// commit finds the objects of a block, and gives the parents of its commit.
func (c *Clone) commit(id plumbing.Hash, seen map[plumbing.Hash]bool) ([]plumbing.Hash, error) {
	commit, err := c.git.CommitObject(id)
	if err != nil {
		return nil, invalid("it cannot be read: %w", err)
	}
	tree, err := commit.Tree()
	if err == nil {
		tree, err = tree.Tree("ledger")
	}
	if err != nil {
		return nil, invalid("it has no folder ledger, so it is not a block of a ledger: %w", err)
	}
	b, files, err := c.block(tree)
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
	return commit.ParentHashes, c.newest(b.Ledger, newest)
}

// erased finds the blocks of the directory that have erased something, and gives the newest.
func (c *Clone) erased(folder plumbing.Hash, seen map[plumbing.Hash]bool) (newest objectstore.Hash, err error) {
	if err := c.directory(folder, seen, 2); err != nil {
		return newest, err
	}
	for range 2 { // the last file of the last folder
		tree, err := c.git.TreeObject(folder)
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
	all, err := c.git.TreeObject(folder)
	if err != nil {
		return invalid("ledger/beside.d cannot be read: %w", err)
	}
	for _, e := range all.Entries {
		if seen[e.Hash] {
			continue
		}
		seen[e.Hash] = true
		tree, err := c.git.TreeObject(e.Hash)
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
	tree, err := c.git.TreeObject(folder)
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

// newest notes a block of the directory of a ledger.
func (c *Clone) newest(of, block objectstore.Hash) error {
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
	if c.chains[i].newest.IsZero() || at.Number > c.chains[i].number {
		c.chains[i].newest, c.chains[i].number = block, at.Number
	}
	return nil
}

// read reads a file.
func (c *Clone) read(file plumbing.Hash) ([]byte, error) {
	blob, err := c.git.BlobObject(file)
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
	_, ok := c.locations[id]
	return ok, nil
}

// Seal implements objectstore.Store.
func (c *Clone) Seal(id objectstore.Hash) ([]byte, error) {
	file, ok := c.seals[id]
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
	heads, err := c.heads()
	what.Heads = heads
	return sync.Local(ctx, what, q), err
}

// heads finds the branches in the refs.
func (c *Clone) heads() ([]sync.Head, error) {
	newest := map[objectstore.Hash]sync.Head{}
	numbers := map[objectstore.Hash]branch.Number{}
	for _, f := range c.refs {
		name, ok := strings.CutPrefix(f.Name().String(), "refs/heads/")
		if rest, remote := strings.CutPrefix(f.Name().String(), "refs/remotes/"); remote {
			_, name, ok = strings.Cut(rest, "/")
		}
		if !ok {
			continue
		}
		name = ledgerName(name)
		b := c.commits[f.Hash()]
		id := b.Branch
		for _, w := range c.statements { // the head may be a block of another branch
			if w.Block == b.ID {
				id = w.Branch
			}
		}
		if had, ok := numbers[id]; ok && had >= b.Number {
			continue
		}
		_, descriptor, err := c.Get(id)
		if err != nil {
			return nil, err
		}
		h := sync.Head{Name: name, Descriptor: descriptor, Block: b.ID}
		if w, ok := c.statements[id]; ok && w.Block == b.ID {
			h.Begin, h.Statement, h.Seal = w.Begin, w.data, w.seal
		} else if name != string(branch.Main) {
			if h.Begin, err = c.begin(b); err != nil {
				return nil, err
			}
		}
		newest[id], numbers[id] = h, b.Number
	}
	list := slices.Collect(maps.Values(newest))
	slices.SortFunc(list, func(a, b sync.Head) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

// begin returns the block at which a branch was forked.
func (c *Clone) begin(b branch.Block) (objectstore.Hash, error) {
	for own := b.Branch; len(b.Parents) > 0; {
		_, header, err := c.Get(b.Parents[0])
		if err != nil {
			return objectstore.Hash{}, err
		}
		parent, err := branch.DecodeBlock(header)
		if err != nil {
			return objectstore.Hash{}, invalid("a block is not valid: %w", err)
		}
		if parent.Branch != own {
			return parent.ID, nil
		}
		b = parent
	}
	return b.ID, nil
}
