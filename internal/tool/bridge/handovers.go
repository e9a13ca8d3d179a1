package bridge

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/lightclient"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// peerTimeout is how long one peer may take to send handovers that the server lacks.
const peerTimeout = 10 * time.Second

// handoverSource returns the first sync.MaxHandovers handovers of a branch from a block number on.
type handoverSource func(ctx context.Context, branch objectstore.Hash, from uint64) ([][]byte, error)

// handoverServer is a repo.Target that is a server, and not a Git repository.
type handoverServer interface {
	Handovers(ctx context.Context, branch objectstore.Hash, from uint64) ([][]byte, error)
}

// follower computes what a link will trust after some calls, so that nobody pays for a call that the link would refuse.
type follower struct {
	name  string // of the link
	terms lightclient.Terms
	since uint64
	to    proof.Parts // the block that the link is to accept
	calls []repo.Call
}

// FollowsHandovers reports whether the ledger's engine lets its links follow a change of validators.
func (s Side) FollowsHandovers() (bool, error) {
	state, err := s.Ledger().DD().Head()
	if err != nil {
		return false, err
	}
	engine, err := state.Engine()
	return engine >= lightclient.FollowingEngine, err
}

// HandoverCalls returns the calls that lead the branch's link from the validators that it trusts to those of a proof of the other side.
// They must run in order. The error is AG0472, with the way out, if the link trusts validators and cannot get there.
func (s Side) HandoverCalls(ctx context.Context, of Side, p proof.Parts) ([]repo.Call, error) {
	f, err := s.follower(ctx, p)
	if f == nil || err != nil {
		return nil, err
	}
	follows, err := s.FollowsHandovers()
	if err != nil {
		return nil, err
	}
	var unanswered error
	if follows {
		if unanswered, err = f.collect(ctx, of); err != nil {
			return nil, err
		}
	}
	if f.hasArrived() {
		return f.calls, nil
	}
	if calls, err := s.HeadCall(ctx, p); len(calls) == 0 || err != nil { // the link has the block already
		return nil, err
	}
	return nil, f.suspended(s.Ledger().ID(), follows, unanswered)
}

// follower returns nil unless the branch has a link to the proof's branch that trusts validators, and is not frozen.
func (s Side) follower(ctx context.Context, p proof.Parts) (f *follower, err error) {
	err = s.each(ctx, s.Branch, func(scan func(...any) error) error {
		f = &follower{terms: lightclient.Terms{Ledger: p.Ledger, Branch: p.BranchID}, to: p}
		var signers string
		var since int64
		err := scan(&f.name, &signers, &f.terms.Quorum, &f.terms.Epoch, &since)
		f.terms.Signers, f.since = strings.Split(signers, ","), uint64(max(since, 0))
		return err
	}, "SELECT name, signers, quorum, epoch, since FROM aergo_link.link WHERE ledger = ? AND branch = ? AND quorum > 0 AND frozen IS NULL",
		p.Ledger.String(), p.BranchID.String())
	return f, err
}

// collect takes the handovers of the other side's replica and of its server. A server that was down has missed some, so collect then
// asks the listed peers, too. unanswered says why servers gave none, and err is a local failure.
func (f *follower) collect(ctx context.Context, of Side) (unanswered, err error) {
	stored := func(_ context.Context, branch objectstore.Hash, from uint64) ([][]byte, error) {
		return validatorset.Handovers(of.Ledger(), branch, from, sync.MaxHandovers)
	}
	if err := f.take(ctx, stored); err != nil {
		return nil, err
	}
	if server, isServer := of.Server.(handoverServer); isServer {
		unanswered = f.take(ctx, server.Handovers)
	}

	peers, err := of.Ledger().Peers()
	if err != nil {
		return nil, err
	}
	for advanced := true; advanced; { // the gaps of one peer may be filled by the next
		before := len(f.calls)
		for _, peer := range peers {
			if f.hasArrived() {
				return nil, nil
			}
			at, err := sync.AddressOfPeer(peer, f.terms.Ledger)
			if err != nil {
				continue // a peer without an address only connects to others
			}
			if err := f.askPeer(ctx, &sync.Client{Address: at, Key: of.Key, Peer: true}); unanswered == nil {
				unanswered = err
			}
		}
		advanced = len(f.calls) > before
	}
	return unanswered, ctx.Err()
}

func (f *follower) askPeer(ctx context.Context, peer *sync.Client) error {
	defer peer.Close()
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	return f.take(ctx, peer.Handovers)
}

// take adds a call for each handover of a source that the link would accept. It skips the others, because a source also has those that
// change nothing or follow a gap.
func (f *follower) take(ctx context.Context, source handoverSource) error {
	for from := f.since; from <= f.to.Number; {
		list, err := source(ctx, f.terms.Branch, from)
		if err != nil {
			return err
		}
		for _, data := range list {
			_, b, err := lightclient.DecodeHandover(data)
			if err != nil || uint64(b.Number) < from {
				return fault.New(fault.ProtocolViolation, "", "a handover of ledger %s cannot be read, or is out of order", f.terms.Ledger.Short())
			}
			if uint64(b.Number) > f.to.Number {
				return nil
			}
			from = uint64(b.Number) + 1
			if _, next, err := f.terms.Follow(data); err == nil {
				f.terms, f.since = next, uint64(b.Number)
				f.calls = append(f.calls, repo.Call{Contract: sqlcontract.LinkContract, Action: "head", Args: lightclient.Arguments(b, data)})
			}
		}
		if len(list) < sync.MaxHandovers {
			break
		}
	}
	return nil
}

// hasArrived reports whether the link accepts the block after the calls. A handover records its own block.
func (f *follower) hasArrived() bool {
	isBlock := func(c repo.Call) bool { return sqlcontract.SameCell(c.Args["block"], f.to.Block[:]) }
	head, _ := f.to.Head["proof"].([]byte) // Check refuses nil
	_, err := f.terms.Check(head)
	return err == nil || slices.ContainsFunc(f.calls, isBlock)
}

// suspended says why the link of a ledger does not accept the block, and who can change that.
func (f *follower) suspended(in objectstore.Hash, follows bool, unanswered error) error {
	link := "the link " + f.name + " of ledger " + in.Short()
	addAgain := "aergo link add " + f.name + " SOURCE"
	agree := "The owner of ledger " + in.Short() + " must agree to the new signers: " + addAgain
	switch {
	case f.to.Number < f.since:
		return fault.New(fault.LinkBlockNotPublished, "Fetch the newest blocks, and try again.", "%s accepts blocks from #%d on, but the proof has block #%d", link, f.since, f.to.Number)
	case f.to.Needed == 0:
		return fault.New(fault.LinkBlockNotPublished, agree, "%s trusts validators, but a single producer now makes the other ledger's blocks", link)
	case !follows:
		return fault.New(fault.LinkBlockNotPublished, "The admins of ledger "+in.Short()+" can let links follow such changes: aergo dd engine 3 · or its owner agrees to this one: "+addAgain,
			"%s trusts former validators, and follows a change of validators only from engine 3 on", link)
	case unanswered != nil:
		return fault.New(fault.LinkBlockNotPublished, "Try again when the other ledger's validators are running. Otherwise: "+agree,
			"%s needs the signatures of the former validators for the new ones, and a server that may have them did not answer (%s)", link, unanswered.Error())
	}
	return fault.New(fault.LinkBlockNotPublished, agree, "%s trusts former validators, and no quorum of them is known to have signed the change", link)
}

// Follow brings the block of a proof of the other side to the branch, after the handovers that lead to it.
func (s Side) Follow(ctx context.Context, of Side, p proof.Parts) error {
	calls, err := s.HandoverCalls(ctx, of, p)
	if err != nil {
		return err
	}
	var refused error
	for _, call := range calls { // validators might reorder calls that are sent together
		refusals, err := s.Do(ctx, call)
		if err != nil {
			return err
		}
		if refused == nil { // another relay may have been faster, so the next one may still succeed
			refused = refusals[0]
		}
	}
	err = s.Bring(ctx, p)
	if refused != nil && fault.Is(err, fault.LinkBlockNotPublished) {
		return refused
	}
	return err
}

// CatchUp lets the branch's link follow the validators of the other side, although no coins are on their way. The former validators are
// trusted until somebody does that. It reports whether the link has changed.
func (s Side) CatchUp(ctx context.Context, of Side, coin string) (bool, error) {
	if follows, err := s.FollowsHandovers(); !follows || err != nil {
		return false, err
	}
	l, _, err := s.LinkTo(ctx, of.Ledger().ID())
	if l.Quorum == 0 || err != nil {
		return false, err
	}
	p, err := of.Prove(ctx, coin, "sent", []any{""})
	if err != nil {
		return false, err
	}
	calls, err := s.HandoverCalls(ctx, of, p)
	if err != nil {
		return false, err
	}
	for _, call := range calls {
		if err := s.All(ctx, call); err != nil {
			return false, err
		}
	}
	return len(calls) > 0, nil
}
