package repo_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

const depot = `DIALECT 2;
CREATE TABLE item (sku TEXT PRIMARY KEY, n INTEGER NOT NULL CHECK (n >= 0));
CREATE TABLE part (name TEXT PRIMARY KEY, of TEXT NOT NULL REFERENCES item (sku));
CREATE TABLE archive (sku TEXT PRIMARY KEY, n INTEGER NOT NULL);
ROLE (clerk) MAY WRITE;
CREATE ACTION stock(:sku TEXT) PUBLIC AS BEGIN INSERT INTO item VALUES (:sku, 1); END;`

const (
	addSalt      = "INSERT INTO room.item VALUES ('salt', 1)"
	stockSalt    = "CALL room.stock('salt')"
	addOtherSalt = "INSERT INTO room.item VALUES ('salt', 7)"
	scaleSalt    = "UPDATE room.item SET n = n * 100 WHERE sku = 'salt'"
	addRice      = "INSERT INTO room.item VALUES ('rice', 2)"
)

// openDepot deploys the depot with 10 units of tea, and makes bob its clerk.
func openDepot(s *story) {
	s.deploy("", "room", depot)
	s.execOn("main", "INSERT INTO room.item VALUES ('tea', 10)")
	s.call("", "aergo_role", "grant", args{"contract": "room", "role": "clerk", "account": string(accountOf("bob"))})
}

func newDepot(t *testing.T, o repo.Options) stockroom {
	s := begin(t, o)
	s.grant(dd.Writer, "main", "bob")
	openDepot(s)
	to := s.asks(s.serve(), keyOf("bob"))
	clone, _ := s.clone(keyOf("bob"), to, full)
	return stockroom{s, clone, to}
}

// queue lets statements wait in the clone.
func (r stockroom) queue(statements ...string) {
	r.clone.Helper()
	for _, sql := range statements {
		if _, err := r.clone.Ahead().Exec(ctx, r.clone.key, "main", sql); err != nil {
			r.clone.Fatal(sql, err)
		}
	}
}

// pushWork returns the codes of the answers, with "ok" for a success and "waits" for a request that the server keeps.
func (r stockroom) pushWork(to repo.Target) string {
	r.clone.Helper()
	did, plans, err := r.clone.PushWork(ctx, r.clone.key, to, repo.PushOptions{})
	if err != nil {
		r.clone.Fatal(err)
	}
	return codesOf(did, plans)
}

// pushUnplanned is pushWork for Push, which sends the requests as they are.
func (r stockroom) pushUnplanned(to repo.Target) string {
	r.clone.Helper()
	did, err := r.clone.Push(ctx, r.clone.key, to, nil, repo.FetchOptions{})
	if err != nil {
		r.clone.Fatal(err)
	}
	return codesOf(did, nil)
}

func codesOf(did repo.Pushed, plans []repo.PlannedWork) string {
	var codes []string
	for _, a := range did.Answers {
		switch {
		case a.Err != nil:
			codes = append(codes, fault.Of(a.Err).ID)
		case a.Waiting:
			codes = append(codes, "waits")
		case a.Receipt.Code != "":
			codes = append(codes, "failed")
		default:
			codes = append(codes, "ok")
		}
	}
	for _, p := range plans {
		if p.Err != nil {
			codes = append(codes, "conflict")
		}
	}
	return strings.Join(codes, " ")
}

func (r stockroom) kept() []request.Status {
	r.clone.Helper()
	kept, err := request.Kept(r.clone.Ledger())
	if err != nil {
		r.clone.Fatal(err)
	}
	return kept
}

// expect compares the answers of a push, and the server's rows.
func (r stockroom) expect(answers, wantAnswers, wantRows string) {
	r.clone.Helper()
	rows := r.server.query("", `SELECT sku || '=' || n FROM room.item UNION ALL SELECT name || '/' || of FROM room.part
		UNION ALL SELECT 'old-' || sku || '=' || n FROM room.archive ORDER BY 1`)
	if rows = strings.Join(strings.Fields(rows), " "); answers != wantAnswers || rows != wantRows {
		r.clone.Fatalf("the answers are %q, and the rows %q; want %q and %q", answers, rows, wantAnswers, wantRows)
	}
}

// racingPeer lets a colleague write after the plan of a push, just before its first requests arrive.
type racingPeer struct {
	repo.Peer
	colleague func()
}

func (p *racingPeer) Push(ctx context.Context, requests [][]byte, fn func(sync.Verdict) error) error {
	if write := p.colleague; write != nil {
		p.colleague = nil
		write()
	}
	return p.Peer.Push(ctx, requests, fn)
}

func (r stockroom) racing(sql string) repo.Peer {
	return &racingPeer{r.to, func() { r.server.execOn("main", sql) }}
}

// TestRaceAfterThePlan: a colleague makes the first edit fail. PushWork plans again, and keeps all edits as a conflict. After a push without
// a plan, what depends on that edit stays in the clone, and the rest lands.
func TestRaceAfterThePlan(t *testing.T) {
	const lacks = fault.NeededChangeMissing
	for _, c := range []struct {
		name, colleague string
		edits           []string
		answers, rows   string
	}{
		{"update and child", addOtherSalt, []string{addSalt, scaleSalt, "INSERT INTO room.part VALUES ('lid', 'salt')", addRice},
			"failed " + lacks + " " + lacks + " ok", "rice=2 salt=7 tea=10"},
		{"call of an action", addOtherSalt, []string{"CALL room.stock('salt')", scaleSalt, "CALL room.stock('rice')"},
			"failed " + lacks + " ok", "rice=1 salt=7 tea=10"},
		{"computed and added", "UPDATE room.item SET n = 3", []string{"UPDATE room.item SET n = n - 8", "UPDATE room.item SET n = n + 1", "UPDATE room.item SET n = n * 2", "UPDATE room.item SET n = n * 5"},
			"failed ok " + lacks + " " + lacks, "tea=4"},
		{"copy and delete", "INSERT INTO room.archive VALUES ('tea', 0)", []string{"INSERT INTO room.archive SELECT sku, n FROM room.item", "DELETE FROM room.item"},
			"failed " + lacks, "old-tea=0 tea=10"},
		{"copy of a new row", addOtherSalt, []string{addSalt, "INSERT INTO room.archive SELECT sku, n FROM room.item"},
			"failed " + lacks, "salt=7 tea=10"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newDepot(t, fixed(112))
			r.queue(c.edits...)
			if answers := r.pushWork(r.racing(c.colleague)); answers != "conflict" || len(r.kept()) != len(c.edits) {
				t.Errorf("the answers are %q, and the clone keeps %d edits", answers, len(r.kept()))
			}
		})
		t.Run(c.name+" without a plan", func(t *testing.T) {
			r := newDepot(t, fixed(112))
			r.queue(c.edits...)
			r.expect(r.pushUnplanned(r.racing(c.colleague)), c.answers, c.rows)
			r.pushWork(r.to) // it finds that they are stranded
			r.expect(r.pushWork(r.to), "", c.rows)

			kept := r.kept()
			if len(kept) != strings.Count(c.answers, lacks) || !fault.Is(kept[0].Problem, lacks) {
				t.Errorf("the clone keeps %+v", kept)
			}
		})
	}
}

// TestRaceThroughARelay: the colleague writes while a call and edits wait at a mirror. The stranded edit can be signed anew.
func TestRaceThroughARelay(t *testing.T) {
	r := newDepot(t, fixed(113))
	mirror, _ := r.server.clone(keyOf("bob"), r.to, full)
	relay := mirror.asks(mirror.serveAs(nil), keyOf("bob"))
	r.queue(stockSalt, scaleSalt, addRice)
	r.expect(r.pushWork(relay), "waits waits waits", "tea=10")

	r.server.execOn("main", addOtherSalt)
	stop := mirror.followsPeer(keyOf("bob"), r.to)
	until(t, "the mirror has the answers", func() bool { return mirror.waiting() == 1 })
	stop()
	r.expect(r.pushWork(relay), "failed "+fault.NeededChangeMissing+" ok", "rice=2 salt=7 tea=10")

	stranded := r.kept()[0]
	call, err := repo.CallToRedo(stranded)
	if err != nil || stranded.Problem == nil {
		t.Fatalf("%v, and the request has the problem %v", err, stranded.Problem)
	}
	if _, err := r.clone.Ahead().Call(ctx, r.clone.key, call); err != nil {
		t.Fatal(err)
	}
	r.expect(r.pushWork(r.to), "ok", "rice=2 salt=700 tea=10")
}

// TestRefusalReturnsThroughARelayThatPushes: the relay does not keep somebody else's edit for a decision of its own.
func TestRefusalReturnsThroughARelayThatPushes(t *testing.T) {
	r := newDepot(t, fixed(115))
	mirror, _ := r.server.clone(keyOf("bob"), r.to, full)
	relay := mirror.asks(mirror.serveAs(nil), keyOf("bob"))
	r.queue(stockSalt, scaleSalt)
	r.expect(r.pushWork(relay), "waits waits", "tea=10")

	r.server.execOn("main", addOtherSalt)
	if _, _, err := mirror.PushWork(ctx, keyOf("bob"), r.to, repo.PushOptions{}); err != nil {
		t.Fatal(err)
	}
	r.expect(r.pushWork(relay), "failed "+fault.NeededChangeMissing, "salt=7 tea=10")
}

// TestAnEditThatFailsBehindARelayIsAConflict: a block records the edit as failed, and its author can still decide about it.
func TestAnEditThatFailsBehindARelayIsAConflict(t *testing.T) {
	r := newDepot(t, fixed(115))
	mirror, _ := r.server.clone(keyOf("bob"), r.to, full)
	relay := mirror.asks(mirror.serveAs(nil), keyOf("bob"))
	r.queue(addSalt, scaleSalt)
	r.expect(r.pushWork(relay), "waits waits", "tea=10")

	r.server.execOn("main", addOtherSalt)
	if _, _, err := mirror.PushWork(ctx, keyOf("bob"), r.to, repo.PushOptions{}); err != nil {
		t.Fatal(err)
	}
	r.expect(r.pushWork(relay), "conflict", "salt=7 tea=10")

	r.server.execOn("main", "DELETE FROM room.item WHERE sku = 'salt'")
	r.expect(r.pushWork(r.to), "ok ok", "salt=100 tea=10")
}

func TestRaceInALink(t *testing.T) {
	r := newDepot(t, fixed(114))
	r.queue(addSalt, scaleSalt, addRice)
	stop := r.clone.followsPeer(r.clone.key, r.racing(addOtherSalt))
	until(t, "the conflict is open", func() bool {
		open, err := r.clone.Conflicts(ctx, r.clone.key, "main")
		return err == nil && len(open.Conflicts) > 0
	})
	stop()
	r.expect(r.pushWork(r.to), "conflict", "salt=7 tea=10")
}

// TestRaceAtValidators: validators make a push plan again, as a single producer does.
func TestRaceAtValidators(t *testing.T) {
	tier.Slow(t)
	virtually(t, func(t *testing.T) {
		_, _, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "bob")
		validator := machines["acme"]
		openDepot(validator)
		to := validator.asks(validator.serve(), keyOf("bob"))
		clone, _ := validator.clone(keyOf("bob"), to, full)
		r := stockroom{validator, clone, to}

		for _, sql := range []string{addSalt, scaleSalt, addRice, "UPDATE room.item SET n = n * 3 WHERE sku = 'rice'"} {
			r.queue(sql)
			time.Sleep(time.Millisecond) // their times order them, and the virtual clock stands still
		}
		r.expect(r.pushWork(r.racing(addOtherSalt)), "conflict", "salt=7 tea=10")
		if kept := r.kept(); len(kept) != 4 {
			t.Errorf("the clone keeps %d of 4 edits", len(kept))
		}
	})
}

// TestDroppingANeededEdit: a child waits with its refused parent. If the author drops the parent, the child is sent, and so is what needs the child.
func TestDroppingANeededEdit(t *testing.T) {
	r := newDepot(t, fixed(115))
	r.queue(addSalt, "INSERT INTO room.part VALUES ('lid', 'salt')", "UPDATE room.part SET of = 'tea'", addRice)
	r.server.execOn("main", addOtherSalt)
	r.pushWork(r.to)
	if rows := r.server.query("", "SELECT name FROM room.part"); rows != "" {
		t.Fatalf("the server has the parts %s", rows)
	}

	if err := r.clone.Drop(r.kept()[0].ID); err != nil {
		t.Fatal(err)
	}
	answers := r.pushWork(r.to)
	r.expect(strings.ReplaceAll(answers, "ok ", ""), "ok", "lid/tea rice=2 salt=7 tea=10")
}
