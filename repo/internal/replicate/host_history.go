package replicate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// A host that was restored from a backup may continue without blocks that it had signed. Its history then differs from that of its
// clones. Neither side takes the other's history by the usual rules, because those could undo a removal or an acknowledged write
// without telling anybody. A clone follows the host only with FetchOptions.FollowHost.

var rejoinAdvice = fault.Advise(fault.Rejoin, "If its operator has restored the host from a backup, follow it and send the lost changes again: aergo rejoin")

// hostBranches returns the ids of the registered branches whose blocks a host makes.
func hostBranches(state dd.State) ([]branch.ID, error) {
	isHosted, err := state.Hosted()
	if err != nil || !isHosted {
		return nil, err
	}
	registered, err := state.Branches()
	if err != nil {
		return nil, err
	}

	var ids []branch.ID
	for _, b := range registered {
		if b.Producer == state.Producer() && !b.Together() {
			ids = append(ids, b.ID)
		}
	}
	return ids, nil
}

// takeChain imports the directory of a fetch or a push.
func (r *Replica) takeChain(c chain, did *Fetched, o FetchOptions) error {
	if len(c.blocks)+len(c.other) == 0 {
		return nil
	}
	defer r.pipeline.Exclusive()()
	if o.FollowHost {
		return r.adoptHostChain(c, did)
	}

	hasParted, err := r.hostHasParted(c)
	if err != nil {
		return err
	}
	if hasParted {
		did.HostWentBack = true
		return fault.Advised(fault.DirectoryFork, rejoinAdvice, "the host has signed two histories of the directory, which has the people and their rights, and each replica has another one")
	}
	if o.pusher != "" {
		if err := r.checkKeepsDirectory(c); err != nil {
			return err
		}
	}
	_, err = r.importChains(&did.Directory, c.blocks, c.other, r.ledger.Now().UnixMilli())
	return err
}

// hostHasParted reports whether the host has made both a valid chain and this replica's, and no admin has decided between them.
func (r *Replica) hostHasParted(c chain) (bool, error) {
	head, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	isHosted, err := head.Hosted()
	if err != nil || !isHosted {
		return false, err
	}
	rival, err := r.rivalOf(head, c.blocks)
	return rival != nil, err
}

// noteHostHistory finds out whether the source is the ledger's host, and how its history relates to that of this replica.
func (r *Replica) noteHostHistory(from *sync.Reader, did *Fetched) error {
	state, err := r.ledger.DD().Head()
	if err != nil || !from.Live || !slices.Contains(from.Producers, string(state.Producer())) {
		return err
	}
	isHosted, err := state.Hosted()
	if err != nil || !isHosted {
		return err
	}
	ids, err := hostBranches(state)
	if err != nil {
		return err
	}

	did.hostLacksDirectory = did.commonDirectory.IsZero()
	for i := range did.Branches {
		b := &did.Branches[i]
		if !slices.Contains(ids, b.id) {
			continue
		}
		if err := r.noteHostBranch(state, b, did); err != nil {
			return err
		}
	}
	return nil
}

func (r *Replica) noteHostBranch(state dd.State, b *FetchedBranch, did *Fetched) error {
	hasOlderHead := b.Refused == nil && b.Head != b.remoteHead
	hasOlderStatement := fault.Is(b.Refused, fault.StaleBranch) && b.Head == b.remoteHead
	if hasOlderHead || hasOlderStatement {
		did.hostLacks = append(did.hostLacks, b.id)
	}

	contradicts := fault.Is(b.Refused, fault.Diverged) || fault.Is(b.Refused, fault.StaleBranch) || fault.Is(b.Refused, fault.BranchEquivocation)
	if contradicts {
		b.Refused = fault.Advised(fault.Of(b.Refused).ID, rejoinAdvice, "%w", b.Refused)
		b.contradictsHost = !hasOlderStatement
		did.HostWentBack = true
		return nil
	}

	err := r.ledger.DD().CheckContested(state, b.id)
	if fault.Is(err, fault.BranchEquivocation) {
		did.HostWentBack = true
		return nil
	}
	return err
}

// contradictsHost reports whether a branch of the host could not move, because its history differs from the one here.
func (f Fetched) contradictsHost() bool {
	return slices.ContainsFunc(f.Branches, func(b FetchedBranch) bool { return b.contradictsHost })
}

// adoptHostChain makes the whole directory of the host that of this replica, and forgets which heads the host has published before. The
// caller holds Exclusive.
func (r *Replica) adoptHostChain(c chain, did *Fetched) error {
	directory := r.ledger.DD()
	before, err := directory.Head()
	if err != nil {
		return err
	}
	ids, err := hostBranches(before)
	if err != nil {
		return err
	}
	theirs, err := r.verifyHostChain(c, before.Producer())
	if err != nil {
		return err
	}
	stored, err := r.newestStored(c.blocks)
	if err != nil {
		return err
	}

	if err := r.ledger.Store().Update(func(b objectstore.Batch) error { return directory.Abandon(b, stored, ids) }); err != nil {
		return err
	}
	if _, err := r.importChains(&did.Directory, c.blocks, nil, r.ledger.Now().UnixMilli()); err != nil {
		return err
	}
	isKept, err := theirs.Includes(before.Block().ID)
	did.Directory.Before, did.Directory.Left = before.Block().ID, !isKept
	return err
}

// verifyHostChain returns the state after a whole chain, which must have the same host as its producer.
func (r *Replica) verifyHostChain(c chain, host objectstore.Account) (dd.State, error) {
	if !c.startsAtGenesis() {
		return dd.State{}, errors.New("it did not send the whole directory")
	}
	state, err := dd.DirectoryOf(c.genesis, c.blocks, nil)
	if err != nil {
		return state, err
	}
	isHosted, err := state.Hosted()
	if err != nil {
		return state, err
	}
	if !isHosted || state.Producer() != host {
		return state, fault.New(fault.NotHosted, "To fetch by the usual rules: aergo pull", "the host of this replica does not make the blocks of the source")
	}
	return state, state.Block().CheckClock(r.ledger.Now().UnixMilli())
}

// newestStored returns the last block of a chain that this replica has.
func (r *Replica) newestStored(chain []dd.SealedBlock) (newest objectstore.Hash, err error) {
	for _, sealed := range chain {
		id := objectstore.Sum(objectstore.KindDirectoryBlock, sealed.Data)
		_, err := r.ledger.DD().Block(id)
		if errors.Is(err, objectstore.ErrNotFound) {
			break
		}
		if err != nil {
			return newest, err
		}
		newest = id
	}
	return newest, nil
}

// followsHostOn reports whether a branch is to get the host's head, whatever it has here.
func (in *receiver) followsHostOn(id branch.ID) (bool, error) {
	if !in.followsHost {
		return false, nil
	}
	return in.isHostBranch(id)
}

func (in *receiver) isHostBranch(id branch.ID) (bool, error) {
	state, err := in.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	ids, err := hostBranches(state)
	return slices.Contains(ids, id), err
}

// lostByHost returns the blocks in the first-parent history of ours that are not in that of the host's head, newest first.
func (in *receiver) lostByHost(ours, theirs objectstore.Hash) ([]branch.Block, error) {
	history := in.ledger.History()
	var lost []branch.Block
	for at := ours; ; {
		isKept, err := history.OnLine(at, theirs)
		if err != nil || isKept {
			return lost, err
		}
		b, err := history.Read(at)
		if err != nil {
			return nil, err
		}
		if len(b.Parents) == 0 {
			return nil, errors.New("its branch has no block in common with the one here")
		}
		lost, at = append(lost, b), b.Parents[0]
	}
}
