package replicate

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/format0"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// Taken is the result of TakeDirectory.
type Taken struct {
	Before, Block objectstore.Hash // the best directory block before and after
	Number        uint64           // of Block
	// Left tells that Before is not part of the chain any more, because the admins replaced the
	// producer or the producer made two chains. Then blocks of branches are invalid if they name a
	// directory block outside of the chain. Their transactions must be submitted again.
	Left bool
	// Notices lists branches of which this replica is outdated.
	Notices []ledger.Notice
	// Fork is a new proof that the producer of the directory made two chains, or nil.
	Fork *dd.Fork
	// Renamed lists the local branches that got the new names of the directory. Deleted lists the
	// local names of branches that were deleted in the directory. The blocks of these branches are
	// kept.
	Renamed []ledger.Renamed
	Deleted []string
	// Statement is the head statement of a proof, or nil if the file has none.
	Statement *dd.Statement
	// Contested is new evidence: the head statement and a known one contradict each other.
	Contested *dd.Evidence
}

// TakeDirectory imports the directory in an export or a proof, see repo.Repository.TakeDirectory.
func (r *Replica) TakeDirectory(ctx context.Context, data []byte) (t Taken, err error) {
	defer r.hooks.EraseAfter(&err)
	defer func() {
		if t.Left {
			_, e := r.DropSuperseded(ctx)
			err = errors.Join(err, e)
		}
	}()
	if in, short, err := proof.ReadShort(data, r.ledger.ID()); err != nil {
		return t, err
	} else if short {
		return r.takeShortProof(in)
	}
	p, other, err := decodeDirectoryFile(data)
	if err != nil {
		return t, fault.New(fault.InvalidProof, "The file must contain the directory, the ledger's chain of identities and rights. Use the file of a proof, or write the directory to a file: aergo dd export -o FILE", "this is neither a directory nor a proof: %w", format0.Or(data, err))
	}
	if _, ledger, err := dd.DecodeGenesis(p.Genesis); err != nil {
		return t, err
	} else if ledger != r.ledger.ID() {
		return t, format0.Or(data, fault.New(fault.BadSignature, "aergo status shows the ledger of this folder.", "the file belongs to ledger %s, not to %s", ledger, r.ledger.ID()))
	}
	if _, err := dd.ForkOf(p.Genesis, p.Directory, other); err != nil {
		return t, err
	}
	defer r.pipeline.Exclusive()()
	now := r.ledger.Now().UnixMilli()
	after, err := r.importChains(&t, p.Directory, other, now)
	if err == nil && p.Statement != nil {
		err = r.importStatement(&t, proof.Proven{File: &p}, after, now)
	}
	if err == nil {
		t.Notices, err = r.ledger.Behind(after)
	}
	return t, err
}

// AcceptDirectory verifies and stores blocks that continue the directory.
func (r *Replica) AcceptDirectory(blocks []dd.SealedBlock) (err error) {
	defer r.hooks.EraseAfter(&err)
	return r.receiveDirectory(chain{blocks: blocks})
}

// takeShortProof imports the head statement of a short proof, which has no blocks of the directory.
func (r *Replica) takeShortProof(in proof.Proven) (t Taken, err error) {
	defer r.pipeline.Exclusive()()
	s, err := r.ledger.DD().Head()
	if err != nil {
		return t, err
	}
	if st := in.Statement; in.File.Statement != nil { // no import of a directory would change this
		if err := s.CheckRevoked(st.Producer, in.File.Seal, st.Branch, r.ledger.Within(st.Block)); err != nil {
			return t, err
		}
	}
	if known, err := s.Includes(in.Statement.Directory); err != nil {
		return t, err
	} else if !known {
		return t, fault.New(fault.InvalidProof, "Ask for the directory, and import it first: aergo dd export -o FILE", "the proof names directory block %s, which is not in this replica's chain, and a short proof does not contain the directory", in.Statement.Directory.Short())
	}
	t.Before, t.Block, t.Number = s.Block().ID, s.Block().ID, s.Block().Number
	if in.File.Statement != nil {
		if err := r.importStatement(&t, in, s, r.ledger.Now().UnixMilli()); err != nil {
			return t, err
		}
	}
	t.Notices, err = r.ledger.Behind(s)
	return t, err
}

// importChains takes received blocks of the directory, of which the first follows a known block.
// other is a second chain that proves a fork together with the first one. The caller holds Exclusive.
func (r *Replica) importChains(t *Taken, chain, other []dd.SealedBlock, now int64) (after dd.State, err error) {
	before, err := r.ledger.DD().Head()
	if err != nil {
		return after, err
	}
	known, err := r.ledger.DD().StandingFork(before)
	if err != nil {
		return after, err
	}
	if after, err = r.importChain(t, before, chain, now); err != nil {
		return after, err
	}
	if len(other) > 0 {
		if i, err := dd.PartingOf(chain, other); err == nil { // else the parting block is known
			other = append(chain[:i:i], other...)
		}
		if after, err = r.importChain(t, after, other, now); err != nil {
			return after, err
		}
	}
	if known == nil || !after.Standing(*known) {
		if t.Fork, err = r.ledger.DD().StandingFork(after); err != nil {
			return after, err
		}
	}
	kept, err := after.Includes(before.Block().ID)
	t.Before, t.Block, t.Number, t.Left = before.Block().ID, after.Block().ID, after.Block().Number, !kept
	return after, err
}

// importChain takes one chain of the directory if it is better than the present one.
func (r *Replica) importChain(t *Taken, before dd.State, chain []dd.SealedBlock, now int64) (dd.State, error) {
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	after, err := r.ledger.DD().Accept(batch, chain, now)
	if err != nil {
		return after, err
	}
	renamed, deleted, err := r.FollowRenames(batch, before, after)
	if err != nil {
		return after, err
	}
	if err := r.followErased(batch, before, after); err != nil {
		return after, err
	}
	t.Renamed, t.Deleted = append(t.Renamed, renamed...), append(t.Deleted, deleted...)
	return after, batch.Commit()
}

func decodeDirectoryFile(data []byte) (p proof.ProofFile, other []dd.SealedBlock, err error) {
	var f dd.File
	if err := wire.UnmarshalLimit(data, &f, dd.MaxExport); err == nil && f.Version == 1 {
		return proof.ProofFile{Genesis: f.Genesis, Directory: f.Directory}, f.Other, nil
	}
	err = wire.UnmarshalVersion1(data, &p, proof.MaxFileSize)
	if err == nil && (p.Version != 1 || len(p.Directory) == 0 || len(p.Headers) == 0) {
		err = errors.New("it has an unknown version, or is incomplete")
	}
	return p, nil, err
}

func (r *Replica) importStatement(t *Taken, in proof.Proven, s dd.State, now int64) error {
	p := in.File
	st, err := dd.DecodeStatement(p.Statement)
	if err != nil {
		return err
	}
	local, err := in.Local()
	if err != nil {
		return err
	}
	if err := s.CheckRevoked(st.Producer, p.Seal, st.Branch, r.ledger.Within(st.Block)); err != nil {
		return err
	}
	in.Statement = st
	if err := in.Line(); err != nil {
		return err
	}
	left, told, err := in.LeavesAnchor(s, r.ledger)
	if err != nil {
		return err
	}
	if left {
		return fault.New(fault.AnchorMissing, "A head statement is the producer's signed announcement of the newest block. This is not evidence of fraud. The producer has an outdated replica of the ledger and must clone it again.",
			"head statement %d names block %s, which does not descend from the anchor of branch %s (the block that all its later heads must build on)", st.Sequence, st.Block.Short(), p.Name)
	}
	if binds, err := s.Binds(st); err != nil {
		return err
	} else if told && !binds {
		t.Statement = &st // the anchor has decided between the statements already
		return nil
	}
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	e, err := r.ledger.DD().TakeStatement(batch, st, p.Seal, now, local)
	if err != nil {
		return err
	}
	t.Statement, t.Contested = &st, e
	return batch.Commit()
}

// FollowRenames renames local branches after a change of the directory. A branch gets its new name if
// it had the old name of the directory, and if the new name is free here. deleted has the local
// names of branches that were deleted in the directory; they keep their blocks.
func (r *Replica) FollowRenames(b objectstore.Batch, before, after dd.State) (renamed []ledger.Renamed, deleted []string, err error) {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return nil, nil, err
	}
	for _, rec := range records {
		was, ok, err := before.Branch(rec.ID)
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			continue
		}
		is, ok, err := after.Branch(rec.ID)
		if err != nil {
			return nil, nil, err
		}
		if !ok {
			deleted = append(deleted, string(rec.Name))
			continue
		}
		if is.Name == was.Name || string(rec.Name) != was.Name {
			continue
		}
		to := branch.Name(is.Name)
		if _, err := branch.Lookup(r.ledger.Store(), to); fault.Is(err, fault.NoSuchBranch) {
			if err := branch.Rename(b, r.ledger.Store(), rec.Name, to); err != nil {
				return nil, nil, err
			}
			renamed = append(renamed, ledger.Renamed{Old: string(rec.Name), New: is.Name})
		} // otherwise aergo dd show prints a notice
	}
	return renamed, deleted, nil
}

// followErased notes that a directory from another replica erases more values.
func (r *Replica) followErased(b objectstore.Batch, before, after dd.State) error {
	was, err1 := before.ErasedIDs()
	is, err2 := after.ErasedIDs()
	if err := errors.Join(err1, err2); err != nil || slices.Equal(was, is) {
		return err
	}
	return marks.SetErasing(b)
}

// chain is a directory as it arrives.
type chain struct {
	ledger  objectstore.Hash
	genesis []byte
	blocks  []dd.SealedBlock
	other   []dd.SealedBlock // a second chain of its producer
}

// readChains reads the directories at the beginning of an answer. next is the message after them.
func readChains(from *sync.Reader) (list []chain, next any, err error) {
	for {
		if next, err = from.Next(); err != nil {
			return list, nil, err
		}
		switch m := next.(type) {
		case sync.Genesis:
			list = append(list, chain{ledger: objectstore.Sum(objectstore.KindGenesis, m), genesis: m})
		case sync.DirectoryBlock:
			if len(list) == 0 {
				return nil, nil, errors.New("it sent a directory without its genesis")
			}
			c := &list[len(list)-1]
			if m.Other {
				c.other = append(c.other, m.SealedBlock)
			} else {
				c.blocks = append(c.blocks, m.SealedBlock)
			}
		default:
			return list, next, nil
		}
	}
}

// startsAtGenesis reports whether the chain can begin at block 0. It verifies nothing.
func (c chain) startsAtGenesis() bool {
	if len(c.blocks) == 0 {
		return false
	}
	first, err := dd.DecodeBlock(c.blocks[0].Data)
	return err != nil || first.Number == 0
}

// adoptChains verifies directories from their genesis on, and writes them to a new store. If own is true,
// the first one becomes the directory of the store's ledger.
func adoptChains(batch objectstore.Batch, list []chain, own bool) error {
	for i, c := range list {
		if _, _, err := dd.DecodeGenesis(c.genesis); err != nil {
			return err
		}
		if !c.startsAtGenesis() {
			return fault.New(fault.ProtocolViolation, "A bundle from aergo bundle create --since has only what is new. Run this in a replica that has the earlier blocks: aergo fetch FILE", "the beginning of the ledger is missing")
		}
		take := dd.AdoptOrigin
		if own && i == 0 {
			take = dd.Adopt
		}
		if _, err := take(batch, c.ledger, c.genesis, c.blocks); err != nil {
			return err
		}
	}
	return nil
}
