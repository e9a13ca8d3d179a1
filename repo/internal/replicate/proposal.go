package replicate

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// messageBuffer is a buffer that is limited to the size of a message.
type messageBuffer struct{ bytes.Buffer }

func (b *messageBuffer) Write(data []byte) (int, error) {
	if b.Len()+len(data) > validator.MaxBlocks {
		return 0, validator.ErrTooLarge
	}
	return b.Buffer.Write(data)
}

// EncodeBlocks returns the message in which a validator sends the block id of a branch, with the ancestors that the receiver lacks.
// has names blocks of the receiver.
func (r *Replica) EncodeBlocks(ctx context.Context, rec branch.Record, id objectstore.Hash, has ...objectstore.Hash) ([]byte, error) {
	l := r.ledger
	what := readable(l)
	_, descriptor, err := l.Store().Get(rec.ID)
	if err != nil {
		return nil, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	what.Heads = []sync.Head{{Name: string(rec.Name), Descriptor: descriptor, Block: id}}
	known := sync.Request{Directory: []objectstore.Hash{state.Block().ID}, Blocks: slices.DeleteFunc(slices.Clone(has), objectstore.Hash.IsZero)}
	if len(known.Blocks) > 0 { // the receiver has the directory up to that block, but perhaps no newer part
		if b, err := l.History().Read(known.Blocks[0]); err == nil {
			known.Directory = []objectstore.Hash{b.Directory}
		} else if !errors.Is(err, objectstore.ErrNotFound) {
			return nil, err
		}
	}
	var body messageBuffer
	err = sync.Send(ctx, &body, what, known)
	return body.Bytes(), err
}

// ReceiveBlocks verifies and stores the blocks in a message of EncodeBlocks, up to last, and returns their ids. It executes no
// transactions and moves no head. If single is set, the message is a proposal, which must have no other block.
func (r *Replica) ReceiveBlocks(ctx context.Context, rec branch.Record, last objectstore.Hash, body []byte, single bool) ([]objectstore.Hash, error) {
	if here, err := r.ledger.History().Whole(last); err != nil {
		return nil, err
	} else if here {
		return []objectstore.Hash{last}, nil
	}
	if err := r.ledger.States().Save(); err != nil { // or the states before the blocks would have to be computed again
		return nil, err
	}
	from, err := r.openMessage(body)
	if err != nil {
		return nil, err
	}
	in, err := r.newReceiver(ctx, 0, (*ledger.Ledger).Load)
	if err != nil {
		return nil, err
	}
	defer in.close()
	in.target = rec.ID
	var blocks []objectstore.Hash
	for n := 0; err == nil; n++ {
		var next any
		if next, err = from.Next(); err == io.EOF && n > 0 {
			break
		} else if err != nil {
			return nil, err
		}
		b, ok := next.(sync.Block)
		if !ok {
			return nil, errors.New("it has a second branch")
		}
		if single && b.Part.InHistory() && b.Is.ID != last {
			return nil, fmt.Errorf("it has a second block, %s", b.Is.ID.Short())
		}
		if len(b.Is.Parents) == 2 && b.Part.InHistory() {
			if err := in.hasSource(b); err != nil {
				return nil, err
			}
			if b.Is.Branch == rec.ID {
				if err := validator.CheckSteps(in.ledger.History(), b.Is.Parents[1], b.Is.Parents[0]); err != nil {
					return nil, err
				}
			}
		}
		if err = in.receiveBlock(b, from); b.Part.InHistory() {
			blocks = append(blocks, b.Is.ID)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	if here, err := in.hasHistory(last); err != nil || !here {
		return nil, errors.Join(err, fmt.Errorf("it lacks block %s", last.Short()))
	}
	if err := in.ledger.States().Save(); err != nil {
		return nil, err
	}
	defer r.pipeline.Exclusive()()
	return blocks, in.db.Save()
}

// openMessage takes the directory blocks in a message of EncodeBlocks, and returns a reader of its other blocks.
func (r *Replica) openMessage(body []byte) (*sync.Reader, error) {
	from := sync.NewReader(bytes.NewReader(body))
	list, next, err := readChains(from)
	if err != nil {
		return nil, err
	}
	if _, ok := next.(sync.Head); !ok || len(list) == 0 || list[0].ledger != r.ledger.ID() {
		return nil, errors.New("it has no branch of this ledger")
	}
	return from, r.receiveDirectory(list[0])
}

var errUnusual = errors.New("the message is not one new, ordinary block on a stored parent")

// ConfirmProposal verifies, executes and stores the usual proposal in one pass and with one sync; see audit.Proposal. An error is no
// verdict: the block was not stored, and has to go through ReceiveBlocks. slow is as for commit.Pipeline.WithTree.
func (r *Replica) ConfirmProposal(ctx context.Context, rec branch.Record, id objectstore.Hash, body []byte, lineage *branch.Lineage, slow func(string)) error {
	if here, err := r.ledger.History().Whole(id); err != nil || here {
		return cmp.Or(err, errUnusual)
	}
	from, err := r.openMessage(body)
	if err != nil {
		return err
	}
	next, err := from.Next()
	b, ok := next.(sync.Block)
	if err != nil || !ok || b.Part != sync.Whole || b.Is.ID != id || b.Is.Branch != rec.ID || !b.Is.MergeRecord.IsZero() {
		return cmp.Or(err, errUnusual)
	}
	db := r.ledger.Store().Over()
	in := &receiver{db: db, ledger: r.ledger.Over(db), store: r.ledger.Store(), local: r.ledger}
	if err := in.start(ctx, 0); err != nil {
		return errors.Join(err, db.Close())
	}
	defer in.close()
	if err := in.putBlock(b, from, nil); err != nil { // Confirm compares the unhashed parts
		return err
	}
	if _, err := from.Next(); err != io.EOF {
		return errUnusual
	}
	proposal, err := in.audit.Proposal(id, lineage)
	if err != nil {
		return err
	}
	return r.pipeline.WithTree(rec.ID, rec.ID, slow, func(tree *sqlcontract.Tree) error {
		return proposal.Confirm(tree, func(s *sqlcontract.Session) error {
			if err := db.Update(func(batch objectstore.Batch) error { return ledger.PutExecuted(ledger.Wanting{Batch: batch}, b.Is, s) }); err != nil {
				return err
			}
			return r.pipeline.Update(func(objectstore.Batch) error { return db.Save() }) // for its lock: the block may set local names
		})
	})
}

// hasSource returns a validator.MissingSourceError if the source of a merge block that arrives is not here.
func (in *receiver) hasSource(b sync.Block) error {
	source := b.Is.Parents[1]
	here, err := in.hasHistory(source)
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

// receiveDirectory takes the directory blocks that came with a block, if they are new.
func (r *Replica) receiveDirectory(c chain) error {
	if len(c.blocks) == 0 {
		return nil
	}
	last := objectstore.Sum(objectstore.KindDirectoryBlock, c.blocks[len(c.blocks)-1].Data)
	if here, err := r.ledger.Store().Has(last); here || err != nil {
		return err
	}
	defer r.changed.Send()
	defer r.pipeline.Exclusive()()
	_, err := r.importChains(&Taken{}, c.blocks, c.other, r.ledger.Now().UnixMilli())
	return err
}
