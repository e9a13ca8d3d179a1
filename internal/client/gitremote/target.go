package gitremote

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// A Target is a Remote to which a replica pushes. It implements repo.Target.
type Target struct {
	*Remote
	local *repo.Repository

	// Recipients encrypt a new or rewritten ledger, and are added to one that is encrypted. With them, a push accepts a changed key.
	Recipients []string
	// IsCopy says that the local replica goes on making blocks without a look at the repository, as a server does.
	IsCopy bool
	// Disclose allows to send a ledger with read rules unencrypted.
	Disclose bool
	// OnErasure, unless it is nil, is called when a change has rewritten the repository because it carries an erasure. It gets the result
	// of Rewrite, and whether this replica has also sent readable commits there, which are not rewritten.
	OnErasure func(removed int, isMirror bool)

	returned map[objectstore.Hash]bool // the requests whose refusals were stored
}

// Target returns the remote as the target of a replica. It needs a key.
func (r *Remote) Target(local *repo.Repository) *Target {
	return &Target{Remote: r, local: local, returned: map[objectstore.Hash]bool{}}
}

// readable returns what the user's key may read, with the heads that are published already.
func (t *Target) readable() (sync.Readable, error) {
	public, err := keys.PublicKey(t.key)
	if err != nil {
		return sync.Readable{}, err
	}
	what, err := t.local.Node(nil).Readable(public)
	what.Producers = nil
	return what, err
}

// Begun is the result of Begin.
type Begun struct {
	Sent       []sync.Head // the branches of a ledger that was new there
	WasRemoved bool        // the repository had the ledger before
	Lost       Loss        // which End restores
	Directory  bool        // the repository had the ledger, and has got newer blocks of its directory
	IsFirst    bool        // this replica has not pushed there before
	Recipients int         // zero if the ledger is not encrypted
	Added      int         // of the recipients
}

// Begin prepares a push. If the repository has no ledger, it sends the named branches, or else the registered ones.
func (t *Target) Begin(ctx context.Context, named []string) (did Begun, err error) {
	if err := t.checkMember(); err != nil {
		return did, err
	}
	before, err := t.readSeen(t.local.Ledger())
	if err != nil {
		return did, err
	}
	did.IsFirst = !before.HasPushed

	var had int
	err = t.update(ctx, func(w *writer) (err error) {
		did.Sent, had = nil, len(w.base.files.Recipients())
		if w.change.IsFresh() {
			did.WasRemoved = !before.Directory.IsZero()
			did.Sent, err = w.putFirst(named)
		} else {
			did.Directory = w.hasSameDirectory && !slices.Contains(w.base.chain, w.state.Block().ID)
			did.Lost, err = t.lossIn(w.ledger, w.base)
		}
		if err != nil {
			return err
		}
		return w.markOrigin()
	})
	if err != nil {
		return did, err
	}
	did.Recipients = len(t.last.files.Recipients())
	did.Added = did.Recipients - had
	return did, t.editSeen(t.local.Ledger(), func(s *seen) { s.HasPushed = true })
}

// checkMember refuses a key without a role, as a server does. Nobody would accept its blocks or run its requests.
func (t *Target) checkMember() error {
	public, err := keys.PublicKey(t.key)
	if err != nil {
		return err
	}
	_, err = t.local.Node(nil).Take(public)
	return err
}

// End completes a push. It restores the branches that the repository has lost, and returns how many refusals of waiting requests the
// push has stored.
func (t *Target) End(ctx context.Context) (refusals int, err error) {
	err = t.update(ctx, func(w *writer) error {
		lost, err := t.lossIn(w.ledger, w.base)
		if err != nil {
			return err
		}
		return w.restore(lost)
	})
	return len(t.returned), err
}

// Give implements repo.Target. It leaves out namings, because only peers follow them.
func (t *Target) Give(ctx context.Context, what sync.Readable, _ sync.Request) (verdicts []sync.Verdict, err error) {
	err = t.update(ctx, func(w *writer) (err error) {
		verdicts, err = w.putHeads(what.Heads)
		return err
	})
	return verdicts, err
}

// Push implements repo.Target. No request runs there, so each one waits, or has a refusal of its producer.
func (t *Target) Push(ctx context.Context, requests [][]byte, fn func(sync.Verdict) error) error {
	verdicts := make([]sync.Verdict, len(requests))
	err := t.update(ctx, func(w *writer) (err error) {
		for i, data := range requests {
			if verdicts[i], err = w.putRequest(data); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := t.noteLeft(requests); err != nil {
		return err
	}
	for _, v := range verdicts {
		if err := fn(v); err != nil {
			return err
		}
	}
	return nil
}

// FilesLacking returns the listed parts that the repository does not have.
func (t *Target) FilesLacking(ctx context.Context, list []sync.Parts) (lacks []sync.Parts, err error) {
	c, err := t.contents(ctx)
	if err != nil {
		return nil, err
	}
	for _, parts := range list {
		missing := sync.Parts{File: parts.File}
		for _, id := range parts.Chunks {
			has, err := c.files.Has(nameOf(partsFolder, id))
			if err != nil {
				return nil, err
			}
			if !has {
				missing.Chunks = append(missing.Chunks, id)
			}
		}
		if len(missing.Chunks) > 0 {
			lacks = append(lacks, missing)
		}
	}
	return lacks, nil
}

// GiveFiles stores the parts that the function each yields.
func (t *Target) GiveFiles(ctx context.Context, each func(send func(objectstore.Kind, []byte) error) error) error {
	return t.update(ctx, func(w *writer) error {
		return each(func(kind objectstore.Kind, data []byte) error { return putPart(w.change, kind, data) })
	})
}

// IsNew reports whether the repository has no ledger yet.
func (t *Target) IsNew(ctx context.Context) (bool, error) {
	c, err := t.contents(ctx)
	return err == nil && c.ledger.IsZero(), err
}

// PlanFirst returns the branches that a push with these names sends to a repository without a ledger.
func (t *Target) PlanFirst(named []string) (list []repo.SentBranch, err error) {
	l := t.local.Ledger()
	offer, err := t.readable()
	if err != nil {
		return nil, err
	}
	heads, err := firstHeads(l, offer.Heads, named)
	if err != nil {
		return nil, err
	}
	known := map[objectstore.Hash]bool{}
	for _, h := range heads {
		newest, err := branch.Head(l.Store(), idOf(h))
		if err != nil {
			return nil, err
		}
		blocks, err := l.History().Offer(newest, known)
		if err != nil {
			return nil, err
		}
		list = append(list, repo.SentBranch{Name: h.Name, Head: newest, Blocks: len(blocks)})
	}
	return list, nil
}

// Mirror stores the directory and some heads with their blocks, but no files. It leaves a branch that has newer blocks there.
func (t *Target) Mirror(ctx context.Context, heads []sync.Head) error {
	return t.update(ctx, func(w *writer) error { return w.putUnlessBehind(heads) })
}

// update makes one commit, which also has the newest directory.
func (t *Target) update(ctx context.Context, edit func(*writer) error) error {
	if err := t.carryErasure(ctx); err != nil {
		return err
	}
	return t.commit(ctx, false, edit)
}

// commit is update. With isRewrite, the commit replaces all earlier ones.
func (t *Target) commit(ctx context.Context, isRewrite bool, edit func(*writer) error) error {
	err := t.store.Update(ctx, func(change *gitstore.Change) error {
		if isRewrite {
			change.Clear()
		}
		w, err := t.newWriter(ctx, change)
		if err != nil {
			return err
		}
		if err := t.CheckHidesNothing(ctx); err != nil {
			return err
		}
		if err := w.putDirectory(); err != nil {
			return err
		}
		if err := edit(w); err != nil {
			return err
		}
		return w.tidy()
	})
	if err != nil {
		return err
	}

	c, err := t.contents(ctx)
	if err != nil {
		return err
	}
	if err := t.editSeen(t.local.Ledger(), func(s *seen) { s.KeyID = c.files.KeyID() }); err != nil {
		return err
	}
	_, err = t.remember(t.local.Ledger(), c)
	return err
}

// CheckHidesNothing fails if the repository would show what read rules hide, because it is not encrypted. Each commit checks that.
func (t *Target) CheckHidesNothing(ctx context.Context) error {
	c, err := t.contents(ctx)
	if err != nil || t.Recipients != nil || c.files.Recipients() != nil {
		return err
	}
	return CheckNoReadRules(t.local.Ledger(), t.Disclose)
}

// CheckNoReadRules fails if a ledger has read rules, which Git cannot enforce, unless the user discloses what they hide.
func CheckNoReadRules(l *ledger.Ledger, discloses bool) error {
	if discloses {
		return nil
	}
	hasRules, err := l.HasReadRules()
	if err != nil || !hasRules {
		return err
	}
	return fault.New(fault.WouldDisclose, "To send it encrypted: aergo push ADDRESS --encrypt, with --rewrite if the ledger is there already. To send it readable, add --disclose.",
		"nothing was sent, because every reader of the Git repository would see the data that read rules hide")
}

// encrypt applies the recipients to a change. Without any, it insists on the key that the repository had before: anybody can make
// another one for the same recipients, and read what is pushed with it.
func (t *Target) encrypt(change *gitstore.Change) error {
	recipients := change.Base.Recipients()
	if t.Recipients == nil {
		before, err := t.readSeen(t.local.Ledger())
		if err != nil || before.KeyID.IsZero() || before.KeyID == change.Base.KeyID() {
			return err
		}
		return changedKeyError(recipients)
	}

	if !change.IsFresh() && recipients == nil {
		return fault.New(fault.InvalidArgument, "To replace it by an encrypted one, add --rewrite. Its old commits stay readable until the Git host has deleted them.",
			"the ledger in the Git repository is not encrypted")
	}
	change.EncryptFor(t.Recipients)
	return nil
}

func changedKeyError(recipients []string) error {
	if recipients == nil {
		return fault.New(fault.CannotDecrypt, "To encrypt it again: aergo push --rewrite --encrypt, with --recipient KEY for each colleague",
			"nothing was sent, because the Git repository had an encrypted ledger, and has none now")
	}
	quoted := slicesx.Map(slices.Clone(recipients), func(line string) string { return strings.Map(onlyGraphic, line) })
	return fault.New(fault.CannotDecrypt, "If a colleague has rewritten it, and these keys are right: aergo push --encrypt",
		"nothing was sent, because the ledger in the Git repository was encrypted anew, for these keys:\n%s", strings.Join(quoted, "\n"))
}

func onlyGraphic(r rune) rune {
	if r < ' ' || r > '~' {
		return '?'
	}
	return r
}
