package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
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
}

// statusOfRemote compares a branch with origin, or else with the first remote. It returns nil if there is no remote, and uses no network.
func statusOfRemote(a *app, r *repo.Repository, b ledger.Branch) (*remoteStatus, error) {
	remotes, err := a.readRemotes()
	if err != nil || len(remotes) == 0 {
		return nil, err
	}
	remote := remotes[max(0, slices.IndexFunc(remotes, func(x tracking.Remote) bool { return x.Name == tracking.Origin }))]

	waiting, err := a.waitingTransactions("")
	if err != nil {
		return nil, err
	}
	s := &remoteStatus{Name: remote.Name, Address: remote.Address, WaitingCalls: len(waiting)}
	return s, s.compare(r.Ledger(), b)
}

// compare counts the blocks that only one side has.
func (s *remoteStatus) compare(l *ledger.Ledger, b ledger.Branch) error {
	heads, err := tracking.ReadHeads(l.Store(), tracking.SourceOf(s.Address))
	if err != nil || len(heads) == 0 {
		return err
	}
	there, hasBranch := heads[b.ID]
	if !hasBranch {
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

// remoteLines names the remote, and says in which blocks the current branch differs from it.
func remoteLines(s *remoteStatus, status repo.Status) [][]string {
	if s == nil {
		return nil
	}
	b, name := status.Branch, human.Clean(s.Name)
	lines := [][]string{{"  remote", name + "  " + human.Clean(tracking.SourceOf(s.Address))}}
	isPrivateBranch := status.Origin != nil // its remote is usually another ledger
	if !s.Compared && !isPrivateBranch {
		lines[0][1] += "  not compared yet: aergo fetch " + name
	}

	push := ""
	if strings.Contains(s.Address, "://") && !isBucketBundle(s.Address) {
		push = ": aergo push " + name + " " + b.Name
	}
	if s.LacksBranch && !b.Scratch && !b.LocalOnly && !b.Deleted {
		lines = append(lines, []string{"  ahead", name + " does not have this branch" + push})
	}
	if s.BehindBlocks > 0 {
		push = "" // the remote would refuse it before the pull
	}
	if s.AheadBlocks > 0 {
		lines = append(lines, []string{"  ahead", fmt.Sprintf("%s that %s/%s does not have%s", human.Plural(s.AheadBlocks, "block"), name, s.Branch, push)})
	}
	if s.BehindBlocks > 0 {
		lines = append(lines, []string{"  behind", fmt.Sprintf("%s/%s has %s that this branch does not have: aergo pull %[1]s", name, s.Branch, human.Plural(s.BehindBlocks, "block"))})
	}
	return lines
}
