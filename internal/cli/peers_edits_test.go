package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// threePeers returns the producer and two editors, who all have the row 1.
func threePeers(t *testing.T) (producer, ben, cat *networkPeer) {
	tier.Slow(t)
	t.Parallel()
	n := newPeerNetwork(t)
	n.found(3, func(*networkPeer) []string { return nil })
	n.peers[0].must("sql", "INSERT INTO item VALUES (1, 'first')")
	n.eventually(n.knowEachOther)
	for _, p := range n.peers {
		p.awaitText("first", "query", "SELECT author FROM item")
	}
	return n.peers[0], n.peers[1], n.peers[2]
}

// awaitText repeats a command until it prints a text.
func (p *networkPeer) awaitText(text string, args ...string) {
	p.t.Helper()
	p.eventually(func() error {
		if r := p.ask(args...); !strings.Contains(r.stdout, text) {
			return fmt.Errorf("%s: aergo %s does not print %q:\n%s%s", p.name, strings.Join(args, " "), text, r.stdout, r.stderr)
		}
		return nil
	})
}

func TestTheProducerDoesNotFetchAnUnplannedEdit(t *testing.T) {
	producer, ben, _ := threePeers(t)
	ben.stop(os.Interrupt)
	producer.must("sql", "UPDATE item SET author = 'newer'")
	ben.must("sql", "UPDATE item SET author = 'offline'")
	ben.start()
	ben.awaitText("CONFLICT", "conflicts")

	producer.eventually(producer.knowEachOther)
	producer.must("pull")
	if authors := must(producer.column("SELECT author FROM item")); authors[0] != "newer" {
		t.Errorf("the author is %s", authors[0])
	}
}

func TestEditsThatHaveWaitedAtPeersDoNotOverwriteEachOther(t *testing.T) {
	producer, ben, cat := threePeers(t)
	producer.stop(os.Interrupt)
	for _, p := range []*networkPeer{ben, cat} {
		p.must("sql", "UPDATE item SET author = '"+p.name+"'")
		p.awaitText("waiting on the server", "push") // until the other peer is connected
	}
	producer.start("--gossip-key", producer.gossipKey())
	producer.awaitText("\np", "query", "SELECT author FROM item", "--format", "csv")

	winner := must(producer.column("SELECT author FROM item"))[0]
	loser := map[string]*networkPeer{ben.name: cat, cat.name: ben}[winner]
	loser.eventually(func() error { // either the producer's refusal or the plan of the author's own server comes first
		said := loser.ask("request").stdout + loser.ask("conflicts").stdout
		if !strings.Contains(said, "aergo request redo") && !strings.Contains(said, "CONFLICT") {
			return fmt.Errorf("%s does not learn of the collision:\n%s", loser.name, said)
		}
		return nil
	})
	if authors := must(producer.column("SELECT author FROM item")); authors[0] != winner {
		t.Errorf("%s has overwritten the value of %s", authors[0], winner)
	}
}

func TestTheOwnersPullPublishesNoDraft(t *testing.T) {
	producer, ben, cat := threePeers(t)
	for _, p := range []*networkPeer{ben, cat} {
		p.must("switch", "-c", "draft")
		p.must("sql", "INSERT INTO item VALUES (2, 'unpushed')")
	}
	producer.must("pull")
	if branches := producer.must("branch"); strings.Contains(branches, "draft") {
		t.Errorf("the owner has these branches:\n%s", branches)
	}
}
