package sim

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"
)

// Prices of Amazon in us-east-1, in dollars, without discounts.
const (
	PriceWrite = 0.005 / 1000  // PUT and LIST of S3 Standard
	PriceRead  = 0.0004 / 1000 // GET
	PriceMonth = 0.023         // a GB in S3 for a month
	priceOut   = 0.09          // a GB to the internet
	priceCore  = 26.5          // a core of EC2 c7g for a month
)

const (
	sample   = 3_000_000 // calls in a run
	month    = 30 * 24 * 3600
	network  = 125e6 // bytes that a host can receive, and send, in a second
	maxRate  = 1e7   // calls a second. Above it, a run would be shorter than a relay
	maxRelay = 300   // transfers that real ledgers repeat
)

// day has the rate in each quarter of a day, as a share of the peak.
var day = []float64{1, 0.6, 0.2, 0.6}

// Question is what a report answers.
type Question struct {
	Load
	Cores int     // of each host
	Peak  float64 // calls a second for which the month is computed; 0: the most that break nothing

	sample int // fewer calls, for tests
}

func (l Load) valid() error {
	if l.Ledgers < 2 || l.Ledgers > 1_000_000 || l.Ledgers%2 != 0 || l.Hosts < 1 || l.Hosts > 1000 || !(l.Skew >= 0 && l.Skew <= 2) || !(l.Transfers >= 0 && l.Transfers <= 1) {
		return fmt.Errorf("choose an even number of ledgers up to 1000000, 1 to 1000 hosts, a skew from 0 to 2, and a share of transfers from 0 to 1")
	}
	return nil
}

// limit is something that can break.
type limit struct {
	what string
	used func(result) float64 // 1: all of it
	rate float64              // calls a second at which it breaks
}

// limits returns what can break, the first one first.
func (w *world) limits(cores int) []limit {
	list := []limit{
		{what: "one core of the busiest branch", used: func(r result) float64 { return r.branch / 1e6 / r.seconds }},
		{what: "the cores of the busiest host", used: func(r result) float64 { return r.busiest[CPU] / 1e6 / r.seconds / float64(cores) }},
		{what: "1 Gbit/s of the busiest host", used: func(r result) float64 {
			return max(r.busiest[In], r.busiest[Out]+r.busiest[Stored]) / r.seconds / network
		}},
	}
	runs := map[float64]result{} // the searches begin with the same rates
	for i := range list {
		low, high := 1.0, maxRate
		for high > 1.02*low {
			rate := math.Sqrt(low * high)
			if _, done := runs[rate]; !done {
				runs[rate] = w.run(rate, true)
			}
			if list[i].used(runs[rate]) > 1 {
				high = rate
			} else {
				low = rate
			}
		}
		if list[i].rate = low; high == maxRate {
			list[i].rate = maxRate
		}
	}
	slices.SortStableFunc(list, func(a, b limit) int { return int(a.rate - b.rate) })
	return list
}

// Report simulates a load, and prints the tables, their check and the figures. It fails if the load is larger than a check, and
// the tables have passed none.
func Report(ctx context.Context, to io.Writer, t Tables, q Question) error {
	if err := q.valid(); err != nil {
		return err
	}
	if q.Cores < 1 || q.Peak != 0 && !(q.Peak >= 1 && q.Peak <= maxRate) {
		return fmt.Errorf("choose at least one core, and 1 to %.0f calls a second", maxRate)
	}
	out := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	defer out.Flush()
	say := func(format string, args ...any) { fmt.Fprintf(out, format+"\n", args...) }
	t.PrintCosts(out)
	if failed := t.PrintCheck(out); failed != nil && (q.Ledgers > CheckLedgers || q.Hosts > CheckHosts) {
		return fmt.Errorf("%w, so there are no figures for more than %d ledgers or %d hosts. To measure and check again: make scale", failed, CheckLedgers, CheckHosts)
	}

	q.sample = cmp.Or(q.sample, sample)
	w := newWorld(q.Load, t.Measured, q.sample)
	say("\n%d ledgers on %d hosts with %d cores. Skew %g, %g %% transfers between ledgers, seed %d.", q.Ledgers, q.Hosts, q.Cores, q.Skew, 100*q.Transfers, q.Seed)
	limits := w.limits(q.Cores)
	if q.Peak == 0 {
		q.Peak = limits[0].rate
	}
	peak := w.run(q.Peak, true)
	say("\nWhat breaks first\tat calls a second\tused at %s", figure(q.Peak))
	for _, l := range limits {
		say("  %s\t%s%s\t%.0f %%", l.what, figure(l.rate), map[bool]string{true: " or more"}[l.rate == maxRate], 100*l.used(peak))
	}
	calls := q.Peak * peak.seconds
	say("\nAt that peak a call takes %s us of a host's CPU: %s calls a second for each core.", figure(peak.total[CPU]/calls), figure(calls/peak.total[CPU]*1e6))
	say("The busiest ledger gets %.2g %% of the calls. 100 calls wake %s ledgers. A host of small ledgers needs %s MB.", 50*w.weights[0], figure(100*peak.total[Wakings]/calls), figure(t.Memory))
	say("\nOperation\tfor 100 calls\tshare of the hosts' CPU\tof PUT and LIST")
	for op, n := range peak.counts {
		share := func(name string) float64 { return 100 * n * w.costs[op][name] / peak.total[name] }
		say("  %s\t%s\t%.0f %%\t%.0f %%", Operations[op].Name, figure(100*n/calls), share(CPU), share(Writes))
	}

	var sum Cost
	calls = 0
	for _, share := range day {
		r := w.run(share*q.Peak, true)
		sum, calls = sum.Plus(month/float64(len(day))/r.seconds, r.total), calls+month/float64(len(day))*share*q.Peak
	}
	say("\nA month with days and nights\t%s calls\tdollars", figure(calls))
	dollars := 0.0
	for _, line := range []struct {
		what, unit    string
		amount, price float64
	}{
		{"hosts", "cores", float64(q.Hosts * q.Cores), priceCore},
		{"PUT and LIST", "requests", sum[Writes], PriceWrite},
		{"GET", "requests", sum[Reads], PriceRead},
		{"sent to the store, if all stays for a month", "GB", sum[Stored] / 1e9, PriceMonth},
		{"from clients", "GB", sum[In] / 1e9, 0},
		{"to clients", "GB", sum[Out] / 1e9, priceOut},
	} {
		dollars += line.amount * line.price
		say("  %s\t%s %s\t%s", line.what, figure(line.amount), line.unit, figure(line.amount*line.price))
	}
	say("  together\t\t%s\n  for a million calls\t\t%s", figure(dollars), figure(dollars/calls*1e6))

	relays, arrived, err := replay(ctx, peak.rounds)
	if arrived > 0 {
		say("\nTwo real ledgers repeated the first %d relays of the busiest ledger in virtual time: all %d transfers arrived.", relays, arrived)
	}
	return err
}

// replay repeats the first relays with the real code of links.
func replay(ctx context.Context, rounds []int) (relays, arrived int, err error) {
	p, _, err := NewPair(ctx, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		return 0, 0, err
	}
	defer p.Close()
	for ; relays < min(len(rounds), 10) && arrived+rounds[relays] <= maxRelay; relays++ {
		if _, err := p.Transfers(ctx, 0, rounds[relays]); err != nil {
			return 0, 0, fmt.Errorf("repeating a relay with real ledgers: %w", err)
		}
		arrived += rounds[relays]
	}
	return relays, arrived, nil
}

// PrintCosts prints the tables, with tabs between the columns.
func (m Measured) PrintCosts(to io.Writer) {
	fmt.Fprintf(to, "Cost tables %s, measured on %s\n  \t%s\t\n", m.Digest(), m.Machine, strings.Join(Columns, "\t"))
	for _, op := range Operations {
		fmt.Fprintf(to, "  %s", op.Name)
		for _, name := range Columns {
			fmt.Fprintf(to, "\t%s", figure(m.Costs[op.Name][name]))
		}
		fmt.Fprintf(to, "\t%s\n", op.What)
	}
	for _, g := range m.Gossip {
		fmt.Fprintf(to, "  Gossip of %d machines: each sends %s bytes a minute, and all miss a dead one after %d s.\n", g.Machines, figure(float64(g.Bytes)), g.Seconds)
	}
}

// PrintCheck prints the result of Compare, with tabs between the columns, and returns its error.
func (t Tables) PrintCheck(to io.Writer) error {
	list, err := t.Compare()
	if c := t.Check; c != nil {
		fmt.Fprintf(to, "\nA real run: %d calls to %d ledgers on %d hosts. A fixed computation took %.2f times as long as for the tables.\n", c.Calls, c.Load.Ledgers, c.Load.Hosts, c.Yard/t.Yard)
		fmt.Fprintf(to, "  for a call\tforecast\treal\tmiss\n")
	}
	for _, c := range list {
		fmt.Fprintf(to, "  %s\t%.4g\t%.4g\t%+.0f %%\n", c.What, c.Forecast, c.Real, 100*c.Miss())
	}
	if err != nil {
		fmt.Fprintf(to, "NOT CHECKED: %v.\n", err)
	}
	return err
}

// figure rounds a number to two digits, because a forecast has no more, and separates the thousands.
func figure(n float64) string {
	n, _ = strconv.ParseFloat(strconv.FormatFloat(n, 'g', 2, 64), 64)
	text := strconv.FormatFloat(n, 'f', -1, 64)
	for i := len(text) - 3; n >= 1000 && i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
