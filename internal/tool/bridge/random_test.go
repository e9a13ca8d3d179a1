package bridge_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/bridge"
	"github.com/aergo-git/aergo-git/ledger/proof"
	cells "github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// rules are what keeps the sum of the coins. edits take a rule out of the template. A rule that is not kept by the template or by
// the owner of a link is kept by the engine, and only the model can leave it out.
var rules = []struct {
	name   string
	edits  []string
	engine bool
}{
	{name: "once", edits: []string{"INSERT INTO received", "INSERT OR IGNORE INTO received"}},
	{name: "settled once", edits: []string{"INSERT INTO settled", "INSERT OR IGNORE INTO settled"}},
	{name: "before the deadline", edits: []string{"REQUIRE @time <= :sent.deadline", "REQUIRE 1"}},
	{name: "absent after the deadline", edits: []string{"REQUIRE :absent.@time > :s.deadline", "REQUIRE 1"}},
	{name: "append only", edits: []string{") APPEND ONLY;", ");", "OWNER MAY NOT (WRITE);", ""}},
	{name: "pinned code"},
	{name: "limit a day"},
	{name: "one branch", engine: true},
	{name: "claims stay", engine: true},
	{name: "proven is published", engine: true},
}

// soak is how long the random tests go on after their usual rounds.
func soak() time.Time {
	d, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	return time.Now().Add(d)
}

func TestTheModelMakesNoMoney(t *testing.T) {
	tier.Slow(t)
	n, end := seed.New(t), soak()
	i := uint64(0)
	for ; i < 500 || time.Now().Before(end); i++ {
		h := history(n+i, 120)
		if how := breaks(newModel("", h), h); how != "" {
			t.Fatal(how)
		}
	}
	t.Logf("%d histories", i)
}

// TestEachRuleIsNeeded lets the model find a history that makes money without a rule. The same history makes money on real
// repositories without the rule, and none with it.
func TestEachRuleIsNeeded(t *testing.T) {
	tier.Slow(t)
	for _, rule := range rules {
		t.Run(rule.name, func(t *testing.T) {
			tried := 0
			for n := uint64(0); n < 2000 && tried < 10; n++ {
				h := history(n, 120)
				if has(h, lie) != (rule.name == "limit a day") || breaks(newModel(rule.name, h), h) == "" {
					continue
				}
				h, tried = shortest(h, rule.name), tried+1
				if how := breaks(newReal(t, "", nil, h), h); how != "" {
					t.Fatalf("with all rules %s", how)
				}
				if rule.engine && tried == 3 || !rule.engine && breaks(newReal(t, rule.name, rule.edits, h), h) != "" {
					t.Logf("history %d: %+v", n, h)
					return
				}
			}
			t.Fatalf("the rule is not missed; %d histories broke the model", tried)
		})
	}
}

// TestRandomHistoriesMakeNoMoney also demands that no coin is lost: in the end, a relay settles all of them.
func TestRandomHistoriesMakeNoMoney(t *testing.T) {
	tier.Slow(t)
	n, end := seed.New(t), soak()
	done := map[op]int{}
	for i := uint64(0); !t.Failed() && (i < 4 || time.Now().Before(end)); i++ {
		t.Run(fmt.Sprint(n+i), func(t *testing.T) {
			h := history(n+i, 70)
			w := newReal(t, "", nil, h)
			w.done = done
			if how := breaks(w, h); how != "" {
				t.Fatal(how)
			}
			home, guest := w.ledgers[0].company, w.ledgers[1].company
			if !has(h, lie) && !has(h, cheat) {
				home.pass(time.Minute)
				for _, t := range append(sure(bridge.Relay(ctx, home.Side, guest.Side, "coin")), sure(bridge.Relay(ctx, guest.Side, home.Side, "coin"))...) {
					if t.State == bridge.Sent {
						home.Errorf("%+v is not settled", t)
					}
				}
				if sum := home.held() + guest.held(); sum != w.supply {
					t.Errorf("%d coins are lost", w.supply-sum)
				}
			}
			home.verify()
			guest.verify()
		})
	}
	t.Logf("steps that succeeded: %v", done)
}

type realLedger struct {
	*company
	lines  [2]string
	ids    []string
	proofs []proof.Parts
	last   objectstore.Hash // the block of the last call that succeeded on eu
}

// real plays histories on repositories.
type real struct {
	without, source string
	supply          int64
	ledgers         [2]*realLedger
	steps           int
	done            map[op]int
}

func newReal(t *testing.T, without string, edits []string, h []step) *real {
	w := &real{without: without, source: strings.NewReplacer(edits...).Replace(coin), done: map[op]int{}}
	home, guest := pair(t, w.source)
	if limit := int64(dayLimit); has(h, lie) && without != "limit a day" {
		home.link(guest, &limit)
	}
	for i, c := range []*company{home, guest} {
		w.ledgers[i] = &realLedger{company: c, lines: [2]string{"main", c.branch("eu")}}
	}
	w.supply = home.held()
	return w
}

// proof proves a row under a new head of a ledger, or under an older one.
func (l *realLedger) proof(s step, table string, pk ...any) (p proof.Parts, ok bool) {
	if s.of < 2 {
		l.proofs, s.back = append(l.proofs, l.prove(l.lines[s.of], table, pk...)), 0
	}
	if p, ok = fromEnd(l.proofs, s.back); ok {
		p.Argument = sure(proof.Argument(l.Ledger(), p.Block, "coin", table, pk))
	}
	return p, ok
}

func (w *real) play(s step) {
	l, other := w.ledgers[s.ledger], w.ledgers[1-s.ledger]
	l.pass(time.Duration(s.seconds) * time.Second)
	w.steps++
	if err := w.try(s, l, other); err == nil {
		if w.done[s.op]++; s.on == 1 && slices.Contains([]op{send, receive, refund, confirm}, s.op) {
			l.last = l.head(l.lines[1])
		}
	} else if fault.Of(err) == nil || fault.IsLocalFailure(err) {
		l.Fatalf("%+v: %v", s, err)
	}
	if s.op == merge || s.op == byCell {
		l.lines[1] = l.branch(fmt.Sprint("eu", w.steps))
	}
}

func (w *real) try(s step, l, other *realLedger) (err error) {
	on, eu, nothing := l.lines[s.on], l.lines[1], fault.New("AG0000", "", "there is nothing to try")
	switch s.op {
	case send:
		reference := fmt.Sprint(len(l.ids))
		l.ids = append(l.ids, l.owner+":"+reference)
		return l.try(on, "coin.send", args{"ledger": other.id, "to": other.owner, "amount": s.amount, "seconds": life, "reference": reference})
	case receive:
		id, _ := fromEnd(other.ids, s.back)
		if p, ok := other.proof(s, "sent", id); ok {
			return l.claim(on, "receive", p)
		}
		return nothing
	case refund, confirm:
		id, _ := fromEnd(l.ids, s.back)
		if p, ok := other.proof(s, "received", l.id, id); ok {
			return l.claim(on, string(s.op), p)
		}
		return nothing
	case merge:
		_, err = l.Merge(ctx, l.Key, eu, repo.MergeOptions{Into: "main", Automatic: true, NoFF: s.back == 0})
	case pull:
		_, err = l.Merge(ctx, l.Key, "main", repo.MergeOptions{Into: eu, Automatic: true})
	case byCell:
		var res repo.MergeResult // in conflicts, the merger takes a side whatever it costs
		if res, err = l.Merge(ctx, l.Key, eu, repo.MergeOptions{Into: "main", Consistent: true, NoFF: true}); len(res.Conflicts) > 0 {
			_, err = l.Settle(ctx, l.Key, "main", request.Choice{Take: []cells.Side{cells.Theirs, cells.Ours}[s.on], GiveUp: true})
			_ = l.AbortMerge("main") // if it is still open
		}
	case pick:
		_, err = l.CherryPick(ctx, l.Key, l.last.String(), repo.PickOptions{Into: "main"})
	case revert:
		_, err = l.Revert(ctx, l.Key, l.head("main").String(), repo.RevertOptions{Into: "main"})
	case undo:
		_, err = l.Undo(ctx, l.Key, "main", 1, "")
	case cheat:
		l.ids = append(l.ids, fmt.Sprint("x", len(l.ids)))
		if l.cheat("main", w.source, l.ids[len(l.ids)-1], other.company, s.amount); w.without == "pinned code" {
			other.link(l.company, nil)
		}
	case lie:
		home, guest := w.ledgers[0], w.ledgers[1]
		number := uint64(1000 + w.steps)
		if s.back == 2 { // a fork
			number = sure(guest.Ledger().Branch("main")).Number
		}
		return home.claim("main", "receive", guest.forge(guest.Key, home.company, fmt.Sprint("lie", w.steps), s.amount, number))
	}
	return err
}

func (w *real) made() int64 {
	sum := -w.supply
	for i, l := range w.ledgers {
		sum += l.held()
		ended := map[any]bool{}
		for _, row := range w.ledgers[1-i].table("received") {
			ended[row[1]] = true
		}
		for _, row := range l.table("settled") {
			ended[row[0]] = ended[row[0]] || row[1] == bridge.CameBack
		}
		for _, row := range l.table("sent") {
			if !ended[row[0]] && row[0].(string)[0] != 'x' { // a cheater's row is not on its way
				sum += row[5].(int64)
			}
		}
	}
	return sum
}
