package ledger

import (
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Part is one ledger whose blocks are in a repository: the repository's own ledger, its origin if
// it is a private branch, the origin of the origin, and so on. Each block is verified with the
// signatures, directory and owner of the ledger that it names.
type Part struct {
	Ledger    objectstore.Hash
	owner     objectstore.Account
	Directory *dd.Directory
	Verifier  *sqlcontract.Verifier
	// Newest is the last block of this ledger in the repository: there the private branch began. It
	// is zero for the repository's own ledger, which has no last block.
	Newest objectstore.Hash
}

// partsFrom returns the part of a directory and the parts of its origins. The ledger id covers the
// genesis, but not the blocks that the genesis names; Verify checks these blocks.
func partsFrom(store objectstore.Store, d *dd.Directory, newest objectstore.Hash) ([]*Part, error) {
	var list []*Part
	for {
		if len(list) > maxOrigins {
			return nil, fault.New(fault.OriginsTooDeep, "", "the ledger is a private branch of a private branch, and so on, more than %d times; this program does not open it (a private branch is a separate ledger forked from another)", maxOrigins)
		}
		head, err := d.Head()
		if err != nil && len(list) > 0 {
			return nil, Failed("the directory of the origin "+d.Ledger().Short(), err)
		}
		if err != nil {
			return nil, fmt.Errorf("reading the directory: %w", err)
		}
		list = append(list, &Part{Ledger: d.Ledger(), owner: head.Owner(), Directory: d, Verifier: sqlcontract.NewVerifier(d.Ledger()).Had(had(d)), Newest: newest})
		g, err := d.Genesis()
		if err != nil || g.Origin == nil {
			return list, err
		}
		d, newest = dd.OpenAt(store, g.Origin.Ledger, g.Origin.Directory), g.Origin.Block
	}
}

// had returns a function that tells whether an account has or had a key. The verifier of
// transactions needs it.
func had(d *dd.Directory) func(objectstore.Account, []byte) (bool, error) {
	return func(a objectstore.Account, keys []byte) (bool, error) {
		s, err := d.Head()
		if err != nil {
			return false, err
		}
		return s.Had(a, keys)
	}
}

// PartOf finds the part of a ledger that a block names.
func (r *Ledger) PartOf(ledger objectstore.Hash) (*Part, error) {
	for _, p := range r.parts {
		if p.Ledger == ledger {
			return p, nil
		}
	}
	return nil, fmt.Errorf("it belongs to ledger %s", ledger.Short())
}

// Origins are the ids of this ledger's origins.
func (r *Ledger) Origins() []objectstore.Hash {
	return slicesx.Map(r.parts[1:], func(p *Part) objectstore.Hash { return p.Ledger })
}

// Stands checks that a block may be the head of a ledger or a parent of its blocks. The block must
// belong to this ledger, or to an origin and be no newer than the block at which the private branch
// began.
func (r *Ledger) Stands(history *branch.History, b branch.Block, under objectstore.Hash) error {
	if b.Ledger == under {
		return nil
	}
	for i, p := range r.parts[:len(r.parts)-1] {
		if p.Ledger != under {
			continue
		}
		for _, behind := range r.parts[i+1:] {
			if behind.Ledger != b.Ledger {
				continue
			}
			if ok, err := history.IsAncestor(b.ID, r.parts[i+1].Newest); err != nil || ok {
				return err
			}
			return fmt.Errorf("block %s of ledger %s is not among the ancestors of block %s, from which ledger %s continued",
				b.ID.Short(), b.Ledger.Short(), r.parts[i+1].Newest.Short(), under.Short())
		}
	}
	return fmt.Errorf("block %s belongs to ledger %s, which is not an origin of %s", b.ID.Short(), b.Ledger.Short(), under.Short())
}

// Origin is the ledger of which this ledger is a private branch.
type Origin struct {
	Ledger    objectstore.Hash
	Block     objectstore.Hash // the last block of the origin in this repository
	Number    uint64           // of Block
	Time      time.Time        // of Block
	Branch    string           // branch of Block in the origin's directory; "" if it has none
	Directory objectstore.Hash // the directory block with which the copy was verified
}

// Origin returns the origin of this ledger, or nil if the ledger is not a private branch.
func (r *Ledger) Origin() (*Origin, error) {
	if len(r.parts) < 2 {
		return nil, nil
	}
	if _, err := r.state(); err != nil {
		return nil, err
	}
	p := r.parts[1]
	head, err := p.Directory.Head()
	if err != nil {
		return nil, err
	}
	b, err := r.history.Read(p.Newest)
	if err != nil {
		return nil, fmt.Errorf("the origin's block: %w", err)
	}
	on, _, err := head.Branch(b.Branch)
	return &Origin{Ledger: p.Ledger, Block: p.Newest, Number: uint64(b.Number), Time: time.UnixMilli(b.Time).UTC(),
		Branch: on.Name, Directory: head.Block().ID}, err
}

// originNames adds the names of branches and blocks from the directories of the origins.
func (r *Ledger) originNames(n Names) error {
	for _, p := range r.parts[1:] {
		head, err := p.Directory.Head()
		if err != nil {
			return err
		}
		branches, err := head.Branches()
		if err != nil {
			return err
		}
		for _, b := range branches {
			n.Branches[b.ID] = "origin/" + b.Name
		}
		tags, err := head.Tags()
		if err != nil {
			return err
		}
		for _, t := range tags {
			n.blocks[t.Block] = append(n.blocks[t.Block], "origin tag: "+t.Name)
		}
		n.blocks[p.Newest] = append(n.blocks[p.Newest], "origin")
	}
	return nil
}

// originTag finds a tag of an origin, if the tagged block was copied into this repository.
func (r *Ledger) originTag(name string) (Tag, error) {
	for _, p := range r.parts[1:] {
		head, err := p.Directory.Head()
		if err != nil {
			return Tag{}, err
		}
		t, ok, err := head.Tag(name)
		if err != nil {
			return Tag{}, err
		}
		if here, err := r.db.Has(t.Block); ok && here && err == nil {
			return tagOf(t), nil
		}
	}
	return Tag{}, errNoTag
}
