package gitbridge

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Check verifies that each commit, file and message of a git clone matches the ledger that the clone contains. r is that ledger,
// as repo.Clone has verified it. dir is an empty folder.
func (c *Clone) Check(ctx context.Context, r *repo.Repository, dir string) error {
	g, err := Open(r.Ledger(), dir)
	if err != nil {
		return err
	}
	defer g.Close()
	checked := map[ID]bool{}
	oldest := slices.SortedFunc(maps.Keys(c.commits), func(a, b plumbing.Hash) int {
		return cmp.Or(cmp.Compare(c.commits[a].Generation, c.commits[b].Generation), bytes.Compare(a[:], b[:]))
	})
	for _, id := range oldest {
		b := c.commits[id]
		commit, err := g.Commit(ctx, b.ID)
		if errors.Is(err, objectstore.ErrNotFound) {
			return invalid("block %s of commit %s belongs to no branch", b.ID.Short(), id.String()[:7])
		}
		if err != nil {
			return err
		}
		if commit != ID(id) {
			return g.differs(c, commit, id)
		}
		_, parts, err := g.objects.commit(b.ID)
		if err != nil {
			return err
		}
		for _, p := range parts {
			if checked[p.ID] {
				continue
			}
			checked[p.ID] = true
			if _, err := c.readVerified(p.ID); err != nil {
				return err
			}
		}
	}
	for _, f := range c.refs {
		if _, err := c.git.TagObject(f.Hash()); err != nil { // it is a commit
			if name, ok := strings.CutPrefix(f.Name().String(), "refs/tags/"); ok { // anybody can move such a tag
				return invalid("tag %s has no text from the ledger. If you have made it: git tag -d %[1]s", name)
			}
			continue
		}
		text, err := c.readVerified(ID(f.Hash()))
		if err == nil {
			err = g.checkTag(ctx, ledgerName(strings.TrimPrefix(f.Name().String(), "refs/tags/")), text)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readVerified reads an object and verifies its hash, which go-git does not do.
func (c *Clone) readVerified(id ID) ([]byte, error) {
	o, err := c.git.Storer.EncodedObject(plumbing.AnyObject, plumbing.Hash(id))
	if err != nil {
		return nil, invalid("git object %s cannot be read: %w", id, err)
	}
	r, err := o.Reader()
	if err != nil {
		return nil, invalid("git object %s cannot be read: %w", id, err)
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err != nil || idOf(kind(o.Type()), data) != id {
		return nil, invalid("git object %s was changed", id)
	}
	return data, nil
}

// checkTag checks an annotated tag. It must be a tag of the directory, or contain the head statement of a branch. An SSH signature,
// if present, must be the producer's.
func (g *Projection) checkTag(ctx context.Context, name string, text []byte) error {
	bad := func(err error) error {
		if fault.IsLocalFailure(err) {
			return err
		}
		return invalid("tag %s is not what the ledger says: %w", name, err)
	}
	w, err := headStatementIn(string(text))
	if err != nil {
		return bad(err)
	}
	l := g.ledger
	if w.data == nil {
		state, err := l.DD().Head()
		if err != nil {
			return err
		}
		t, ok, err := state.Tag(name)
		if err == nil && !ok {
			err = errors.New("the directory in the clone has no such tag. If you have made it: git tag -d " + name)
		}
		if err != nil {
			return bad(err)
		}
		commit, err := g.Commit(ctx, t.Block)
		if err == nil && !bytes.Equal(text, textOfTag(commit, t)) {
			err = errors.New("its text was changed")
		}
		if err != nil {
			return bad(err)
		}
		return nil
	}
	rec, err := l.BranchByID(w.Branch)
	if err != nil {
		return bad(err)
	}
	state, err := l.DD().At(w.Directory)
	if err == nil {
		err = dd.VerifyStatement(state, w.Statement, w.seal, dd.Question{Name: string(rec.Name), Creator: rec.Creator, Salt: rec.Salt})
	}
	if err != nil {
		return bad(err)
	}
	commit, err := g.Commit(ctx, w.Block)
	if err != nil {
		return bad(err)
	}
	signature, ok := bytes.CutPrefix(text, textOfHead(commit, string(rec.Name), w))
	if !ok {
		return bad(errors.New("its text was changed"))
	}
	if len(signature) == 0 {
		return nil
	}
	if err := sign.CheckText(signature, sign.GitNamespace, text[:len(text)-len(signature)], w.seal); err != nil {
		return bad(err)
	}
	return nil
}

// differs reports where a commit differs from the commit that is derived from its block.
func (g *Projection) differs(c *Clone, want ID, id plumbing.Hash) error {
	got, err := c.git.CommitObject(id)
	if err != nil {
		return invalid("commit %s cannot be read: %w", id, err)
	}
	tree, err := g.treeOf(want)
	if err != nil {
		return err
	}
	if ID(got.TreeHash) == tree {
		return invalid("the message, the author or the parents of commit %s were changed", id.String()[:7])
	}
	path, err := g.firstOther(c, &folder{id: tree}, got.TreeHash, "")
	if err != nil {
		return err
	}
	return invalid("%s in commit %s is not what the block says", path, id.String()[:7])
}

// firstOther finds the first file that differs between the expected folder and the clone's folder.
func (g *Projection) firstOther(c *Clone, f *folder, other plumbing.Hash, path string) (string, error) {
	if err := g.load(f); err != nil {
		return "", err
	}
	tree, err := c.git.TreeObject(other)
	if err != nil {
		return path, nil
	}
	there := map[string]object.TreeEntry{}
	for _, e := range tree.Entries {
		there[e.Name] = e
	}
	for _, n := range f.entries {
		e, ok := there[n.name]
		delete(there, n.name)
		id := n.id
		if n.folder != nil {
			id = n.folder.id
		}
		if ok && ID(e.Hash) == id && (n.folder != nil || e.Mode == filemode.Regular) {
			continue
		}
		if ok && n.folder != nil {
			return g.firstOther(c, n.folder, e.Hash, path+n.name+"/")
		}
		return path + n.name, nil
	}
	for name := range there {
		return path + name, nil
	}
	return path, nil
}
