package vcs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// remoteStatus compares the current branch with what a remote had at the last fetch or push.
type remoteStatus struct {
	Name    string `json:"name"`
	Address string `json:"address"`

	// Compared is false if the remote's head is not known, or not in this replica. Then only WaitingCalls is valid.
	Compared     bool   `json:"compared"`
	LacksBranch  bool   `json:"lacks_branch"`
	Branch       string `json:"branch,omitempty"` // its name at the remote
	Head         string `json:"head,omitempty"`
	AheadBlocks  int    `json:"ahead_blocks"`
	BehindBlocks int    `json:"behind_blocks"`
	WaitingCalls int    `json:"waiting_calls"`
	// Peers is the number of connected peers, if the branch was compared with them in place of the origin.
	Peers int `json:"peers,omitempty"`
}

// statusOfRemote compares a branch with origin, or else with the first remote. Connected peers stand in for an origin that is missing, or
// that is one of them. It returns nil if there is nobody to compare with, and uses no network.
func statusOfRemote(a *command.Context, r *repo.Repository, b ledger.Branch) (*remoteStatus, error) {
	remotes, err := a.ReadRemotes()
	if err != nil {
		return nil, err
	}
	remote := tracking.Remote{Name: tracking.Origin}
	if len(remotes) > 0 {
		remote = remotes[max(0, slices.IndexFunc(remotes, func(x tracking.Remote) bool { return x.Name == tracking.Origin }))]
	}
	peers := places.Peers(a, remote)
	usesPeers := len(peers) > 0 && remote.Name == tracking.Origin && (remote.Address == "" || a.Forwarded.Follower.IsMember(remote))
	if remote.Address == "" && !usesPeers {
		return nil, nil
	}

	waiting, err := a.WaitingTransactions("")
	if err != nil {
		return nil, err
	}
	s := &remoteStatus{Name: remote.Name, Address: remote.Address, WaitingCalls: len(waiting)}
	if usesPeers {
		return s, s.compareWithPeers(r.Ledger(), b, peers)
	}
	heads, err := tracking.ReadHeads(r.Ledger().Store(), tracking.SourceOf(s.Address))
	if err != nil || len(heads) == 0 {
		return s, err
	}
	return s, s.compare(r.Ledger(), b, heads[b.ID])
}

// compareWithPeers compares with the head that the origin has announced if it is connected, and else with the newest head of any peer.
func (s *remoteStatus) compareWithPeers(l *ledger.Ledger, b ledger.Branch, peers []daemon.Peer) error {
	if i := slices.IndexFunc(peers, func(p daemon.Peer) bool { return p.IsOrigin }); i >= 0 {
		peers = peers[i : i+1]
	} else {
		s.Peers = len(peers)
	}
	var newest sync.NewHead
	for _, peer := range peers {
		if head, has := peer.There.Head(b.ID); has && head.Number >= newest.Number {
			newest = head
		}
	}
	return s.compare(l, b, tracking.Head{Name: b.Name, Block: newest.Block})
}

// compare counts the blocks that only one side has. there is zero if the other side lacks the branch.
func (s *remoteStatus) compare(l *ledger.Ledger, b ledger.Branch, there tracking.Head) error {
	if there.Block.IsZero() {
		s.Compared, s.LacksBranch = true, true
		return nil
	}
	isHere, err := l.History().Whole(there.Block)
	if err != nil || !isHere {
		return err
	}

	ahead, err := l.History().Only(b.Head, there.Block)
	if err != nil {
		return err
	}
	behind, err := l.History().Only(there.Block, b.Head)
	if err != nil {
		return err
	}
	s.Compared, s.Branch, s.Head = true, there.Name, jsonview.ID(there.Block)
	s.AheadBlocks, s.BehindBlocks = len(ahead), len(behind)
	return nil
}

// addPeers is addRemote for a branch that was compared with peers.
func (l *statusList) addPeers(s *remoteStatus, b ledger.Branch) {
	l.detail("peers", human.Plural(s.Peers, "peer")+" connected")
	switch {
	case s.LacksBranch && !b.Scratch && !b.LocalOnly && !b.Deleted:
		l.add("ahead", "the peers do not have this branch: aergo push -u")
	case s.BehindBlocks > 0:
		l.add("behind", "a peer has "+human.Plural(s.BehindBlocks, "block")+" that this branch does not have: aergo pull")
	case s.AheadBlocks > 0:
		l.add("ahead", human.Plural(s.AheadBlocks, "block")+" that no peer has yet")
	}
}

// aliasLines explains the name of a branch that cannot have its own.
func aliasLines(b ledger.Branch, user objectstore.Account) [][]string {
	if b.Registered || b.Creator != user || !branch.Name(b.Name).IsAliasOf(b.ID) {
		return nil
	}
	wanted := strings.TrimSuffix(b.Name, "-"+b.ID.Short())
	return [][]string{{"  name", "another branch is called " + wanted + " too. To give yours a new name: aergo branch -m NEW"}}
}

// addRemote names the remote, and says in which blocks the current branch differs from it.
func (l *statusList) addRemote(s *remoteStatus, status repo.Status) {
	if s == nil {
		return
	}
	if s.Peers > 0 {
		l.addPeers(s, status.Branch)
		return
	}
	b, name := status.Branch, human.Clean(s.Name)
	remote := name + "  " + human.Clean(tracking.SourceOf(s.Address))
	isPrivateBranch := status.Origin != nil // its remote is usually another ledger
	if !s.Compared && !isPrivateBranch {
		l.add("remote", remote+"  not compared yet: aergo fetch "+name)
	} else {
		l.detail("remote", remote)
	}

	push := ""
	if command.TakesPushes(s.Address) && !places.IsBucketBundle(s.Address) {
		push = ": aergo push " + name + " " + b.Name
	}
	if s.LacksBranch && !b.Scratch && !b.LocalOnly && !b.Deleted {
		l.add("ahead", name+" does not have this branch"+push)
	}
	if s.BehindBlocks > 0 {
		push = "" // the remote would refuse it before the pull
	}
	if s.AheadBlocks > 0 {
		l.add("ahead", fmt.Sprintf("%s that %s/%s does not have%s", human.Plural(s.AheadBlocks, "block"), name, s.Branch, push))
	}
	if s.BehindBlocks > 0 {
		l.add("behind", fmt.Sprintf("%s/%s has %s that this branch does not have: aergo pull %[1]s", name, s.Branch, human.Plural(s.BehindBlocks, "block")))
	}
}
