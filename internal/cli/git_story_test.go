package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestTeamOnAGitHost has two people and a CI job, who share only the repository of their source code.
func TestTeamOnAGitHost(t *testing.T) {
	tier.Needs(t, "git", "ssh")
	t.Parallel()
	for name, serve := range map[string]func(gitHost) (string, map[string]string){"http": gitHost.serveHTTP, "ssh": gitHost.serveSSH} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			host := newGitHost(t)
			sourceCode := host.git("commit-tree", "-m", "The program", host.git("hash-object", "-w", "-t", "tree", os.DevNull))
			host.git("update-ref", "refs/heads/main", sourceCode)
			team := foundGitTeam(t, serve, host)

			team.writeAtOnce()
			team.collide()
			team.mergeABranch()
			team.revokeBen()

			if refs := host.git("for-each-ref", "--format=%(refname)"); refs != "refs/aergo/ledger\nrefs/heads/main" {
				t.Errorf("the host has these refs:\n%s", refs)
			}
			if host.git("rev-parse", "main") != sourceCode {
				t.Error("the branch of the source code has moved")
			}
			host.git("fsck", "--full", "--strict")
			team.ana.must("verify", "--full")
		})
	}
}

type gitTeam struct {
	*peerNetwork
	address      string
	ana, ben, ci *networkPeer
}

// foundGitTeam follows docs/how-to/use-a-git-host.md.
func foundGitTeam(t *testing.T, serve func(gitHost) (string, map[string]string), host gitHost) *gitTeam {
	address, login := serve(host)
	team := &gitTeam{peerNetwork: newPeerNetwork(t), address: address}
	team.ana, team.ben, team.ci = team.add(), team.add(), team.add()
	for _, p := range team.peers {
		p.env = login
	}

	ana := team.ana
	ana.must("init", "shop")
	ana.must("sql", "CREATE TABLE shop.item (id INTEGER PRIMARY KEY, author TEXT)", "--yes")
	for name, p := range map[string]*networkPeer{"ben": team.ben, "ci": team.ci} {
		p.must("key", "new", name)
		ana.must("identity", "add", name, p.path("keys", name+".pub"))
	}
	ana.must("grant", "editor", "--to", "ben")
	ana.must("grant", "producer", "--to", "ci")
	ana.must("branch", "producer", "main", "ci")
	if said := ana.must("push", address); !strings.Contains(said, "Whoever can read") {
		t.Errorf("the first push does not say who can read the ledger:\n%s", said)
	}
	team.ben.must("clone", address, "shop")
	return team
}

// runJob does what the CI job does, in a new clone.
func (team *gitTeam) runJob() {
	if err := os.RemoveAll(team.ci.path("shop")); err != nil {
		team.t.Fatal(err)
	}
	team.ci.must("clone", team.address, "shop")
	team.ci.must("pull")
	team.ci.must("push")
}

// expect pulls for both people, and compares the authors of their rows.
func (team *gitTeam) expect(authors string) {
	team.t.Helper()
	for _, p := range []*networkPeer{team.ana, team.ben} {
		p.must("pull")
		got := must(p.column("SELECT author FROM item ORDER BY id"))
		if !slices.Equal(got, strings.Fields(authors)) {
			team.t.Fatalf("%s has the rows %v, not %s", p.name, got, authors)
		}
		if waiting := p.must("status"); strings.Contains(waiting, "not yet in a block") {
			team.t.Fatalf("work of %s still waits:\n%s", p.name, waiting)
		}
	}
}

func (team *gitTeam) writeAtOnce() {
	var writers sync.WaitGroup
	for i, p := range []*networkPeer{team.ana, team.ben} {
		writers.Go(func() {
			for round := range 2 {
				insert := fmt.Sprintf("INSERT INTO item VALUES (%d, '%s')", 2*round+i+1, []string{"ana", "ben"}[i])
				for _, args := range [][]string{{"sql", insert}, {"push"}} {
					if r := p.run(args...); r.status != 0 {
						team.t.Errorf("%s: aergo %s: %s", p.name, args[0], r.stderr)
					}
				}
			}
		})
	}
	team.runJob()
	writers.Wait()
	team.runJob()
	team.expect("ana ben ana ben")
}

// collide changes one cell twice before the job runs. One edit goes back to its author, who decides.
func (team *gitTeam) collide() {
	team.ana.must("sql", "UPDATE item SET author = 'first' WHERE id = 1")
	team.ben.must("sql", "UPDATE item SET author = 'second' WHERE id = 1")
	team.ana.must("push")
	team.ben.must("push")
	team.runJob()

	if r := team.ben.run("pull"); !strings.Contains(r.stderr, "has not accepted 1 change of yours") {
		team.t.Errorf("the pull does not report the returned edit:\n%s%s", r.stdout, r.stderr)
	}
	if r := team.ben.run("push"); !strings.Contains(r.stderr, "AG0752") {
		team.t.Fatalf("the second edit does not stop:\n%s%s", r.stdout, r.stderr)
	}
	team.ben.must("resolve", "--theirs")
	team.ben.must("push")
	team.runJob()
	team.expect("second ben ana ben")
}

func (team *gitTeam) mergeABranch() {
	team.ben.must("switch", "-c", "more")
	team.ben.must("sql", "INSERT INTO item VALUES (5, 'branch')")
	team.ben.must("request", "merge", "more", "--into", "main")
	team.ben.must("push")
	team.ben.must("switch", "main")
	team.runJob()
	if rows := must(team.ci.column("SELECT id FROM item")); len(rows) != 4 {
		team.t.Fatalf("the job has merged for an editor: %v", rows)
	}

	if said := team.ana.must("pull"); !strings.Contains(said, "1 request waiting for a decision") {
		team.t.Errorf("the admin does not learn of the merge:\n%s", said)
	}
	team.ana.must("request", "merge", "more")
	team.ana.must("push")
	team.runJob()
	team.expect("second ben ana ben branch")
}

// revokeBen takes a role while a change of its owner waits in the repository.
func (team *gitTeam) revokeBen() {
	team.ben.must("sql", "DELETE FROM item")
	team.ben.must("push")
	team.ana.must("revoke", "editor", "--from", "ben")
	team.ana.must("push")
	team.runJob()

	team.ana.must("pull")
	if rows := must(team.ana.column("SELECT id FROM item")); len(rows) != 5 {
		team.t.Errorf("the change of a former editor has left the rows %v", rows)
	}
}
