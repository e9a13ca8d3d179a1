package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A stockroom is a served ledger with a table that its owner and bob edit, and bob's clone.
type stockroom struct {
	server, clone *story
	to            repo.Peer
}

func newStockroom(t *testing.T, o repo.Options) stockroom {
	s := begin(t, o)
	s.deploy("", "room", `DIALECT 2;
CREATE TABLE item (sku TEXT PRIMARY KEY, n INTEGER NOT NULL);
ROLE (clerk) MAY WRITE;
CREATE ACTION restock() PUBLIC AS BEGIN UPDATE item SET n = n + 50; END;`)
	s.grant(dd.Writer, "main", "bob")
	s.call("", "aergo_role", "grant", args{"contract": "room", "role": "clerk", "account": string(accountOf("bob"))})
	to := s.asks(s.serve(), keyOf("bob"))
	clone, _ := s.clone(keyOf("bob"), to, full)
	return stockroom{s, clone, to}
}

// collide lets two edits wait in the clone. The server will refuse the first, and the second depends on it.
func (r stockroom) collide() {
	r.clone.Helper()
	for _, sql := range []string{"INSERT INTO room.item VALUES ('salt', 1)", "UPDATE room.item SET n = n * 100 WHERE sku = 'salt'"} {
		if _, err := r.clone.Ahead().Exec(ctx, r.clone.key, "main", sql); err != nil {
			r.clone.Fatal(err)
		}
	}
	r.server.execOn("main", "INSERT INTO room.item VALUES ('salt', 7)")
}

// TestFollowRelaysClientsUnplanned: a client of a follower gets the producer's own answer, although the follower's edits have conflicts.
func TestFollowRelaysClientsUnplanned(t *testing.T) {
	r := newStockroom(t, fixed(111))
	r.collide()
	insert, err := r.clone.Typed(ctx, "main", "INSERT INTO room.item VALUES ('tea', 2)")
	if err != nil {
		t.Fatal(err)
	}
	node, list := r.clone.Node(r.clone.key), []request.Request{r.clone.askedBy(r.clone.key, insert)}
	answers, err := node.Accept(ctx, accountOf("bob"), list)
	if err != nil {
		t.Fatal(err)
	}

	r.clone.followsPeer(r.clone.key, r.to)
	if err := node.AwaitForwarded(ctx, list, answers); err != nil || answers[0].Block.IsZero() {
		t.Fatalf("the client gets %+v, %v", answers[0], err)
	}
	if got := r.server.query("", "SELECT n FROM room.item ORDER BY sku"); got != "7\n2\n" {
		t.Errorf("the server has %s", got)
	}
}
