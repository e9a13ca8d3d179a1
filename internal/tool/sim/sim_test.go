package sim

import (
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func tables(t *testing.T) Tables {
	t.Helper()
	is, err := Read("")
	if err != nil {
		t.Fatal(err)
	}
	return is
}

func near(t *testing.T, what string, got, want, share float64) {
	t.Helper()
	if !(math.Abs(got-want) <= share*want) {
		t.Errorf("%s: %g, not %g", what, got, want)
	}
}

// TestLoad: the calls follow Zipf's law, and the pairs of a script get the same calls.
func TestLoad(t *testing.T) {
	tier.Slow(t)
	const n = 200_000
	l := Load{Ledgers: 2000, Hosts: 300, Skew: 1, Transfers: 0.1, Seed: 7}
	lives, transfers := make([][]Call, l.Ledgers/2), 0.0
	for _, c := range l.Draw(n) {
		lives[c.Ledger/2] = append(lives[c.Ledger/2], Call{Ledger: c.Ledger % 2, Transfer: c.Transfer})
		if c.Transfer {
			transfers++
		}
	}
	near(t, "transfers", transfers, 0.1*n, 0.02)
	near(t, "calls of the first pair", float64(len(lives[0])), n/7.485, 0.03) // the 1000th harmonic number
	near(t, "calls of the tenth pair", float64(len(lives[9])), n/74.85, 0.1)
	for i, life := range lives[Scripts:] {
		if first := lives[i%Scripts]; !slices.Equal(life, first[:min(len(life), len(first))]) {
			t.Fatalf("pair %d leaves its script", i+Scripts)
		}
	}
	if used := slices.Compact(slices.Sorted(slices.Values(l.Place()))); len(used) < 295 || used[len(used)-1] >= 300 {
		t.Errorf("the ledgers are on these hosts: %v", used)
	}
}

// TestOperations plays loads on one host whose operations can be counted by hand.
func TestOperations(t *testing.T) {
	const most = tenant.MostOpen
	inTurn := func(ledgers, times int) (calls []Call) {
		for i := range ledgers * times {
			calls = append(calls, Call{At: float64(i), Ledger: int32(i % ledgers)})
		}
		return calls
	}
	for name, c := range map[string]struct {
		calls []Call
		rate  float64
		want  counts
	}{
		"all stay open":  {inTurn(most, 3), 100, counts{opCall: 3 * most, opCopy: most}},
		"one too many":   {inTurn(most+1, 3), 100, counts{opCall: 3 * (most + 1), opCopy: most + 1, opWake: 2 * (most + 1)}},
		"every 20 s":     {inTurn(1, 3), 1.0 / 20, counts{opCall: 3, opCopy: 1, opPause: 2}},
		"every 100 s":    {inTurn(1, 3), 1.0 / 100, counts{opCall: 3, opCopy: 1, opWake: 2}},
		"every two days": {inTurn(1, 3), 1.0 / 172800, counts{opCall: 3, opCopy: 3}},
		"a long log":     {inTurn(1, 2500), 1, counts{opCall: 2500, opCopy: 1, opBase: 2}},
		"two transfers":  {append(inTurn(1, 3), Call{3, 1, true}, Call{4, 0, true}), 1, counts{opCall: 3, opCopy: 2, opTransfer: 2, opRead: 3}},
	} {
		w := newWorld(Load{Ledgers: 100, Hosts: 1}, Measured{}, 0)
		w.calls = c.calls
		got := w.run(c.rate, false).counts
		if got[opSecond] = 0; got != c.want {
			t.Errorf("%s: %v, not %v", name, got, c.want)
		}
	}
}

// TestLimits compares the model with what arithmetic gives for simple tables.
func TestLimits(t *testing.T) {
	// Equally busy ledgers: a call finds its ledger open as often as the open ones are a share of all.
	w := newWorld(Load{Ledgers: 4 * tenant.MostOpen, Hosts: 1}, Measured{Costs: map[string]Cost{"wake": {CPU: 100_000}}}, 40_000)
	random := rand.New(rand.NewPCG(1, 1))
	for i := range w.calls { // Draw lets the two ledgers of a pair take turns
		w.calls[i].Ledger = random.Int32N(int32(w.Ledgers))
	}
	first := w.limits(3)[0]
	if near(t, "calls a second", first.rate, 3/(0.1*3/4), 0.05); !strings.Contains(first.what, "cores of the busiest host") {
		t.Error(first.what)
	}
	// Two busy ledgers: each owner makes a block for each push, and spends the rest of the time on further calls.
	w = newWorld(Load{Ledgers: 2, Hosts: 1}, Measured{Costs: map[string]Cost{"call": {Making: 31_000}, "call+": {Making: 1000}}}, 40_000)
	first = w.limits(1)[0]
	if near(t, "calls a second", first.rate, 2*(1-0.03/pushTime)/0.001, 0.05); !strings.Contains(first.what, "branch") {
		t.Error(first.what)
	}
}

// TestRefusal: only tables that have foretold a real run give large figures.
func TestRefusal(t *testing.T) {
	tier.Slow(t)
	if _, err := tables(t).Compare(); err != nil {
		t.Fatal("the tables of the program:", err)
	}
	for words, spoil := range map[string]func(*Tables){
		"no real run":      func(t *Tables) { t.Check = nil },
		"changed after":    func(t *Tables) { t.Costs["call+"][Making]++ },
		"fewer than":       func(t *Tables) { t.Check.Load.Hosts-- },
		`"host us" misses`: func(t *Tables) { t.Check.Total[CPU] *= 1.6 },
		`"GET" misses`:     func(t *Tables) { t.Check.Total[Reads] /= 1.6 },
		`"B in" misses`:    func(t *Tables) { delete(t.Check.Total, In) },
	} {
		is := tables(t)
		spoil(&is)
		for _, l := range []Load{{Ledgers: CheckLedgers + 2, Hosts: 1}, {Ledgers: 2, Hosts: CheckHosts + 1}} {
			var out strings.Builder
			err := Report(t.Context(), &out, is, Question{Load: l, Cores: 1, sample: 1000})
			if err == nil || !strings.Contains(err.Error(), words) || strings.Contains(out.String(), "breaks") {
				t.Errorf("%s: %v\n%s", words, err, &out)
			}
		}
	}
}

// TestReport: a seed decides the whole report.
func TestReport(t *testing.T) {
	tier.Slow(t)
	report := func(seed uint64) string {
		var out strings.Builder
		q := Question{Load: Load{Ledgers: 2000, Hosts: 5, Skew: 1, Transfers: 0.1, Seed: seed}, Cores: 1, Peak: 300, sample: 20_000}
		if err := Report(t.Context(), &out, tables(t), q); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	first := report(1)
	if again := report(1); again != first || !strings.Contains(first, "transfers arrived") || strings.Contains(first, "NaN") {
		t.Errorf("%s\n%s", first, again)
	}
	_, figures, _ := strings.Cut(first, "What breaks")
	if strings.HasSuffix(report(2), figures) {
		t.Error("the seed changes no figure")
	}
}

// TestThePageHasTheseTables: after new measurements, the page needs new figures.
func TestThePageHasTheseTables(t *testing.T) {
	page, err := os.ReadFile("../../../docs/explanation/scale.md")
	if digest := tables(t).Digest(); err != nil || !strings.Contains(string(page), digest) {
		t.Errorf("docs/explanation/scale.md does not show the tables %s: %v", digest, err)
	}
}
