package gitbridge

import (
	"bufio"
	"bytes"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/idxfile"
	"github.com/go-git/go-git/v5/plumbing/protocol/packp"
	"github.com/go-git/go-git/v5/plumbing/protocol/packp/capability"
	"github.com/go-git/go-git/v5/plumbing/transport"
	"github.com/go-git/go-git/v5/plumbing/transport/client"

	"github.com/aergo-git/aergo-git/internal/base/fault"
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

	Commits int
	// Anew is true if a ref of the ledger points to other commits in the git repository: commits from before an erasure, or
	// foreign commits. Then the Mirror contains all objects.
	Anew bool
}

// mirror computes the Mirror for a git repository. has holds that repository's refs by name; refs that do not belong to a ledger
// are ignored.
func (g *Projection) mirror(ctx context.Context, r *repo.Repository, key crypto.Signer, has map[string]ID, thin bool) (m Mirror, err error) {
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
	var heads []sync.Head // without drafts: a git host shows them to everybody
	for _, h := range what.Heads {
		if _, registered, err := state.Branch(objectstore.Sum(objectstore.KindBranch, h.Descriptor)); err != nil {
			return m, err
		} else if registered {
			heads = append(heads, h)
		}
	}
	if m.refs, err = g.refs(ctx, r, heads, key); err != nil {
		return m, err
	}
	q := request{v2: true, thin: thin}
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
		if made, err := g.objects.get('o', was[:]); err != nil {
			return m, err
		} else if made == nil && !strings.HasPrefix(f.name, headTags) { // head tags keep the signature of the first pusher
			m.Anew = true
		}
		q.have = append(q.have, was)
	}
	if m.Anew {
		q.want, q.have = nil, nil
		for _, f := range m.refs {
			q.want = append(q.want, f.id)
		}
	}
	p, err := g.plan(ctx, q, m.refs)
	if err != nil {
		return m, err
	}
	m.Commits = len(p.commits)
	m.list, err = g.objectsOf(ctx, p)
	return m, err
}

// Export computes the Mirror for a bare repository. packed is its file packed-refs, or nil for a new repository.
func (g *Projection) Export(ctx context.Context, r *repo.Repository, key crypto.Signer, packed []byte) (Mirror, error) {
	has := map[string]ID{}
	for line := range strings.Lines(string(packed)) {
		id, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if known, err := parseID(id); err == nil {
			has[name] = known
		}
	}
	m, err := g.mirror(ctx, r, key, has, false)
	if err == nil {
		m.sum, err = g.writePack(ctx, io.Discard, m.list, false, nil)
	}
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

// Write writes the pack with its index. It writes nothing if nothing is missing.
func (m Mirror) Write(ctx context.Context, pack, index io.Writer) error {
	var entries idxfile.Writer
	if err := entries.OnHeader(uint32(len(m.list))); err != nil {
		return err
	}
	w := bufio.NewWriterSize(pack, 1<<20)
	sum, err := m.gate.writePack(ctx, w, m.list, false, func(id ID, at uint64, sum uint32) { entries.Add(plumbing.Hash(id), at, sum) })
	if err == nil {
		err = errors.Join(w.Flush(), entries.OnFooter(plumbing.Hash(sum)))
	}
	if err != nil {
		return err
	}
	all, err := entries.Index()
	if err != nil {
		return err
	}
	_, err = idxfile.NewEncoder(index).Encode(all)
	return err
}

// IsEmpty tells whether nothing is missing.
func (m Mirror) IsEmpty() bool { return len(m.list) == 0 }

// Push sends the missing objects and refs to a git host: https://…, ssh://…, git@HOST:PATH or a folder. It fails if a branch or
// tag there is not from the ledger, unless force is true: then the host loses all that the ledger does not have.
func (g *Projection) Push(ctx context.Context, r *repo.Repository, key crypto.Signer, to string, force bool) (m Mirror, err error) {
	failed := func(err error) error {
		if u := (*url.Error)(nil); errors.As(err, &u) { // its text has the address, with a token in it
			err = u.Err
		}
		return fault.New(fault.Unreachable, "Check the address and your rights with git ls-remote.", "the git host did not accept the commits: %w", err)
	}
	at, err := transport.NewEndpoint(to)
	if err != nil {
		return m, failed(err)
	}
	c, err := client.NewClient(at)
	if err != nil {
		return m, failed(err)
	}
	s, err := c.NewReceivePackSession(at, nil)
	if err != nil {
		return m, failed(err)
	}
	defer s.Close()
	there, err := s.AdvertisedReferencesContext(ctx)
	if err != nil && !errors.Is(err, transport.ErrEmptyRemoteRepository) {
		return m, failed(err)
	}
	has := map[string]ID{}
	if there == nil {
		there = packp.NewAdvRefs()
	}
	for name, id := range there.References {
		has[name] = ID(id)
	}
	if m, err = g.mirror(ctx, r, key, has, true); err != nil {
		return m, err
	}
	if m.Anew && !force {
		return m, fault.New(fault.StateConflict, "If another replica of the ledger has sent them: aergo fetch. If something was erased since: aergo git push --force. Otherwise name an empty repository.",
			"the git host has branches or tags that this replica of the ledger does not have, and they would be lost")
	}
	q := packp.NewReferenceUpdateRequestFromCapabilities(there.Capabilities)
	update := func(name string, id ID) {
		if was := has[name]; was != id {
			q.Commands = append(q.Commands, &packp.Command{Name: plumbing.ReferenceName(name), Old: plumbing.Hash(was), New: plumbing.Hash(id)})
		}
		delete(has, name)
	}
	for _, f := range m.refs {
		if f.to == "" {
			update(f.name, f.id)
		}
	}
	if force {
		for name := range maps.Clone(has) {
			if strings.HasPrefix(name, "refs/heads/") || strings.HasPrefix(name, "refs/tags/") {
				update(name, ID{})
			}
		}
	}
	if len(q.Commands) == 0 {
		return m, nil
	}
	if there.Capabilities.Supports(capability.Atomic) {
		if err := q.Capabilities.Set(capability.Atomic); err != nil {
			return m, failed(err)
		}
	}
	from, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		buffered := bufio.NewWriterSize(w, 64<<10)
		_, err := g.writePack(ctx, buffered, m.list, true, nil)
		_ = w.CloseWithError(errors.Join(err, buffered.Flush())) // it returns nil
	}()
	defer func() {
		_ = from.Close()
		<-done
	}()
	q.Packfile = from
	report, err := s.ReceivePack(ctx, q)
	if err == nil && report != nil {
		err = report.Error()
	}
	if err != nil {
		return m, failed(err)
	}
	return m, nil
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
