package gitbridge

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/idxfile"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// Mirror has the objects and refs of a ledger that a git repository lacks.
type Mirror struct {
	gate *Projection
	refs []ref
	list []sent
	sum  ID // of the exported pack

	Heads   []sync.Head // of the registered branches
	Omitted []string    // the other branches: a git host would show them to everybody
	Commits int
	// Anew is true if a ref of the ledger points to other commits in the git repository: commits from before an erasure, or
	// foreign commits. Then the Mirror contains all objects.
	Anew bool
}

// mirror returns the refs and heads of a Mirror.
func (g *Projection) mirror(ctx context.Context, r *repo.Repository, key crypto.Signer) (m Mirror, err error) {
	m = Mirror{gate: g}
	pub, err := keys.PublicKey(key)
	if err != nil {
		return m, err
	}
	what, err := r.Node(key).Readable(pub)
	if err != nil {
		return m, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return m, err
	}
	for _, h := range what.Heads {
		_, isRegistered, err := state.Branch(objectstore.Sum(objectstore.KindBranch, h.Descriptor))
		if err != nil {
			return m, err
		}
		if isRegistered {
			m.Heads = append(m.Heads, h)
		} else {
			m.Omitted = append(m.Omitted, h.Name)
		}
	}
	m.refs, err = g.refsWith(ctx, r, m.Heads, key, true)
	return m, err
}

// compare sets Commits and Anew for a git repository, and plans its pack. has holds that repository's refs by name; refs that do not
// belong to a ledger are ignored.
func (m *Mirror) compare(ctx context.Context, has map[string]ID) (plan, error) {
	q := request{v2: true}
	m.Anew = false
	for _, f := range m.refs {
		if f.to != "" {
			continue
		}
		was, there := has[f.name]
		if there && was == f.id {
			q.have = append(q.have, f.commit)
			continue
		}
		q.want = append(q.want, f.id)
		if !there {
			continue
		}
		made, err := m.gate.objects.get('o', was[:])
		if err != nil {
			return plan{}, err
		}
		isReplaceable := strings.HasPrefix(f.name, headTags) || strings.HasPrefix(f.name, "refs/tags/"+directoryTags) // replicas make them differently
		m.Anew = m.Anew || made == nil && !isReplaceable
		q.have = append(q.have, was)
	}
	if m.Anew {
		q.want, q.have = nil, nil
		for _, f := range m.refs {
			q.want = append(q.want, f.id)
		}
	}
	p, err := m.gate.plan(ctx, q, m.refs)
	m.Commits = len(p.commits)
	return p, err
}

// listFor lists the objects that a bare repository lacks. packed is its file packed-refs, or nil for a new repository.
func (m *Mirror) listFor(ctx context.Context, packed []byte) error {
	has := map[string]ID{}
	for line := range strings.Lines(string(packed)) {
		id, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if known, err := parseID(id); err == nil {
			has[name] = known
		}
	}
	p, err := m.compare(ctx, has)
	if err != nil {
		return err
	}
	m.list, err = m.gate.objectsOf(ctx, p)
	return err
}

// Export computes the Mirror for a bare repository. packed is its file packed-refs, or nil for a new repository.
func (g *Projection) Export(ctx context.Context, r *repo.Repository, key crypto.Signer, packed []byte) (Mirror, error) {
	m, err := g.mirror(ctx, r, key)
	if err != nil {
		return m, err
	}
	if err := m.listFor(ctx, packed); err != nil {
		return m, err
	}
	for line := range strings.Lines(string(packed)) { // git gc has moved it there
		id, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if known, err := parseID(id); err == nil && name == gitstore.Ref && !m.Anew {
			m.refs = slices.Insert(m.refs, 0, ref{name: name, id: known, commit: known})
		}
	}
	m.sum, err = g.writePack(ctx, io.Discard, m.list, false, nil)
	return m, err
}

// Refs gives the file packed-refs.
func (m Mirror) Refs() []byte {
	text := bytes.NewBufferString("# pack-refs with: peeled fully-peeled sorted \n")
	for _, f := range m.refs {
		if f.to != "" {
			continue
		}
		fmt.Fprintf(text, "%s %s\n", f.id, f.name)
		if f.id != f.commit {
			fmt.Fprintf(text, "^%s\n", f.commit)
		}
	}
	return text.Bytes()
}

// Name returns the name of the pack, without extension. As in Git, it contains the pack's checksum; some programs check that.
func (m Mirror) Name() string { return "pack-" + m.sum.String() }

// Write writes the pack with its index, and returns its checksum.
func (m Mirror) Write(ctx context.Context, pack, index io.Writer) (plumbing.Hash, error) {
	var entries idxfile.Writer
	w := bufio.NewWriterSize(pack, 1<<20)
	sum, err := m.gate.writePack(ctx, w, m.list, false, func(id ID, at uint64, sum uint32) { entries.Add(plumbing.Hash(id), at, sum) })
	if err != nil {
		return plumbing.ZeroHash, err
	}
	if err := w.Flush(); err != nil {
		return plumbing.ZeroHash, err
	}
	return plumbing.Hash(sum), gitstore.WriteIndex(index, &entries, plumbing.Hash(sum))
}

// IsEmpty tells whether nothing is missing.
func (m Mirror) IsEmpty() bool { return len(m.list) == 0 }

// Push sends the missing objects and refs to a git host. It fails if a branch or tag there is not from the ledger, unless force is true:
// then the host loses all branches and tags that the ledger does not have.
func (g *Projection) Push(ctx context.Context, r *repo.Repository, key crypto.Signer, to *gitstore.Repository, force bool) (m Mirror, err error) {
	there, err := to.Refs(ctx)
	if err != nil {
		return m, err
	}
	if force && isBesideSourceCode(there) {
		return m, fault.New(fault.StateConflict, "To remove erased data from the ledger there: aergo push --rewrite ADDRESS\nFor readable commits, name an empty repository.",
			"the git host has a ledger beside other branches or tags, and --force would delete these")
	}
	has := map[string]ID{}
	for name, id := range there {
		has[name] = ID(id)
	}
	if m, err = g.mirror(ctx, r, key); err != nil {
		return m, err
	}
	if _, err := m.compare(ctx, has); err != nil {
		return m, err
	}
	if m.Anew && !force {
		return m, fault.New(fault.StateConflict, "If another replica of the ledger has sent them: aergo fetch. If something was erased since: aergo git push --force. Otherwise name an empty repository.\n"+
			"To keep the ledger beside source code, without readable commits: aergo push ADDRESS",
			"the git host has branches or tags that this replica of the ledger does not have, and they would be lost")
	}

	updates := m.updatesOf(there, force)
	if len(updates) == 0 {
		return m, nil
	}
	if err := m.cacheIn(ctx, to); err != nil {
		return m, err
	}
	return m, to.Push(ctx, updates)
}

// isBesideSourceCode reports whether some refs are those of a pushed ledger, and of branches or tags that are no mirror.
func isBesideSourceCode(refs map[string]plumbing.Hash) bool {
	names := slices.Collect(maps.Keys(refs))
	isMirror := slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, headTags) })
	return !refs[gitstore.Ref].IsZero() && !isMirror && slices.ContainsFunc(names, isBranchOrTag)
}

func isBranchOrTag(ref string) bool {
	return strings.HasPrefix(ref, "refs/heads/") || strings.HasPrefix(ref, "refs/tags/")
}

// updatesOf returns the changes of some refs that give them those of the mirror. With prunes, they lose their other branches and tags.
func (m Mirror) updatesOf(there map[string]plumbing.Hash, prunes bool) (updates []gitstore.Update) {
	others := maps.Clone(there)
	for _, f := range m.refs {
		delete(others, f.name)
		if f.to == "" && there[f.name] != plumbing.Hash(f.id) {
			updates = append(updates, gitstore.Update{Ref: f.name, Old: there[f.name], New: plumbing.Hash(f.id)})
		}
	}
	for name, id := range others {
		if prunes && isBranchOrTag(name) {
			updates = append(updates, gitstore.Update{Ref: name, Old: id})
		}
	}
	return updates
}

// cacheIn gives the cache of a repository all objects of the mirror, so that Git can send any of them.
func (m Mirror) cacheIn(ctx context.Context, to *gitstore.Repository) error {
	packed, err := to.CachedRefs()
	if err != nil {
		return err
	}
	if err := m.listFor(ctx, packed); err != nil {
		return err
	}
	if m.IsEmpty() {
		return to.Cache(nil, m.Refs())
	}
	return to.Cache(func(pack, index io.Writer) (plumbing.Hash, error) { return m.Write(ctx, pack, index) }, m.Refs())
}

// AllowedSigners gives the file with which git verify-tag knows the keys of a ledger's producers (gpg.ssh.allowedSignersFile).
func AllowedSigners(l *ledger.Ledger) (string, error) {
	state, err := l.DD().Head()
	if err != nil {
		return "", err
	}
	branches, err := state.Branches()
	if err != nil {
		return "", err
	}
	producers := []objectstore.Account{l.Owner()}
	for _, b := range branches {
		producers = append(producers, b.Producer)
	}
	slices.Sort(producers)
	var text strings.Builder
	for _, account := range slices.Compact(producers) {
		known, err := state.Described(account)
		if err != nil {
			return "", err
		}
		if known == nil {
			continue
		}
		d, err := sign.ParseDescriptor(known)
		if err != nil {
			return "", err
		}
		for _, key := range d.Keys() {
			line, err := sign.MarshalPublicKey(key, l.Called(account))
			if err != nil {
				return "", err
			}
			fmt.Fprintf(&text, "%s namespaces=\"git\" %s\n", account, line)
		}
	}
	return text.String(), nil
}
