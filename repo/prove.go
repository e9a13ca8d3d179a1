package repo

import (
	"context"
	"crypto"
	"errors"
	"reflect"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/goarg"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
)

// FullProofs returns a view of the same open repository whose proofs have version 1, with the whole directory. Without it, a ledger of
// engine 2 makes short proofs.
func (r *Repository) FullProofs() *Repository {
	v := r.view()
	v.fullProofs = true
	return v
}

// LinkProofs returns a view of the same open repository whose proofs of rows always have what [proof.Split] needs, at any size. They
// reveal the contract's source and owner.
func (r *Repository) LinkProofs() *Repository {
	v := r.view()
	v.linkProofs = true
	return v
}

// ProveRow proves that a table has a row at a revision, or that it does not. With the producer's key, it publishes the head of the
// revision's branch with a signed head statement. With a nil key, it uses the head that was published last. If that lacks the block, a
// short proof uses the signature of the newest block, except in a view from [Repository.As]. On a branch with a validator set it needs no
// key, because the proof has the signatures of a quorum.
//
// In the view of an account that read rules restrict, the proof has only the visible columns. A hidden or missing row gives AG0574.
func (r *Repository) ProveRow(ctx context.Context, key crypto.Signer, rev, contract, table string, pk []any) ([]byte, error) {
	if err := r.admit(ctx); err != nil {
		return nil, err
	}

	cells := make([]any, len(pk))
	for i, given := range pk {
		cell, err := goarg.Copy(given)
		if err != nil {
			return nil, fault.New(fault.ArgumentMismatch, "", "value %d of the key cannot be used: %w", i+1, err)
		}
		if n := reflect.ValueOf(cell); n.CanInt() && n.Type() != reflect.TypeFor[time.Duration]() {
			cell = n.Int()
		}
		cells[i] = cell
	}

	at, err := r.resolveForProof(key, rev)
	if err != nil {
		return nil, err
	}
	word, err := r.publishFor(key, at, rev, ledger.OnLine)
	if err != nil {
		return nil, err
	}
	return proof.RowProof(r.ledger, word, at, contract, table, cells)
}

// ProveTransaction proves that a transaction is in the history of the current branch, and proves
// its receipt. For the key, see ProveRow.
func (r *Repository) ProveTransaction(ctx context.Context, key crypto.Signer, id string) ([]byte, error) {
	if err := r.admit(ctx); err != nil {
		return nil, err
	}

	if err := r.mayProve(key, objectstore.Hash{}); err != nil {
		return nil, err
	}
	info, err := r.ledger.Transaction(id)
	if err != nil {
		return nil, err
	}
	if !info.Origin.IsZero() {
		return nil, originNotProvableError("transaction "+info.ID.Short(), info.Origin)
	}
	if err := r.mayProve(key, info.Block); err != nil {
		return nil, err
	}
	word, err := r.publishFor(key, info.Block, "", ledger.OnLine)
	if word.Short && (fault.Is(err, fault.NoSuchObject) || fault.Is(err, fault.BranchDeleted)) { // only a merge has kept the block
		word, err = r.publishFor(key, info.Block, "", ledger.Before)
	}
	if err != nil {
		return nil, err
	}
	return proof.TransactionProof(r.ledger, word, info.Block, info.Position)
}

// ProveConsistency proves that the head of a branch ("" for the current one) has the revision earlier in its first-parent history.
// It needs engine 2. For the key, see ProveRow.
func (r *Repository) ProveConsistency(ctx context.Context, key crypto.Signer, name, earlier string) ([]byte, error) {
	if err := r.admit(ctx); err != nil {
		return nil, err
	}

	old, err := r.resolveForProof(key, earlier)
	if err != nil {
		return nil, err
	}
	b, err := r.ledger.Branch(name)
	if err == nil {
		err = r.mayProve(key, b.Head)
	}
	if err != nil {
		return nil, err
	}
	if extends, err := ledger.OnLine(r.ledger.History(), old, b.Head); err != nil {
		return nil, err
	} else if !extends {
		return nil, fault.New(fault.NotForThisBranch, "If the block was once the head of this branch, its history was rewritten. To see the block: aergo show "+old.Short(),
			"branch %s does not extend block %s: that block is not in its first-parent history", b.Name, old.Short())
	}
	word, err := r.publishFor(key, b.Head, b.Name, ledger.OnLine)
	if key == nil && fault.Is(err, fault.NotProducer) { // the last published head has to do
		word, err = r.publishFor(nil, old, b.Name, ledger.OnLine)
	}
	if err != nil {
		return nil, err
	}
	return proof.ConsistencyProof(r.ledger, word, old)
}

// inHistory is ledger.OnLine or ledger.Before.
type inHistory = func(h *branch.History, block, head objectstore.Hash) (bool, error)

// resolveForProof resolves a revision for a proof.
func (r *Repository) resolveForProof(key crypto.Signer, rev string) (objectstore.Hash, error) {
	if err := r.mayProve(key, objectstore.Hash{}); err != nil {
		return objectstore.Hash{}, err
	}
	at, err := r.ledger.Resolve(rev)
	if err == nil {
		err = r.mayProve(key, at)
	}
	return at, err
}

// publishFor publishes the head of a branch under which a block can be proven. key must belong to
// the producer of the branch. If rev names a registered branch, that is the branch, although others may have the block, too.
func (r *Repository) publishFor(key crypto.Signer, at objectstore.Hash, rev string, under inHistory) (proof.HeadWord, error) {
	var word proof.HeadWord
	if b, err := r.ledger.History().Read(at); err != nil {
		return word, err
	} else if b.Ledger != r.ledger.ID() && at != r.ledger.Parts()[1].Newest {
		return word, originNotProvableError("block "+at.Short(), b.Ledger)
	}
	defer r.pipeline.Exclusive()()
	state, err := r.ledger.DD().Head()
	if err != nil {
		return word, err
	}
	engine, err := state.Engine()
	if err != nil {
		return word, err
	}
	word.Short, word.Link = engine > 1 && !r.fullProofs, r.linkProofs
	rec, head, err := publisher(r.ledger, at, rev, under)
	if err != nil {
		return word, err
	}
	if rec.Scratch { // a server signs its blocks, but whoever tests there chooses contracts and rows
		return word, fault.New(fault.ScratchOnly, "A scratch branch is a branch for experiments. Make the proof on another branch.", "%s is a scratch branch, so its rows cannot be proven", rec.Name)
	}
	if r.reader != nil { // a reader publishes no more than by a fetch: a published block of a draft cannot be undone
		if gets, err := replicate.PublishesFor(state, *r.reader, rec); err != nil {
			return word, err
		} else if !gets {
			key = nil
		}
	}
	word.Branch = rec
	b, err := r.ledger.History().Read(head)
	if err != nil {
		return word, err
	} else if b.Together(rec.ID) {
		if word.Short && !word.Link && b.Engine > 1 { // the distance costs little, and the newest head has all stamps
			at = head
		}
		word.Certificate, err = validatorset.CoveringCertificate(r.ledger, rec.ID, at)
		return word, err
	} else if bft, err := validatorset.Active(r.ledger, rec.ID); err != nil {
		return word, err
	} else if bft && key != nil {
		return word, fault.New(fault.NotProducer, "Make the proof after the validators have made their first block.", "a validator set makes the next block of %s, and has signed none yet, so there is no signed block to prove", rec.Name)
	}
	if key == nil {
		word.Statement, word.Seal, err = published(r.ledger, rec, at, under)
		if fault.Is(err, fault.NotProducer) && word.Short && !word.Link && r.reader == nil && b.Engine > 1 && b.Branch == rec.ID {
			return proof.HeadWord{Branch: rec, Short: true, Unpublished: head}, nil
		}
	} else {
		word.Statement, word.Seal, err = r.publishHead(key, rec, replicate.ForReaders)
	}
	if fault.Is(err, fault.RestoredFolder) && at != head { // a clone of an archive must not sign, and the past needs no new statement
		if st, seal, unpublished := published(r.ledger, rec, at, under); unpublished == nil {
			word.Statement, word.Seal, err = st, seal, nil
		}
	}
	return word, err
}

// publisher returns the branch under whose head a block is proven, and that head.
func publisher(l *ledger.Ledger, at objectstore.Hash, rev string, under inHistory) (branch.Record, objectstore.Hash, error) {
	if named, err := l.Branch(rev); err == nil && named.Registered {
		if has, err := under(l.History(), at, named.Head); has && err == nil {
			rec, err := l.Record(rev)
			return rec, named.Head, err
		}
	}
	return l.PublishedBy(at, under)
}

// published gives the newest published head of a branch, if it has a block.
func published(l *ledger.Ledger, rec branch.Record, at objectstore.Hash, under inHistory) (dd.Statement, []byte, error) {
	st, seal, err := l.DD().LatestStatement(rec.ID)
	has := false
	if err == nil {
		has, err = under(l.History(), at, st.Block)
	}
	if has {
		has, err = survivesEpoch(l, st, at)
	}
	if errors.Is(err, objectstore.ErrNotFound) || err == nil && !has {
		err = fault.New(fault.NotProducer, "Try again after the producer has pushed the branch, or has served it to somebody.", "the producer of branch %s has not published block %s yet, and a proof needs a published block", rec.Name, at.Short())
	}
	return st, seal, err
}

// survivesEpoch reports whether a block below a statement still counts: a later producer may have gone on from an earlier block.
func survivesEpoch(l *ledger.Ledger, st dd.Statement, at objectstore.Hash) (bool, error) {
	known, _, err := l.DD().Branch(st.Branch)
	if err != nil || known.Epoch <= st.Epoch {
		return err == nil, err
	}
	b, err := l.History().Read(at)
	return uint64(b.Number) <= known.Anchor.Number, err
}

// PublishHead signs the head of a branch that the node's key produces, so that clones can fetch it while that key is away. A published
// block cannot be undone.
func (s Node) PublishHead(name string) error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	rec, err := s.ledger.Record(name)
	if err != nil {
		return err
	}
	if s.key == nil || rec.Scratch {
		return fault.New(fault.NotProducer, "Use the key of its producer, and a branch that is not a scratch branch.", "branch %s cannot be published", rec.Name)
	}
	now := s.ledger.Now()
	return commit.SignUnlocked(s.key, func(key crypto.Signer) error {
		defer s.pipeline.Exclusive()()
		_, _, err := s.publishHeadAt(key, rec, replicate.ForReaders, now)
		return err
	})
}

// publishHead publishes the head of a branch with the key of its producer. The caller holds Exclusive.
func (r *Repository) publishHead(key crypto.Signer, rec branch.Record, audience replicate.Audience) (dd.Statement, []byte, error) {
	return r.publishHeadAt(key, rec, audience, r.ledger.Now())
}

func (r *Repository) publishHeadAt(key crypto.Signer, rec branch.Record, audience replicate.Audience, now time.Time) (dd.Statement, []byte, error) {
	fail := func(err error) (dd.Statement, []byte, error) { return dd.Statement{}, nil, err }
	state, err := r.ledger.DD().Head()
	if err != nil {
		return fail(err)
	}
	by, err := identityOf(state, key)
	if err == nil {
		by, err = r.producerOf(state, rec, by)
	}
	if err == nil {
		err = r.mayProduce(state, by.account, rec)
	}
	if err != nil {
		return fail(err)
	}
	head, err := r.ledger.Speaker(state, rec)
	if err != nil {
		return fail(err)
	}
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	st, seal, err := r.publish(batch, by, rec, head, now)
	if err != nil {
		return fail(err)
	}
	if err := r.replica().RecordAudience(batch, st, audience); err != nil {
		return fail(err)
	}
	return st, seal, batch.Commit()
}

// publish signs a head statement: the branch has this head, and its first-parent history begins at rec.From.
func (r *Repository) publish(batch objectstore.Batch, by identity, rec branch.Record, head branch.Block, now time.Time) (dd.Statement, []byte, error) {
	h := dd.Head{Branch: rec.ID, Block: head.ID, Number: uint64(head.Number)}
	if rec.Name != branch.Main {
		h.Begin = rec.From
	}
	return r.ledger.DD().MakeStatement(batch, h, now.UnixMilli(), statementLife.Milliseconds(), ledger.Question(dd.RightProduce, by.account, rec), nil, by.key)
}

// mayProve calls CheckRead for the account of a key.
func (r *Repository) mayProve(key crypto.Signer, block objectstore.Hash) error {
	if key == nil { // the view's ledger has checked the right to read, see As
		return nil
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return err
	}
	return r.ledger.CheckRead(account, block)
}

// originNotProvableError refuses to prove blocks that only the producer of another ledger can publish.
func originNotProvableError(what string, ledger objectstore.Hash) error {
	return fault.New(fault.OriginNotProvable, "This ledger was forked from another one, its origin. Make the proof in the origin: aergo -C ORIGIN proof … You can prove the present rows of this ledger here.",
		"%s belongs to the origin: only the producers of ledger %s can prove it", what, ledger.Short())
}
