// Command aergo-sim simulates many ledgers on many hosts: see docs/explanation/scale.md.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"

	"github.com/aergo-git/aergo-git/internal/tool/sim"
)

func main() {
	var q sim.Question
	flag.IntVar(&q.Ledgers, "ledgers", sim.CheckLedgers, "number of ledgers")
	flag.IntVar(&q.Hosts, "hosts", sim.CheckHosts, "number of hosts, which share a store")
	flag.IntVar(&q.Cores, "cores", 4, "cores of each host")
	flag.Float64Var(&q.Skew, "skew", 1, "exponent of Zipf's law; with 0, all ledgers are equally busy")
	flag.Float64Var(&q.Transfers, "transfers", 0.1, "share of the calls that send coins to another ledger")
	flag.Float64Var(&q.Peak, "calls", 0, "calls a second at the peak of a day (default: the most that break nothing)")
	flag.Uint64Var(&q.Seed, "seed", 1, "the same seed gives the same figures")
	file := flag.String("tables", "", "take the cost tables from this `file` (default: those that come with the program)")
	if flag.Parse(); flag.NArg() > 0 {
		flag.Usage()
		os.Exit(2)
	}
	t, err := sim.Read(*file)
	if err == nil {
		err = sim.Report(context.Background(), os.Stdout, t, q)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "aergo-sim:", err)
		os.Exit(1)
	}
}
