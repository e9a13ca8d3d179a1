package replicate

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
	"github.com/aergo-git/aergo-git/sync"
)

// A name is signed only when another replica has the branch. So a branch that was never pushed claims no name.

// A namer signs namings with one key.
type namer struct {
	*Replica
	key     crypto.Signer
	account objectstore.Account
	isHost  bool // see naming.IsHost
	state   dd.State
	table   naming.Table
	local   map[branch.ID]branch.Record
	signed  []naming.Entry
}

// signNamings calls choose with a namer, and stores what that has signed.
func (r *Replica) signNamings(key crypto.Signer, choose func(*namer) error) (_ []naming.Entry, err error) {
	r.naming.Lock()
	defer r.naming.Unlock()
	n := &namer{Replica: r, key: key}
	if n.state, err = r.ledger.DD().Head(); err != nil {
		return nil, err
	}
	if n.account, err = r.ledger.AccountFor(key); err != nil {
		return nil, err
	}
	if n.isHost, err = naming.IsHost(n.state, n.account); err != nil {
		return nil, err
	}
	if n.table, err = naming.Read(r.ledger); err != nil {
		return nil, err
	}
	if n.local, err = r.recordsByID(); err != nil {
		return nil, err
	}
	if err := choose(n); err != nil {
		return nil, err
	}
	return n.signed, r.storeEntries(n.signed...)
}

// sign signs the name of a branch, or its deletion at a block. It does nothing if the key lacks the right.
func (n *namer) sign(id branch.ID, descriptor []byte, name branch.Name, deletedAt objectstore.Hash) error {
	isInDirectory, err := naming.IsInDirectory(n.state, id)
	if err != nil || isInDirectory || isSideName(string(name)) {
		return err
	}
	old, _ := n.table.Get(id)
	time := max(n.ledger.Now().UnixMilli(), old.Time+1)
	signed, err := naming.Sign(n.state, n.key, naming.Naming{Descriptor: descriptor, Name: name, Time: time, DeletedAt: deletedAt})
	if ledger.IsDenial(err) {
		return nil
	}
	if err != nil {
		return err
	}
	_, isHere := n.local[id]
	n.signed = append(n.signed, naming.Entry{Signed: signed, IsKept: isHere && signed.IsDeletion()})
	return nil
}

// signName signs the name that a local branch has, unless that is an alias, or its entry says the same.
func (n *namer) signName(rec branch.Record) error {
	e, has := n.table.Get(rec.ID)
	if has && !e.IsDeletion() && e.Follows(rec) || rec.Name.IsAliasOf(rec.ID) || rec.Name == branch.Main || rec.Scratch {
		return nil
	}
	_, descriptor, err := n.ledger.Store().Get(rec.ID)
	if err != nil {
		return err
	}
	return n.sign(rec.ID, descriptor, rec.Name, objectstore.Hash{})
}

// undoDeletions names the key's deleted branches that a push is about to bring back. A target with peers would delete them again.
func (r *Replica) undoDeletions(ctx context.Context, key crypto.Signer, to Target, planned []SentBranch, had Fetched) error {
	if len(planned) == 0 {
		return nil
	}
	signed, err := r.signNamings(key, func(n *namer) error {
		for _, b := range planned {
			e, _ := n.table.Get(b.id)
			rec, isHere := n.local[b.id]
			if b.Deleted || !e.IsDeletion() || !isHere || rec.Creator != n.account {
				continue
			}
			if err := n.signName(rec); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.sendNamings(ctx, to, signed, had.commonDirectory)
}

// signPushed signs what a push has done at its target, and sends that there.
func (r *Replica) signPushed(ctx context.Context, key crypto.Signer, to Target, did PushResult) error {
	if len(did.Sent) == 0 {
		return nil
	}
	isPeer := r.naming.hasPeers.Load()
	var earlier []naming.Entry // a link may have signed them, and not delivered them yet
	signed, err := r.signNamings(key, func(n *namer) error {
		for _, b := range did.Sent {
			if err := n.signSent(b, did.Fetched, isPeer); err != nil {
				return err
			}
			if e, _ := n.table.Get(b.id); isPeer && b.Err == nil && e.Signer == n.account {
				earlier = append(earlier, e)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.sendNamings(ctx, to, append(earlier, signed...), did.Fetched.commonDirectory)
}

// signSent is signPushed for one branch. had describes the target before the push.
func (n *namer) signSent(b SentBranch, had Fetched, isPeer bool) error {
	if b.Err != nil {
		return nil
	}
	if b.Deleted {
		there := slicesx.Find(had.Branches, func(f FetchedBranch) bool { return f.id == b.id })
		return n.sign(b.id, []byte(there.descriptor), branch.Name(b.Name), b.Head)
	}
	rec, isHere := n.local[b.id]
	if !isHere || rec.Creator != n.account || !isPeer && b.StoredAs != string(rec.Name) {
		return nil
	}
	return n.signName(rec)
}

// signShown signs the changes of the names of those branches that a peer shows. It claims no name that another branch has.
func (n *namer) signShown(heads []sync.NewHead) error {
	for _, h := range heads {
		rec, isHere := n.local[h.Branch]
		e, _ := n.table.Get(h.Branch)
		if !isHere {
			if err := n.signHostsDeletion(e); err != nil {
				return err
			}
			continue
		}
		isDeleted, err := n.isDeletedBy(e)
		if err != nil {
			return err
		}
		if isDeleted || rec.Creator != n.account && !n.isHost || n.table.IsClaimed(rec.Name) {
			continue
		}
		if err := n.signName(rec); err != nil {
			return err
		}
	}
	return nil
}

// signHostsDeletion signs the deletion of a named branch that the host no longer has. What a person deletes stays local until a push.
func (n *namer) signHostsDeletion(e naming.Entry) error {
	if !n.isHost || e.Bytes == nil || e.IsDeletion() {
		return nil
	}
	moves, err := n.ledger.MovesOf(e.Branch.ID)
	if err != nil || len(moves) == 0 || moves[0].Kind != ledger.MoveDelete {
		return err
	}
	return n.sign(e.Branch.ID, e.Descriptor, e.Name, moves[0].Was)
}

// shareNames is the part of a link between peers that signs the names of the key's branches, and follows those of all others.
func (p *pair) shareNames(ctx context.Context, there *sync.News) error {
	var did Fetched
	if err := p.followNamings(&did); err != nil {
		return err
	}
	if len(did.Renamed)+len(did.Pruned) > 0 {
		p.report(did, nil)
	}
	if p.key == nil {
		return nil
	}
	if _, err := p.signNamings(p.key, func(n *namer) error { return n.signShown(there.Heads) }); err != nil {
		return err
	}
	if reads, err := p.recipientReads(nil); err != nil || !reads {
		return err
	}
	return p.sendOwnNamings(ctx, *there)
}

// sendOwnNamings sends the key's namings of the branches that the peer shows, in case the peer cannot connect to this replica.
func (p *pair) sendOwnNamings(ctx context.Context, there sync.News) error {
	table, err := naming.Read(p.ledger)
	if err != nil {
		return err
	}
	account, err := p.ledger.AccountFor(p.key)
	if err != nil {
		return err
	}
	var unsent []naming.Entry
	for _, h := range there.Heads {
		if e, _ := table.Get(h.Branch); e.Signer == account && p.sentNamings[h.Branch] != e.Time {
			unsent = append(unsent, e)
			p.sentNamings[h.Branch] = e.Time
		}
	}
	if len(unsent) == 0 || there.Namings == sync.DigestOf(bytesOfNamings(table.All())) {
		return nil
	}
	return p.sendNamings(ctx, p.peer, unsent, there.Directory)
}

// lacksNamings reports whether the peer has announced namings that the link has not fetched.
func (p *pair) lacksNamings(there sync.News) (bool, error) {
	if there.Namings.IsZero() || there.Namings == p.seenNamings {
		return false, nil
	}
	own, err := p.namingsDigest()
	if own == there.Namings {
		p.seenNamings = own
	}
	return own != there.Namings, err
}
