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
			return fault.New(fault.VerificationFailed, "If a branch has dropped that block, remove its old tags from the mirror with aergo git push --force, and clone again.",
				"block %s of commit %s belongs to no branch", b.ID.Short(), id.String()[:7])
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
	return c.checkTags(ctx, g)
}

func (c *Clone) checkTags(ctx context.Context, g *Projection) error {
	known, err := readRegistry(g.ledger.Store(), g.ledger.DD())
	if err != nil {
		return err
	}
	for _, f := range c.refs {
		name, isTag := strings.CutPrefix(f.Name().String(), "refs/tags/")
		tag, notAnnotated := object.GetTag(c.git, f.Hash())
		if notAnnotated != nil && isTag { // anybody can move such a tag
			return invalid("tag %s has no text from the ledger. If you have made it: git tag -d %[1]s", name)
		}
		if notAnnotated != nil {
			continue
		}
		text, err := c.readVerified(ID(f.Hash()))
		if err != nil {
			return err
		}

		err = g.checkTag(ctx, known, ledgerName(name), ID(tag.Target), text)
		if err != nil && !fault.IsLocalFailure(err) {
			return invalid("tag %s is not what the ledger says: %w", ledgerName(name), err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readVerified reads an object and verifies its hash, which go-git does not do.
func (c *Clone) readVerified(id ID) ([]byte, error) {
	o, err := c.git.EncodedObject(plumbing.AnyObject, plumbing.Hash(id))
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

var errChangedText = errors.New("its text was changed")

// checkTag checks an annotated tag. It must be a tag that the directory has or had, or contain the newest blocks of the directory, or
// the head statement of a branch. commit is its target.
func (g *Projection) checkTag(ctx context.Context, known registry, name string, commit ID, text []byte) error {
	if strings.HasPrefix(name, directoryTags) {
		return g.checkDirectoryTag(name, commit, text)
	}
	w, err := headStatementIn(string(text))
	if err != nil {
		return err
	}
	if w.data == nil {
		return g.checkLedgerTag(ctx, known, name, text)
	}

	state, err := g.ledger.DD().At(w.Directory)
	if err != nil {
		return err
	}
	_, wasRegistered, err := state.Branch(w.Branch)
	if err != nil {
		return err
	}
	branch := branchOfHeadTag(name)
	if name != nameOfHead(branch, w.Number) || wasRegistered && !slices.Contains(known.names[w.Branch], branch) {
		return errors.New("it has the head of another branch")
	}
	return g.checkHeadTag(ctx, branch, w, text)
}

func (g *Projection) checkLedgerTag(ctx context.Context, known registry, name string, text []byte) error {
	if len(known.tagged[name]) == 0 {
		return errors.New("the directory in the clone has no such tag. If you have made it: git tag -d " + name)
	}
	for _, block := range known.tagged[name] {
		state, err := g.ledger.DD().At(block)
		if err != nil {
			return err
		}
		t, exists, err := state.Tag(name)
		if err != nil {
			return err
		}
		isHere, err := g.ledger.History().Whole(t.Block)
		if err != nil {
			return err
		}
		if !exists || !isHere {
			continue
		}
		commit, err := g.Commit(ctx, t.Block)
		if err != nil || bytes.Equal(text, textOfTag(commit, t)) {
			return err
		}
	}
	return errChangedText
}

// checkHeadTag checks a tag with the head statement w of a branch. An SSH signature, if present, must be the producer's.
func (g *Projection) checkHeadTag(ctx context.Context, branch string, w headStatement, text []byte) error {
	state, err := g.ledger.DD().At(w.Directory)
	if err != nil {
		return err
	}
	question := dd.Question{Name: branch}
	if rec, err := g.ledger.BranchByID(w.Branch); err == nil {
		question.Creator, question.Salt = rec.Creator, rec.Salt
	} else if !errors.Is(err, objectstore.ErrNotFound) { // a deleted branch without blocks has left only its record in the directory
		return err
	}
	if err := dd.VerifyStatement(state, w.Statement, w.seal, question); err != nil {
		return err
	}

	commit, err := g.Commit(ctx, w.Block)
	if err != nil {
		return err
	}
	signature, ok := bytes.CutPrefix(text, textOfHead(commit, branch, w))
	if !ok {
		return errChangedText
	}
	if len(signature) == 0 {
		return nil
	}
	return sign.CheckText(signature, sign.GitNamespace, text[:len(text)-len(signature)], w.seal)
}

// differs reports where a commit differs from the commit that is derived from its block.
func (g *Projection) differs(c *Clone, want ID, id plumbing.Hash) error {
	got, err := object.GetCommit(c.git, id)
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
	tree, err := object.GetTree(c.git, other)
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
