package repo_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A slip is a signature that pays once: cell n of its row counts how often it did.
const slips = `DIALECT 1;
CREATE TABLE slip (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
CREATE TABLE gate (id INTEGER PRIMARY KEY, open INTEGER NOT NULL);
MERGE RULE ON slip (n) BY DELTA;
MERGE RULE ON gate (open) BY OURS;
INVARIANT paid ON slip TOTAL sum(n) CHECK (total >= 0);
CREATE ACTION start() CONSTRUCTOR AS BEGIN
  INSERT INTO gate VALUES (1, 1);
  INSERT INTO slip WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 59) SELECT i, 0 FROM c;
END;
CREATE ACTION pay(:id INTEGER) PUBLIC AS BEGIN
  REQUIRE (SELECT open FROM gate) = 1; UPDATE slip SET n = n + 1 WHERE id = :id; END;
CREATE ACTION gate(:open INTEGER) PUBLIC AS BEGIN UPDATE gate SET open = :open; END;
`

// jumps is a history drawn with clocks that jump.
type jumps struct {
	*later
	rng   *rand.Rand
	names []string
	slips []signedSlip
	plain int                      // of them without an idempotency key
	which map[objectstore.Hash]int // slip of a transaction
	paid  map[string]map[int]bool  // by branch: the slips that count there
	shown map[string]map[int]bool  // by block of a merge by cell: the slips that it shows as changed
	kinds map[string]int
}

type signedSlip struct {
	id  int
	raw sqlcontract.Transaction
}

// TestTimesThatJump: time goes on by seconds or by months, mallory's clock shows what
// she likes, and signed calls are sent again and again, picked and merged in all ways.
// In each state each signature counts at most once, and what has counted on a line
// stays there, unless a merge by cell shows that it goes. AERGO_SEED=n draws one
// history, AERGO_SOAK=1h draws for so long.
func TestTimesThatJump(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	kinds := map[string]int{}
	manyTimes(t, 6, func(t *testing.T, seed uint64) {
		j := &jumps{rng: rand.New(rand.NewPCG(seed, 5)), names: []string{"main"}, which: map[objectstore.Hash]int{},
			paid: map[string]map[int]bool{"main": {}}, shown: map[string]map[int]bool{}, kinds: kinds}
		j.later = newLater(t, seed)
		j.deploy("", "shop", slips)
		j.grant(dd.Writer, "m/*", "mallory")
		for range 40 {
			j.step()
		}
		j.now = j.now.Add(1000 * day)  // or blocks of mallory's lie ahead
		for _, slip := range j.slips { // they have expired, so the ledger forgets that they ran
			j.send("main", slip)
		}
		j.verify()
	})
	t.Logf("%v", kinds)
}

func (j *jumps) owner(branch string) string {
	if strings.HasPrefix(branch, "m/") {
		return "mallory"
	}
	return "alice"
}

func (j *jumps) step() {
	j.Helper()
	j.now = j.now.Add(pickOf(j.rng, time.Second, time.Minute, time.Hour, day, 30*day, 100*day))
	name, from := pickOf(j.rng, j.names...), pickOf(j.rng, j.names...)
	right := j.now
	if j.owner(name) == "mallory" {
		j.now = j.now.Add(pickOf(j.rng, 0, 0, time.Minute, -time.Minute, -time.Hour, -30*day, -100*day, 100*day))
	}
	defer func() { j.now = right }()
	key := keyOf(j.owner(name))
	switch k := j.rng.IntN(12); {
	case k == 0 && len(j.names) < 6:
		n := pickOf(j.rng, "a/", "m/") + fmt.Sprint(len(j.names))
		if _, err := j.CreateBranch(n, from, keyOf(j.owner(n)), false); err != nil {
			j.Fatal(err)
		}
		j.Logf("branch %s from %s", n, from)
		j.names, j.paid[n] = append(j.names, n), maps.Clone(j.paid[from])
	case k == 1:
		_, err := j.Call(ctx, key, repo.Call{Branch: name, Contract: "shop", Action: "gate", Args: args{"open": (j.rng.Int64N(4) + 2) / 3}})
		j.refused("gate", err, "AG0508")
	case k <= 4:
		j.submit(name)
	case k <= 6 && len(j.slips) > 0:
		slip := pickOf(j.rng, j.slips...)
		p, err := j.CherryPick(ctx, key, "", repo.PickOptions{Into: name, Transactions: []string{slip.raw.ID().String()}, Disclose: true, Empty: j.rng.IntN(2) == 0})
		j.Logf("pick %d into %s: %d %v", slip.id, name, p.Included, err)
		if !j.refused("pick", err, "AG0508", "AG0720", "AG0721", "AG0201") {
			j.settled(name, p, false)
		}
	case name != from:
		j.merge(name, from, pickOf(j.rng, repo.MergeOptions{}, byReplay, byCell))
	}
}

// submit sends a new or an old slip to a branch.
func (j *jumps) submit(name string) {
	j.Helper()
	var slip signedSlip
	if len(j.slips) == 0 || j.plain < 50 && j.rng.IntN(3) > 0 {
		key := keyOf("alice")
		q := sqlcontract.Request{Kind: sqlcontract.KindCall, Ledger: j.Ledger().ID(), Contract: "shop", Action: "pay", Account: keys.Account(key), Created: j.now}
		if j.rng.IntN(3) == 0 { // an invoice, which may have been signed before
			slip.id = 50 + j.rng.IntN(10)
			q.Salt, q.Keyed = hashOf(fmt.Sprint("invoice ", slip.id)), true
		} else {
			slip.id = j.plain
			j.plain++
		}
		q.Args, q.Expiry = args{"id": int64(slip.id)}, j.now.Add(pickOf(j.rng, time.Hour, day, 90*day, 390*day))
		var err error
		if slip.raw, err = sqlcontract.New(q, key, nil); err != nil {
			j.Fatal(err)
		}
		j.slips = append(j.slips, slip)
		j.which[slip.raw.ID()] = slip.id
	} else {
		slip = pickOf(j.rng, j.slips...)
	}
	j.send(name, slip)
}

func (j *jumps) send(name string, slip signedSlip) {
	j.Helper()
	a, err := j.Submit(ctx, keyOf(j.owner(name)), name, []sqlcontract.Transaction{slip.raw})
	if j.refused("submit", err, "AG0508") {
		return
	}
	j.Logf("submit %d to %s: %s %v", slip.id, name, a[0].Receipt.Status, a[0].Err)
	if a[0].Err == nil && a[0].Receipt.Status == sqlcontract.StatusOK {
		if j.paid[name][slip.id] {
			j.Fatalf("slip %d ran twice on %s", slip.id, name)
		}
		j.paid[name][slip.id] = true
	}
	j.compare(name)
}

func (j *jumps) merge(name, from string, o repo.MergeOptions) {
	j.Helper()
	o.Into, o.Disclose = name, true
	key, before := keyOf(j.owner(name)), mustBlock(j.story, name).ID
	m, err := j.Merge(ctx, key, from, o)
	if code(err) == "AG0752" {
		if j.kinds["merge AG0752"]++; mustBlock(j.story, name).ID != before {
			j.Fatalf("%s has moved: %v", name, err)
		}
		m, err = j.AllowChanged().Merge(ctx, key, from, o)
	}
	cells := o.Consistent || m.ByCellBecause != ""
	j.Logf("merge %s into %s: %s %v, %d conflicts", from, name, m.Kind, err, len(m.Conflicts))
	if j.refused("merge", err, "AG0508") || m.Kind == "up to date" {
		return
	}
	if m.Kind == "fast-forward" {
		shown := map[int]bool{} // by the merges on the line that the branch goes along
		for at := mustBlock(j.story, from); at.ID != before; at = mustBlock(j.story, at.Parents[0].String()) {
			maps.Copy(shown, j.shown[at.ID.String()])
		}
		for id := range j.paid[name] {
			if !j.paid[from][id] && !shown[id] {
				j.Fatalf("slip %d counted on %s, and is gone by a fast-forward", id, name)
			}
		}
		j.paid[name] = maps.Clone(j.paid[from])
	}
	for m.Block.IsZero() {
		if !slices.ContainsFunc(m.Conflicts, repo.Conflict.Open) {
			j.Fatalf("no block, and nothing to choose: %+v", m.Conflicts)
		}
		j.kinds["conflicts"]++
		if m, err = j.Settle(ctx, key, name, request.Choice{Take: pickOf(j.rng, merge.Ours, merge.Theirs), GiveUp: true}); err != nil {
			j.Fatal(err)
		}
	}
	j.settled(name, m, cells && m.Kind != "fast-forward")
}

// settled notes what a merge or a pick has made of slips.
func (j *jumps) settled(name string, m repo.MergeResult, cells bool) {
	j.Helper()
	j.kinds[m.Kind]++
	for _, v := range m.Verdicts {
		id, ours := j.which[v.Transaction]
		switch {
		case !ours:
		case v.Included && j.paid[name][id]:
			j.Fatalf("slip %d ran twice on %s", id, name)
		case !v.Included && j.paid[name][id] && v.Code != "AG0434":
			j.Fatalf("slip %d counts on %s, and a later block says that it is excluded: %s", id, name, v.Code)
		case v.Included && !m.Block.IsZero():
			j.paid[name][id] = true
		}
	}
	if cells {
		shown := map[int]bool{}
		for _, c := range m.Changes {
			if c.Table == "slip" {
				shown[int(c.Key[0].(int64))] = true
			}
		}
		is := j.read(name)
		for id := range is {
			if is[id] != j.paid[name][id] && !shown[id] {
				j.Fatalf("a merge by cell changes slip %d and does not show it", id)
			}
		}
		j.paid[name], j.shown[m.Block.String()] = is, shown
	}
	j.compare(name)
}

// read gives the slips that count in the state of a branch.
func (j *jumps) read(name string) map[int]bool {
	j.Helper()
	is := map[int]bool{}
	for _, line := range strings.Fields(j.query(name, "SELECT id, n FROM shop.slip WHERE n != 0")) {
		var id, n int
		if _, err := fmt.Sscanf(line, "%d|%d", &id, &n); err != nil || n != 1 {
			j.Fatalf("slip %s on %s (%v)", line, name, err)
		}
		is[id] = true
	}
	if sum, want := j.query(name, "SELECT sum FROM aergo_total.total"), fmt.Sprintln(len(is)); sum != want {
		j.Fatalf("on %s the declared sum is %s, want %s", name, sum, want)
	}
	return is
}

func (j *jumps) compare(name string) {
	j.Helper()
	if is := j.read(name); !maps.Equal(is, j.paid[name]) {
		j.Fatalf("on %s the slips %v count, not %v", name, slices.Sorted(maps.Keys(is)), slices.Sorted(maps.Keys(j.paid[name])))
	}
}

// refused tells whether something was refused, for one of the reasons given.
func (j *jumps) refused(what string, err error, codes ...string) bool {
	j.Helper()
	if err != nil && !slices.Contains(codes, code(err)) {
		j.Fatalf("%s: %v", what, err)
	}
	if err != nil {
		j.kinds[what+" "+code(err)]++
	}
	return err != nil
}
