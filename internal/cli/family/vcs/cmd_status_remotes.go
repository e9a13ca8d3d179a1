package vcs

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// behindText says how many blocks the upstream of b has gained since the last merge into b; "" if none.
func behindText(l *ledger.Ledger, b ledger.Branch) (string, error) {
	there, hasUpstream := command.UpstreamOf(l, b)
	if !hasUpstream {
		return "", nil
	}
	bases, err := l.History().MergeBases(there.Head, b.Head)
	if err != nil || len(bases) == 0 || bases[0] == there.Head {
		return "", err
	}
	base, err := l.History().Read(bases[0])
	if err != nil {
		return "", err
	}
	if there.Number <= uint64(base.Number) { // it has merged a longer branch
		return fmt.Sprintf("%s has new blocks: aergo merge %[1]s", there.Name), nil
	}
	return fmt.Sprintf("%s is %s ahead: aergo merge %s", there.Name, human.Plural(int(there.Number-uint64(base.Number)), "block"), there.Name), nil
}

// absence is what aergo status says about the user's other machines.
type absence struct {
	Producer objectstore.Account  `json:"absent_producer,omitempty"`
	Gone     []jsonview.Copy      `json:"gone,omitempty"`
	Lagging  []daemon.LaggingPeer `json:"lagging,omitempty"`
}

// statusAbsent returns what the daemon knows about missing machines. It asks none of them.
func statusAbsent(a *command.Context, r *repo.Repository, branch string) (absence, error) {
	if !a.Sends() {
		return absence{}, nil
	}
	all, err := daemon.CompareReplicas(r.Ledger(), a.Forwarded.Follower, a.Forwarded.Replication, a.Who)
	if err != nil {
		return absence{}, err
	}
	producer, err := a.Forwarded.Follower.AbsentProducer(branch, a.Account(), all)
	gone := slices.DeleteFunc(all, func(c jsonview.Copy) bool { return !c.Gone })
	return absence{producer, gone, a.Forwarded.Follower.Lagging()}, err
}

func absenceLines(a *command.Context, m absence) (lines [][]string) {
	mark := a.Paint("33", "!") + " "
	if m.Producer != "" {
		lines = append(lines, []string{"  producer", mark + a.Who(m.Producer) + " is gone, or not connected to this server. Calls wait until they reach it"})
	}
	for _, c := range m.Gone {
		lines = append(lines, []string{"  server", mark + human.Clean(c.Name) + " is gone since " + a.Date(*c.Since) + ": aergo sync"})
	}
	for _, peer := range m.Lagging {
		lines = append(lines, []string{"  server", mark + human.Clean(peer.Name) + " does not keep up since " + a.Date(peer.Since) + ": aergo sync"})
	}
	return lines
}
