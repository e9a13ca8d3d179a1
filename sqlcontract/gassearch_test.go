package sqlcontract

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// searchWrites and searchReads are what a random shape is made of. # is a number
// that differs in each repetition, $ one of the tables and views with triggers.
var searchWrites = []string{
	"UPDATE t$ SET n = n + 1 WHERE k = 1;",
	"UPDATE t$ SET n = n + 1;",
	"INSERT INTO v$ VALUES (#, 1);",
	"INSERT INTO v$ SELECT k, 1 FROM many;",
	"INSERT OR REPLACE INTO wide(k) VALUES (#);",
	"INSERT OR IGNORE INTO wide(k) SELECT k FROM many;",
	"UPDATE wide SET c0 = #;",
	"DELETE FROM none WHERE n = #;",
	"INSERT OR REPLACE INTO parent VALUES (#, # / 2);",
	"DELETE FROM parent WHERE k = #;",
	"UPDATE long SET k = k + 100 WHERE k = #;",
	"INSERT INTO one VALUES (1, 1) ON CONFLICT DO UPDATE SET n = #;",
}

var searchReads = []string{
	"(SELECT count(k) FROM (SELECT DISTINCT k + # AS k FROM none))",
	"(SELECT max(k) FROM (SELECT k FROM none ORDER BY n + # LIMIT -1 OFFSET 1))",
	"(SELECT count(*) FROM many, none WHERE many.k + # = none.n)",
	"(SELECT count(*) FROM one WHERE k + # IN (1, 2, n))",
	"(SELECT count(*) FROM one WHERE k + # IN (SELECT n FROM none))",
	"(SELECT count(*) FROM (SELECT sum(n) OVER (ORDER BY n + #) FROM none))",
	"(WITH RECURSIVE r(i) AS (SELECT n FROM none UNION SELECT i + # FROM r) SELECT count(i) FROM r)",
	"(WITH m AS MATERIALIZED (SELECT n + # AS n FROM none) SELECT count(*) FROM m)",
	"(SELECT count(*) FROM (SELECT k FROM one UNION SELECT # EXCEPT SELECT 1))",
	"(SELECT count(*) FROM (SELECT n FROM one GROUP BY k, n + #))",
	"(SELECT count(value) FROM json_each('[#]'))",
	"EXISTS (SELECT 1 FROM none WHERE k = #)",
	"(SELECT n FROM one WHERE k = #)",
	"(SELECT max(octet_length(s || #)) FROM long)",
	"(SELECT count(DISTINCT s || #) FROM long)",
	"(SELECT count(*) FROM (SELECT s FROM long ORDER BY s || # LIMIT -1 OFFSET 1))",
	"(SELECT count(*) FROM long WHERE s > '#')",
	"(SELECT count(*) FROM long AS a, long AS b WHERE a.s = b.s AND a.k < #)",
	"(SELECT sum(s LIKE '%#_') FROM long)",
	"(SELECT count(c0) + max(c1) FROM wide WHERE c2 IS #)",
	"(SELECT sum(k % # = 1) FROM many)",
	"(SELECT count(*) FROM (SELECT * FROM wide ORDER BY c1 + #))",
}

// worstRate is how much more time a unit of gas may take than a typical one.
const worstRate = 3

// A searched shape is a contract with an action that runs until its gas is gone.
// It has triggers on the tables t0 and t1 and on the views v0 and v1.
type searched struct {
	Columns int             // of the table wide
	Length  int             // of the texts in long
	Fires   [4]bool         // the triggers' conditions hold
	Bodies  [5][]searchStep // of the triggers and, last, of the action

	rate float64 // microseconds for a unit of gas
	code string  // of the action's receipt
}

type searchStep struct{ What, Times, Target int }

func (s *searched) step(b *strings.Builder, x searchStep, trigger bool) {
	text := func(form string, i int) string {
		return strings.NewReplacer("#", strconv.Itoa(i+1), "$", strconv.Itoa(x.Target)).Replace(form)
	}
	if x.What < len(searchWrites) {
		for i := range x.Times {
			b.WriteString(text(searchWrites[x.What], i))
		}
		return
	}
	for i := 0; i < x.Times; i += 40 { // an expression is at most so deep
		var sum []string
		for k := i; k < min(x.Times, i+40); k++ {
			sum = append(sum, text(searchReads[x.What-len(searchWrites)], k))
		}
		if trigger {
			b.WriteString("SELECT " + strings.Join(sum, " + ") + ";")
		} else {
			b.WriteString("LET :x = " + strings.Join(sum, " + ") + ";")
		}
	}
}

func (s *searched) source() string {
	var b strings.Builder
	b.WriteString("DIALECT 1;\nCREATE TABLE many (k INTEGER PRIMARY KEY);\nCREATE TABLE none (k INTEGER PRIMARY KEY, n INTEGER);\nCREATE TABLE one (k INTEGER PRIMARY KEY, n INTEGER);\n" +
		"CREATE TABLE long (k INTEGER PRIMARY KEY, s TEXT);\nCREATE INDEX long_s ON long(s);\n" +
		"CREATE TABLE parent (k INTEGER PRIMARY KEY, p INTEGER REFERENCES parent(k) ON DELETE CASCADE);\nCREATE INDEX parent_p ON parent(p);\n" +
		"CREATE TABLE wide (k INTEGER PRIMARY KEY")
	for i := range s.Columns {
		fmt.Fprintf(&b, ", c%d INTEGER", i)
	}
	b.WriteString(");\n")
	for i := range 2 {
		fmt.Fprintf(&b, "CREATE TABLE t%d (k INTEGER PRIMARY KEY, n INTEGER);\nCREATE VIEW v%d AS SELECT k, n FROM one;\n", i, i)
	}
	for i, body := range s.Bodies[:4] {
		if len(body) == 0 {
			continue
		}
		on := fmt.Sprintf("AFTER UPDATE ON t%d", i)
		if i >= 2 {
			on = fmt.Sprintf("INSTEAD OF INSERT ON v%d", i-2)
		}
		when := " WHEN new.k < 0"
		if s.Fires[i] {
			when = ""
		}
		fmt.Fprintf(&b, "CREATE TRIGGER r%d %s%s BEGIN ", i, on, when)
		for _, x := range body {
			s.step(&b, x, true)
		}
		b.WriteString(" END;\n")
	}
	b.WriteString("CREATE ACTION fill(:s TEXT) PUBLIC AS BEGIN\n  INSERT INTO many WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT 1000) SELECT i FROM r;\n" +
		"  INSERT INTO one VALUES (1, 1);\n  INSERT INTO long SELECT k, :s || k FROM many LIMIT 20;\n  INSERT INTO parent SELECT k, k / 2 FROM many WHERE k > 1 AND k < 0;\n")
	for i := range 2 {
		fmt.Fprintf(&b, "  INSERT INTO t%d SELECT k, 1 FROM many LIMIT 9;\n", i)
	}
	b.WriteString("END;\nCREATE ACTION go() PUBLIC AS BEGIN FOR o IN (SELECT k FROM many) DO FOR q IN (SELECT k FROM many) DO ")
	for _, x := range s.Bodies[4] {
		s.step(&b, x, false)
	}
	b.WriteString(" END FOR; END FOR; END;\n")
	return b.String()
}

func randomStep(r *rand.Rand) searchStep {
	what := r.IntN(len(searchWrites))
	if r.IntN(2) == 0 {
		what = len(searchWrites) + r.IntN(len(searchReads))
	}
	return searchStep{what, 1 << r.IntN(7), r.IntN(2)}
}

func randomShape(r *rand.Rand) *searched {
	s := &searched{Columns: 3, Length: 10}
	for range 8 {
		s = s.mutated(r)
	}
	return s
}

// mutated gives a copy with a few changes.
func (s *searched) mutated(r *rand.Rand) *searched {
	c := &searched{Columns: s.Columns, Length: s.Length, Fires: s.Fires}
	for i := range s.Bodies {
		c.Bodies[i] = slices.Clone(s.Bodies[i])
	}
	for range 1 + r.IntN(3) {
		body := &c.Bodies[r.IntN(len(c.Bodies))]
		switch n := len(*body); r.IntN(9) {
		case 0:
			c.Columns = []int{3, 30, 240}[r.IntN(3)]
		case 1:
			c.Length = []int{10, 900, 7000, 60000}[r.IntN(4)]
		case 2:
			c.Fires[r.IntN(4)] = r.IntN(2) == 0
		case 3, 4:
			*body = append(*body, randomStep(r))
		case 5:
			if n > 0 {
				(*body)[r.IntN(n)] = randomStep(r)
			}
		case 6:
			if n > 0 {
				x := &(*body)[r.IntN(n)]
				x.Times = max(1, min(200, []int{x.Times * 4, x.Times * 2, x.Times / 2}[r.IntN(3)]))
			}
		case 7:
			if n > 0 {
				i := r.IntN(n)
				*body = slices.Delete(*body, i, i+1)
			}
		case 8: // a trigger says something only if the action writes to its table or view
			i := r.IntN(4)
			c.Bodies[4] = append(c.Bodies[4], searchStep{i / 2 * 2, 1 << r.IntN(7), i % 2})
		}
	}
	return c
}

// measure runs the shape in a world, as a contract of that name; false if it does
// not compile.
func (s *searched) measure(w *world, name string) bool {
	run := func(txs ...VerifiedTransaction) (status Status) {
		w.now += 1000
		w.number++
		session := w.begin(w.tree)
		for _, tx := range txs {
			r, err := session.Run(tx)
			if err != nil {
				w.t.Fatalf("%v\n%s", err, s.source())
			}
			status = r.Status
		}
		w.commit(session)
		return status
	}
	if run(w.deployTx("mallory", name, s.source(), nil)) != StatusOK {
		return false
	}
	fill := w.request("bob", name, "fill", args{"s": strings.Repeat("a", s.Length)})
	fill.GasLimit = MaxGas
	if run(w.sign("bob", fill)) != StatusOK {
		w.t.Fatalf("the tables cannot be filled:\n%s", s.source())
	}
	took, gas := 0.0, 0.0
	for runs := 0; took < 8_000 && runs < 30; runs++ {
		r := w.request("bob", name, "go", nil)
		r.GasLimit = 20_000
		tx := w.sign("bob", r)
		w.now++
		w.number++
		session := w.begin(w.tree)
		began := cpu(w.t)
		answer, err := session.Run(tx)
		took += cpu(w.t) - began
		gas += float64(answer.Gas)
		if err != nil {
			w.t.Fatalf("%v\n%s", err, s.source())
		}
		s.code = answer.Code
		session.Rollback()
	}
	s.rate = took / gas
	return true
}

// TestGasSearch looks for contracts that take more time than gas: it changes the
// worst shapes that it has found so far. AERGO_SOAK says for how long, and
// AERGO_SEED with which random numbers; times are printed, not judged. With
// AERGO_GASFIT=frames the frames of triggers cost nothing, and it has to find that.
func TestGasSearch(t *testing.T) {
	tier.Slow(t)
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	free := os.Getenv("AERGO_GASFIT") == "frames"
	if free {
		defer func(price uint64) { gasRegister = price }(gasRegister)
		gasRegister = 0
	}
	seed := seed.New(t)
	r := rand.New(rand.NewPCG(seed, 11))
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	typical := 1.0
	if soak > 0 {
		typical = gasTypical(t, 1000)
		t.Logf("seed %d; everyday transfers take %.2f us/gas", seed, typical)
	}
	var best []*searched
	compiled, began := 0, time.Now()
	var w *world
	for round := 0; round < 20 || time.Since(began) < soak; round++ {
		s := randomShape(r)
		if len(best) > 0 && r.IntN(4) > 0 {
			s = best[min(r.IntN(len(best)), r.IntN(len(best)))].mutated(r)
		}
		if len(s.Bodies[4]) == 0 {
			s.Bodies[4] = []searchStep{randomStep(r)}
		}
		if round%20 == 0 { // its memory grows with each contract
			if w != nil {
				w.close()
			}
			w = newWorld(t, "")
		}
		if !s.measure(w, fmt.Sprint("bad", round)) {
			continue
		}
		compiled++
		if soak > 0 && (len(best) == 0 || s.rate > best[0].rate) {
			t.Logf("%4.0f s (%3.0f of the processor), %5d shapes: %7.2f us/gas, %5.1f times the typical: %+v", time.Since(began).Seconds(), cpu(t)/1e6, compiled, s.rate, s.rate/typical, *s)
		}
		if free && s.rate > worstRate*typical { // is it the frames, or something else?
			gasRegister = 1
			priced := *s
			priced.measure(w, fmt.Sprint("priced", round))
			gasRegister = 0
			if priced.rate < s.rate/2 {
				t.Logf("with the price of frames, this shape takes %.1f times the typical", priced.rate/typical)
				return
			}
		}
		best = append(best, s)
		slices.SortStableFunc(best, func(a, b *searched) int { return cmp.Compare(b.rate, a.rate) })
		best = best[:min(len(best), 24)]
	}
	if compiled < 10 {
		t.Errorf("%d shapes compile: the search says little", compiled)
	}
	if free {
		t.Error("the price of frames is zero, and no shape shows it")
	}
}
