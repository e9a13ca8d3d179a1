package cli

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// upstreamOf returns the branch from which b has started. There is none if it began in another ledger, or if that branch is deleted.
func upstreamOf(l *ledger.Ledger, b ledger.Branch) (upstream ledger.Branch, exists bool) {
	record, err := l.Upstream(b)
	if err != nil || record.ID == b.ID {
		return upstream, false
	}
	upstream, err = l.Branch(string(record.Name))
	return upstream, err == nil
}

// behindText says how many blocks the upstream of b has gained since the last merge into b; "" if none.
func behindText(l *ledger.Ledger, b ledger.Branch) (string, error) {
	there, hasUpstream := upstreamOf(l, b)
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
func statusAbsent(a *app, r *repo.Repository, branch string) (absence, error) {
	if !a.sends() {
		return absence{}, nil
	}
	all, err := daemon.CompareReplicas(r.Ledger(), a.forwarded.Follower, a.forwarded.Replication, a.Who)
	if err != nil {
		return absence{}, err
	}
	producer, err := a.forwarded.Follower.AbsentProducer(branch, a.account(), all)
	gone := slices.DeleteFunc(all, func(c jsonview.Copy) bool { return !c.Gone })
	return absence{producer, gone, a.forwarded.Follower.Lagging()}, err
}

func absenceLines(a *app, m absence) (lines [][]string) {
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
