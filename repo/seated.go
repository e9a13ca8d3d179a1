package repo

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
	syncing "github.com/aergo-git/aergo-git/sync"
)

// seated is the repository as the seat of one branch sees it. It implements [seat.Repository], which describes the exported methods.
type seated struct {
	r   *Repository
	key crypto.Signer
	rec branch.Record
}

func (s seated) Changed() <-chan struct{} { return s.r.changed.Next() }
func (s seated) Update(change func(objectstore.Batch) error) error {
	return s.r.pipeline.Update(change)
}
func (s seated) Place() (string, error) { return s.r.votesHere() }

func (s seated) Approve(a dd.SignedApproval, id objectstore.Hash) error {
	_, err := s.r.keepApproval(a, id)
	return err
}

func (r *Repository) votesDir() string { return filepath.Join(r.dir, metaDir, "votes") }

// votesHere identifies the repository's folder with commit.FolderIdentity.
func (r *Repository) votesHere() (string, error) {
	if r.dir == "" {
		return "", nil
	}
	if err := r.beforeSigning(); err != nil {
		return "", err
	}
	dir := r.votesDir()
	here, err := commit.FolderIdentity(dir)
	if !errors.Is(err, os.ErrNotExist) {
		return here, err
	}
	if err := commit.MarkFolder(dir); err != nil {
		return "", fmt.Errorf("marking the folder of a producer: %w", err)
	}
	return commit.FolderIdentity(dir)
}

// maker returns the signer of a block in a turn.
func (s seated) maker(turn validator.BlockContext) (signer, error) {
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return signer{}, err
	}
	by, err := partyOf(state, s.key)
	return signer{r: s.r, party: by, sealer: by, record: s.rec, turn: &turn}, err
}

func (s seated) Merge(ctx context.Context, turn validator.BlockContext, st request.Status) (objectstore.Hash, error) {
	by, err := s.maker(turn)
	if err != nil {
		return objectstore.Hash{}, fault.Mark(err, fault.NotProducer, "") // this producer's trouble is no verdict on the merge
	}
	return s.r.mergeAsked(ctx, by, st)
}

func (s seated) Run(ctx context.Context, turn *validator.BlockContext, calls []sqlcontract.Transaction) (ran validator.RunResult, err error) {
	var by signer
	if turn == nil {
		by, err = s.r.previewer(string(s.rec.Name))
	} else {
		by, err = s.maker(*turn)
	}
	if err != nil {
		return ran, err
	}
	verified, invalid := s.r.ledger.Verifier().VerifyAll(calls)
	refused := make([]error, len(calls))
	d, err := s.r.begin(by, s.r.ledger.Now(), commit.Ordinary)
	if err != nil {
		return ran, err
	}
	defer d.Abort()
	until := time.Now().Add(validator.RoundTime / 4)
	_, err = d.RunAll(0, len(calls), func(i int) error {
		if invalid[i] != nil || time.Now().After(until) {
			return nil
		}
		_, err := d.runSigned(verified[i])
		if sqlcontract.NotAdmitted(err) {
			refused[i], err = err, nil
		}
		return err
	})
	if err != nil {
		return ran, err
	}
	ran = validator.RunResult{OnHead: d.Parent().ID == d.Head(), Invalid: invalid, Refused: refused}
	if turn == nil || d.Session().Len() == 0 {
		return ran, nil
	}
	block, err := d.finish(ctx, nil)
	ran.Block = block.ID
	return ran, err
}

// short is a buffer that is limited to the size of a message.
type short struct{ bytes.Buffer }

func (b *short) Write(data []byte) (int, error) {
	if b.Len()+len(data) > validator.MaxBlocks {
		return 0, validator.ErrTooLarge
	}
	return b.Buffer.Write(data)
}

func (s seated) Encode(ctx context.Context, id objectstore.Hash, has ...objectstore.Hash) ([]byte, error) {
	l := s.r.ledger
	what := syncing.Readable{Store: l.Store(), History: l.History()}
	for _, p := range l.Parts() {
		what.Directories = append(what.Directories, p.Directory)
	}
	_, descriptor, err := l.Store().Get(s.rec.ID)
	if err != nil {
		return nil, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	what.Heads = []syncing.Head{{Name: string(s.rec.Name), Descriptor: descriptor, Block: id}}
	known := syncing.Request{Directory: []objectstore.Hash{state.Block().ID}, Blocks: slices.DeleteFunc(slices.Clone(has), objectstore.Hash.IsZero)}
	if len(known.Blocks) > 0 { // the receiver has the directory up to that block, but perhaps no newer part
		if b, err := l.History().Read(known.Blocks[0]); err == nil {
			known.Directory = []objectstore.Hash{b.Directory}
		} else if !errors.Is(err, objectstore.ErrNotFound) {
			return nil, err
		}
	}
	var body short
	err = syncing.Send(ctx, &body, what, known)
	return body.Bytes(), err
}

func (s seated) Take(ctx context.Context, last objectstore.Hash, body []byte, as validator.Purpose) error {
	for {
		blocks, err := s.takeOnce(ctx, last, body, as == validator.Proposal)
		if err == nil && as != validator.Missed {
			if blocks, err = s.execute(ctx, blocks); as == validator.Proposal && len(blocks) > 0 { // its leader may have put false rows beside an erased call
				err = errors.New("it cannot be executed in full, because something that it needs was erased or is not in this copy")
			}
		}
		var other *objectstore.ConflictError // a fetch stored blocks at the same time
		if !errors.As(err, &other) || ctx.Err() != nil {
			return err
		}
	}
}

func (s seated) takeOnce(ctx context.Context, last objectstore.Hash, body []byte, single bool) ([]objectstore.Hash, error) {
	r := s.r
	if here, err := r.ledger.History().Whole(last); err != nil {
		return nil, err
	} else if here {
		return []objectstore.Hash{last}, nil
	}
	if err := r.ledger.States().Save(); err != nil { // or the states before the blocks would have to be computed again
		return nil, err
	}
	from := syncing.NewReader(bytes.NewReader(body))
	list, next, err := chains(from)
	if _, ok := next.(syncing.Head); err == nil && (!ok || len(list) == 0 || list[0].ledger != r.ledger.ID()) {
		err = errors.New("it has no branch of this ledger")
	}
	if err == nil {
		err = s.takeDirectory(list[0])
	}
	if err != nil {
		return nil, err
	}
	in, err := r.arriving(ctx, 0, (*ledger.Ledger).Load)
	if err != nil {
		return nil, err
	}
	defer in.close()
	in.toward = s.rec.ID
	var blocks []objectstore.Hash
	for n := 0; err == nil; n++ {
		if next, err = from.Next(); err == io.EOF && n > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		b, ok := next.(syncing.Block)
		if !ok {
			return nil, errors.New("it has a second branch")
		}
		if single && b.Part.InHistory() && b.Is.ID != last {
			return nil, fmt.Errorf("it has a second block, %s", b.Is.ID.Short())
		}
		if len(b.Is.Parents) == 2 && b.Part.InHistory() {
			if err := s.hasSource(in, b); err != nil {
				return nil, err
			}
			if b.Is.Branch == s.rec.ID {
				if err := validator.CheckSteps(in.ledger.History(), b.Is.Parents[1], b.Is.Parents[0]); err != nil {
					return nil, err
				}
			}
		}
		if err = in.block(b, from); b.Part.InHistory() {
			blocks = append(blocks, b.Is.ID)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	if here, err := in.whole(last); err != nil || !here {
		return nil, errors.Join(err, fmt.Errorf("it lacks block %s", last.Short()))
	}
	if err := in.ledger.States().Save(); err != nil {
		return nil, err
	}
	defer r.pipeline.Exclusive()()
	return blocks, in.db.Save()
}

// hasSource returns seat.Lacking if the source of a merge block that arrives is not here.
func (s seated) hasSource(in *arriving, b syncing.Block) error {
	source := b.Is.Parents[1]
	here, err := in.whole(source)
	if err == nil && here {
		var rec branch.MergeRecord
		if rec, err = branch.DecodeMergeRecord(b.Record); err == nil && !rec.Asked.IsZero() {
			source = rec.Asked // the leader sends no headers up to this block, so it must be here
			here, err = in.db.Has(source)
		}
	}
	if err == nil && !here {
		err = &validator.MissingSourceError{Source: source}
	}
	return err
}

// takeDirectory takes the directory blocks that came with a block, if they are new.
func (s seated) takeDirectory(c chain) error {
	if len(c.blocks) == 0 {
		return nil
	}
	last := objectstore.Sum(objectstore.KindDirectoryBlock, c.blocks[len(c.blocks)-1].Data)
	if here, err := s.r.ledger.Store().Has(last); here || err != nil {
		return err
	}
	defer s.r.changed.Send()
	defer s.r.pipeline.Exclusive()()
	_, err := s.r.takeChains(&Taken{}, c.blocks, c.other, s.r.ledger.Now().UnixMilli())
	return err
}

// execute runs the transactions of the blocks that never ran here. Blocks of other branches use a
// separate working tree, so that they do not delay the blocks of this branch.
// It returns the blocks that it could not execute in full.
func (s seated) execute(ctx context.Context, blocks []objectstore.Hash) ([]objectstore.Hash, error) {
	var own, others []objectstore.Hash
	for _, id := range blocks {
		if b, err := s.r.ledger.History().Read(id); err != nil {
			return nil, err
		} else if b.Branch == s.rec.ID {
			own = append(own, id)
		} else {
			others = append(others, id)
		}
	}
	others, err := s.executeIn(ctx, commit.SourceLane, others)
	if err != nil {
		return nil, err
	}
	own, err = s.executeIn(ctx, s.rec.ID, own)
	return append(others, own...), err
}

// executeIn executes blocks in the working tree of the branch on.
func (s seated) executeIn(ctx context.Context, on branch.ID, blocks []objectstore.Hash) (skipped []objectstore.Hash, err error) {
	r := s.r
	executed := func(id objectstore.Hash) bool {
		_, err := r.ledger.Store().Index(unexecutedIndex(id))
		return errors.Is(err, objectstore.ErrNotFound)
	}
	if blocks = slices.DeleteFunc(blocks, executed); len(blocks) == 0 {
		return nil, nil
	}
	err = r.pipeline.WithTree(on, s.rec.ID, r.slow, func(tree *sqlcontract.Tree) (err error) {
		if blocks = slices.DeleteFunc(blocks, executed); len(blocks) == 0 { // another goroutine was faster
			return nil
		}
		if skipped, err = audit.Execute(ctx, r.ledger, tree, blocks); err != nil {
			return err
		}
		return r.executed(blocks, skipped)
	})
	if err != nil {
		return nil, err
	}
	return skipped, nil
}

func (s seated) Prepare(ctx context.Context, source, target objectstore.Hash, byCell bool) error {
	blocks, relied, err := s.r.unexecuted(source, target, byCell)
	if err != nil {
		return err
	}
	skipped, err := s.execute(ctx, blocks)
	return cmp.Or(err, mayRely(skipped, relied))
}

func (s seated) CheckMerge(ctx context.Context, b branch.Block) error {
	if b.MergeRecord.IsZero() {
		return nil
	}
	// The leader may have named an older directory block, from before the present protection.
	rec, err := branch.ReadMergeRecord(s.r.ledger.Store(), b.MergeRecord)
	if err != nil {
		return err
	}
	state, err := s.r.ledger.DD().Head()
	if err == nil {
		err = audit.Guard(state, b.Header, rec)
	}
	if err != nil || len(b.Parents) < 2 {
		return err
	}
	if rec.Kind == branch.Consistent {
		if err := s.r.overwritesNothing(state, b, rec); err != nil {
			return err
		}
	}
	source, target := b.Parents[1], b.Parents[0]
	if err := s.r.ledger.MayMerge(source); err != nil {
		return err
	}
	if err := validatorset.CheckMerge(s.r.ledger, source, target); err != nil {
		return fault.Mark(err, fault.Unreachable, "") // perhaps its certificate has not come yet
	}
	if err := audit.Unrevoked(s.r.ledger, source, target); err != nil {
		return err
	}
	return s.Prepare(ctx, source, target, rec.Kind == branch.Consistent)
}

func (s seated) Advance(id objectstore.Hash, certificate []byte, then func(before objectstore.Hash) error) error {
	r := s.r
	defer r.changed.Send()
	defer r.pipeline.Exclusive()()
	head, err := branch.Head(r.ledger.Store(), s.rec.ID)
	if err != nil {
		return err
	}
	if below, err := r.ledger.History().OnLine(id, head); err != nil || below {
		return err // it was final already
	}
	if above, err := r.ledger.History().OnLine(head, id); err != nil || !above {
		return errors.Join(err, fmt.Errorf("final block %s is not above the head of %s, %s", id.Short(), s.rec.Name, head.Short()))
	}
	b := r.ledger.Store().NewBatch()
	defer b.Close()
	if err := validatorset.SetCertificate(r.ledger, b, s.rec.ID, certificate); err != nil {
		return err
	}
	if err := branch.Advance(b, s.rec.ID, head, id); err != nil {
		return err
	}
	if err := b.Commit(); err != nil {
		return err
	}
	return then(head)
}
