package replicate

import (
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// A host that was restored from a backup lacks blocks that it has signed. While it has made no others in their place, its clones give
// them back, and it verifies them like those of any push.

// GivenBack is what a fetch has returned to a host, see FetchOptions.GiveBack.
type GivenBack struct {
	Directory []dd.Entry   // the changes that the host lacked, oldest first
	Branches  []SentBranch // Err is set if the host has refused one
	Err       error        // why nothing was returned, or nil
}

// findsHostBehind reports whether a fetch has shown that the host lacks its own blocks, and has made no others in their place.
func (f Fetched) findsHostBehind() bool {
	return (f.hostLacksDirectory || len(f.hostLacks) > 0) && !f.contradictsHost()
}

// giveBack sends a host what a fetch has found it to lack, and fetches again. had are its heads before that fetch.
func (r *Replica) giveBack(ctx context.Context, to Target, had tracking.Heads, did *Fetched, o FetchOptions) error {
	given, err := r.sendLacking(ctx, to, had, *did)
	isOwnFailure := fault.Of(err) == nil || fault.IsLocalFailure(err)
	if err != nil && isOwnFailure {
		return err
	}
	if err != nil {
		did.GivenBack = &GivenBack{Err: err}
		return nil
	}
	if len(given.Directory)+len(given.Branches) == 0 {
		return nil
	}

	did.GivenBack = &given
	more, err := r.fetchOnce(ctx, to, o)
	Accumulate(did, more)
	did.commonDirectory, did.HostWentBack = more.commonDirectory, more.HostWentBack
	return err
}

func (r *Replica) sendLacking(ctx context.Context, to Target, had tracking.Heads, did Fetched) (given GivenBack, err error) {
	has, err := r.survey(ctx, to)
	if err != nil {
		return given, err
	}
	state, err := r.ledger.DD().Head()
	if err != nil {
		return given, err
	}
	if given.Directory, err = r.changesAfter(ctx, has.commonDirectory); err != nil {
		return given, err
	}
	isSignedByOther := func(e dd.Entry) bool { return e.Producer != state.Producer() }
	if slices.ContainsFunc(given.Directory, isSignedByOther) { // the ledger is being published, and the host has lost nothing
		return GivenBack{}, nil
	}

	out := blockPlan{known: sync.Request{Directory: []objectstore.Hash{has.commonDirectory}}}
	for _, b := range has.Branches {
		isWhole, err := r.ledger.History().Whole(b.remoteHead)
		if err != nil {
			return given, err
		}
		if isWhole && len(out.known.Blocks) < sync.MaxKnown {
			out.known.Blocks = append(out.known.Blocks, b.remoteHead)
		}
	}
	if out.heads, err = r.lackingHeads(state, had, has, did.hostLacks); err != nil {
		return given, err
	}
	out.heads = ownBranchesFirst(out.heads, did.hostLacks)
	if out.branches, err = r.describeHeads(out.heads, out.known.Blocks); err != nil {
		return given, err
	}
	given.Branches, _, err = r.sendPlan(ctx, to, out)
	return given, err
}

// ownBranchesFirst moves the heads of a host's own branches to the front. A block is sent once, with the first head that has it, and a host
// skips the blocks of a draft that it refuses.
func ownBranchesFirst(heads []sync.Head, own []branch.ID) []sync.Head {
	var first, others []sync.Head
	for _, h := range heads {
		if slices.Contains(own, objectstore.Sum(objectstore.KindBranch, h.Descriptor)) {
			first = append(first, h)
		} else {
			others = append(others, h)
		}
	}
	return append(first, others...)
}

// lackingHeads returns the published heads that a host had and has no longer. behind are its own branches with an older head.
func (r *Replica) lackingHeads(state dd.State, had tracking.Heads, has Fetched, behind []branch.ID) ([]sync.Head, error) {
	there := map[branch.ID]FetchedBranch{}
	for _, b := range has.Branches {
		there[b.id] = b
	}

	return r.Server(nil, false).heads(state, func(rec branch.Record) (sync.Head, error) {
		if slices.Contains(behind, rec.ID) {
			return r.Server(nil, false).head(state, rec)
		}
		last, wasThere := had[rec.ID]
		now, isThere := there[rec.ID]
		isOlder := now.Refused == nil && now.Head != now.remoteHead && now.remoteHead != last.Block
		if !wasThere || isThere && !isOlder {
			return sync.Head{}, nil
		}

		h, err := r.sharedHead(state, rec)
		if err != nil || h.Block != last.Block { // a fetch must not send what its user has not pushed
			return sync.Head{}, err
		}
		h.Name = last.Name
		return h, nil
	})
}

// takesBackDraft reports whether this replica accepts the published head of an unregistered branch from any member. A restored folder
// does until it makes blocks again, so that a merge request comes back with its source. And a server takes back what it has published
// itself, unless it has deleted that branch.
func (s Server) takesBackDraft(state dd.State, creator objectstore.Account, h sync.Head) (bool, error) {
	if len(h.Statement) == 0 {
		return false, nil
	}
	isRestored, err := marks.Restored(s.ledger.Store(), s.ledger.ID())
	if err != nil || isRestored {
		return isRestored, err
	}

	producers, err := s.producers(state)
	if err != nil || !slices.Contains(producers, string(creator)) {
		return false, err
	}
	head, err := branch.Head(s.ledger.Store(), objectstore.Sum(objectstore.KindBranch, h.Descriptor))
	return !head.IsZero(), err
}

// isOvertakenStatement reports whether the valid statement of a pushed head is one that its server has lost, and whose number it has used
// again. The blocks continue the server's own, so it takes them without the statement, and publishes their head anew.
func (in *receiver) isOvertakenStatement(rec branch.Record, h sync.Head) (bool, error) {
	if in.pusher == "" || len(h.Statement) == 0 {
		return false, nil
	}
	st, err := dd.DecodeStatement(h.Statement)
	if err != nil || st.Branch != rec.ID || st.Block != h.Block {
		return false, err
	}
	isHosts, err := in.isHostBranch(rec.ID)
	if err != nil {
		return false, err
	}
	if !isHosts && !slices.Contains(in.pushedTo, string(st.Producer)) {
		return false, nil
	}

	directory := in.ledger.DD()
	latest, _, err := directory.LatestStatement(rec.ID)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	if err != nil || st.Epoch != latest.Epoch || st.Sequence > latest.Sequence || st.Block == latest.Block {
		return false, err
	}

	state, err := directory.At(st.Directory)
	if err != nil {
		return false, err
	}
	return true, dd.VerifyStatement(state, st, h.Seal, dd.Question{Name: string(rec.Name), Creator: rec.Creator, Salt: rec.Salt})
}

// TakeBackDirectory stores the blocks of a chain that continue the directory, see repo.Node.TakeBackDirectory.
func (r *Replica) TakeBackDirectory(chain []dd.SealedBlock) (isTaken bool, err error) {
	defer r.pipeline.Exclusive()()
	head, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	common, rest, err := partOf(head, chain)
	if err != nil || common != head.Block().ID {
		return false, err
	}
	blocks, _, err := r.verifyAfter(common, rest)
	if err != nil {
		return false, err
	}

	for _, b := range blocks {
		entries, err := dd.OperationsOf(b)
		if err != nil || slices.ContainsFunc(entries, mayNeedBlocks) {
			return false, err
		}
	}
	_, err = r.importChains(&Taken{}, rest, nil, r.ledger.Now().UnixMilli())
	return err == nil, err
}

// mayNeedBlocks reports whether a change of the directory may refer to blocks of a branch.
func mayNeedBlocks(e dd.Entry) bool {
	switch e.Change.(type) {
	case dd.AddIdentity, dd.SetKeys, dd.Grant, dd.Revoke, dd.SetThreshold, dd.SetVisibility, dd.NameOwner, dd.OpenContract, dd.SetPeer, dd.SetToken:
		return false
	}
	return true
}
