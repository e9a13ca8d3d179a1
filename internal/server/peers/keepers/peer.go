package keepers

import (
	"context"
	"crypto"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Peer is a server's part in spreading files. The directory lists it by the account of its machine key.
type Peer struct {
	repo     *repo.Repository
	machine  crypto.Signer
	operator crypto.Signer
	self     objectstore.Account // of machine
	isSwept  bool                // the last drop is known to be complete; only Run's goroutine uses it
}

// NewPeer returns the peer of a server. It logs in at others with the operator's key, or else with the machine's.
func NewPeer(r *repo.Repository, machine, operator crypto.Signer) *Peer {
	return &Peer{repo: r, machine: machine, operator: operator, self: keys.Account(machine)}
}

func (p *Peer) network() (*Network, error) { return NewNetwork(p.repo, p.operator, p.machine) }

// Run keeps this replica's share of the files, and fetches the others for readers, until ctx ends. It reports the local error of each round.
func (p *Peer) Run(ctx context.Context, report func(error)) {
	p.repo.Files().FetchWith(func(name objectstore.Hash) error { return p.fetchForReader(ctx, name) })
	defer p.repo.Files().FetchWith(nil)

	node, retry := p.repo.Node(nil), minPause
	for {
		moved, reconfigured, began := node.Moved(), node.Reconfigured(), time.Now()
		isSettled, err := p.settle(ctx)
		if ctx.Err() != nil {
			return
		}
		report(err)
		if isSettled {
			retry = maxPause
		}
		if !notify.Sleep(ctx, min(max(10*time.Since(began), minPause), maxPause)) {
			return
		}

		select {
		case <-moved:
			retry = minPause
		case <-reconfigured:
			retry = minPause
		case <-time.After(retry):
			retry = min(retry*3/2, maxPause)
		case <-ctx.Done():
			return
		}
	}
}

func (p *Peer) fetchForReader(ctx context.Context, name objectstore.Hash) error {
	isSpread, err := ledger.SpreadsFiles(p.repo.Ledger())
	if err != nil || !isSpread {
		return err
	}
	blocks, err := p.repo.Ledger().FileBlocks(name)
	if err != nil || len(blocks) == 0 {
		return err
	}
	n, err := p.network()
	if err != nil {
		return err
	}
	defer n.Close()
	return n.FetchForReader(ctx, name)
}

// settle runs one round: it fetches the files that this replica must keep, and leaves the others to their keepers. It reports whether
// nothing remains to do. A peer that fails is no error.
func (p *Peer) settle(ctx context.Context) (isSettled bool, err error) {
	db := p.repo.Ledger().Store()
	isSpread, err := ledger.SpreadsFiles(p.repo.Ledger())
	if err != nil {
		return false, err
	}
	if !isSpread || db.Writable() != nil {
		return true, nil
	}
	if !p.isSwept && db.Bucket() == nil { // a kill may have left dropped bytes on the disk
		if _, err := p.repo.Files().Drop(ctx, nil, nil); err != nil {
			return false, err
		}
		p.isSwept = true
	}

	n, err := p.network()
	if err != nil {
		return false, err
	}
	defer n.Close()
	inv, err := takeInventory(n, p.self)
	if err != nil {
		return false, err
	}

	isFilled, err := p.fill(ctx, n, inv.own)
	if err != nil {
		return false, err
	}
	if n.Copies == 0 && isFilled {
		return true, db.Update(func(b objectstore.Batch) error { return ledger.NoteLeftFiles(b, false) })
	}
	isLeft, err := p.leave(ctx, n, inv.foreign)
	return isFilled && isLeft, err
}

// fill fetches the files that this replica lacks, and reports whether it has got all of them. It also notes them as wanted, so that they
// can come from any remote. A replica that leaves out the contents of files only notes them.
func (p *Peer) fill(ctx context.Context, n *Network, names []objectstore.Hash) (bool, error) {
	var lacking []objectstore.Hash
	for _, name := range names {
		isHere, err := isComplete(p.repo, name)
		if err != nil {
			return false, err
		}
		if !isHere {
			lacking = append(lacking, name)
		}
	}
	if len(lacking) == 0 {
		return true, nil
	}

	if err := p.note(lacking, ledger.WantFile); err != nil {
		return false, err
	}
	leavesOut, err := objectstore.Exists(p.repo.Ledger().Store().Ref(ledger.NoFilesRef))
	if err != nil || leavesOut {
		return leavesOut, err
	}
	lacking, err = n.Fetch(ctx, lacking)
	return len(lacking) == 0, err
}

// note changes the notes about wanted files. It also notes that files are left, so that settle goes on if the ledger returns to full copies.
func (p *Peer) note(names []objectstore.Hash, change func(objectstore.Batch, objectstore.Hash) error) error {
	return p.repo.Ledger().Store().Update(func(b objectstore.Batch) error {
		for _, name := range names {
			if err := change(b, name); err != nil {
				return err
			}
		}
		return ledger.NoteLeftFiles(b, true)
	})
}

// leave drops foreign files, and stops wanting them, if their keepers prove them. It reports whether none remains. Until then the replica
// wants such a file like any other, because it may be the only path between the file's source and the keepers.
func (p *Peer) leave(ctx context.Context, n *Network, foreign []objectstore.Hash) (bool, error) {
	wanted, err := p.repo.Ledger().WantedFiles()
	if err != nil {
		return false, err
	}
	isWanted := slicesx.Set(wanted)
	var open []objectstore.Hash
	for _, name := range foreign {
		isHere, err := isComplete(p.repo, name)
		if err != nil {
			return false, err
		}
		if isHere || isWanted[name] {
			open = append(open, name)
		}
	}
	if len(open) == 0 {
		return true, nil
	}

	names, err := n.withLiveKeepers(ctx, slices.DeleteFunc(slices.Clone(open), p.repo.Files().InUse))
	if err != nil {
		return false, err
	}
	results, err := n.challengeKeepers(ctx, names)
	if err != nil {
		return false, err
	}
	proved := slices.DeleteFunc(results, func(c Copies) bool { return !n.MayDrop(p.self, c.File, c.Proved) })
	if len(proved) == 0 {
		return false, nil
	}
	left, err := p.drop(ctx, n.ID(), proved)
	return left == len(open), err
}

// withLiveKeepers returns the files all of whose keepers respond. Nobody need read the others for a proof.
func (n *Network) withLiveKeepers(ctx context.Context, names []objectstore.Hash) ([]objectstore.Hash, error) {
	if len(names) == 0 {
		return nil, nil
	}
	for _, peer := range n.Peers {
		if _, err := n.challengePeer(ctx, peer, challenge{}); err != nil {
			return nil, err
		}
	}
	hasFailed := func(peer objectstore.Account) bool { return n.links[peer].failure != nil }
	return slices.DeleteFunc(names, func(name objectstore.Hash) bool { return slices.ContainsFunc(n.Keepers(name), hasFailed) }), nil
}

// drop leaves proved files to their keepers, and counts them. It removes only those whose proofs were compared with the bytes here.
func (p *Peer) drop(ctx context.Context, placement objectstore.Hash, proved []Copies) (int, error) {
	// The challenges took time, in which the directory, the branches and the requests may have changed.
	n, err := p.network()
	if err != nil {
		return 0, err
	}
	defer n.Close()
	if n.ID() != placement {
		return 0, nil
	}
	inv, err := takeInventory(n, p.self)
	if err != nil {
		return 0, err
	}
	isForeign := slicesx.Set(inv.foreign)
	var left, here []objectstore.Hash
	for _, c := range proved {
		if !isForeign[c.File] {
			continue
		}
		left = append(left, c.File)
		if c.IsCompared {
			here = append(here, c.File)
		}
	}

	if err := p.note(left, ledger.GotFile); err != nil {
		return 0, err
	}
	if len(here) == 0 {
		return len(left), nil
	}
	dropped, err := p.repo.Files().Drop(ctx, here, slices.Concat(inv.own, inv.foreign, inv.waiting))
	p.isSwept = err == nil
	return len(left) - len(here) + len(dropped), err
}
