package main

import (
	"cmp"
	"compress/flate"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"text/tabwriter"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/tool/sim"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/sync"
)

// tablesFile names the file to which costs writes the tables of aergo-sim, and to which scale adds their check.
const tablesFile = "AERGO_TABLES"

// costs measures each operation of the simulation alone, on one host with a few ledgers. It needs Linux, and the folder of the module.
func costs(b *bench) {
	const sleeping = tenant.MostOpen + 8
	f := newFleet(b, 1, 2*sleeping+4)
	defer f.close()
	t := sim.Tables{Measured: sim.Measured{Machine: fmt.Sprintf("%s/%s, %s", runtime.GOOS, runtime.GOARCH, time.Now().Format(time.DateOnly)), Costs: map[string]sim.Cost{}}}
	c := t.Costs
	// row notes the cost of one of n operations. The total also has the other operations, which are taken off.
	row := func(name string, n float64, total sim.Cost, others map[string]float64) {
		for other, times := range others {
			total = total.Plus(-times, c[other])
		}
		c[name] = sim.Cost{}
		for column, sum := range total {
			c[name][column] = max(0, math.Round(100*sum/n)/100)
		}
	}
	// work measures what the owners do n times, and then what the host does for it.
	work := func(pair, n int, do func(i int) ([]sim.Request, error)) sim.Cost {
		var list []sim.Request
		making := costOf(1, func() {
			for i := range n {
				list = append(list, must(do(i))...)
			}
		})
		total := f.measure(func() { f.send(pair, list) })
		total[sim.Making] = float64(making.cpu.Microseconds())
		return total
	}

	// Each of the sleeping ledgers gets a call in turn, so each call opens a ledger and closes another.
	turn := func(p *sim.Pair, first, times int) sim.Cost {
		return f.measure(func() {
			for range times {
				list := append(must(p.Calls(f.ctx, 0, 1)), must(p.Calls(f.ctx, 1, 1))...)
				for i := range sleeping / 2 {
					f.send(first+i, list)
				}
			}
		})
	}
	p, first := f.pair(), f.pair()
	f.send(0, must(first.Transfers(f.ctx, 0, 1)))
	turn(f.pair(), 2+sleeping/2, 1)                  // now the host is full
	copies, wakings := turn(p, 2, 1), turn(p, 2, 17) // in 17 turns, a ledger stores its state once, and Pebble compacts it
	t.Memory = f.memory()

	calls := func(p *sim.Pair, side, n int) func(int) ([]sim.Request, error) {
		return func(int) ([]sim.Request, error) { return p.Calls(f.ctx, side, n) }
	}
	f.send(0, must(first.Transfers(f.ctx, 0, 1))) // now both ledgers are open
	row("call", 900, work(0, 900, calls(first, 0, 1)), nil)
	row("base", 1, work(0, 100, calls(first, 0, 1)), map[string]float64{"call": 100})
	row("call+", 50*99, work(0, 50, calls(first, 1, 100)), map[string]float64{"call": 50})
	c["base"][sim.Making] = 0
	for _, name := range []string{"copy", "wake"} {
		total, n := copies, float64(sleeping)
		if name == "wake" {
			total, n = wakings, 17*n
		}
		row(name, n, total, map[string]float64{"call": n})
	}
	// The fetches of the next transfer have all these blocks.
	late := must(first.Transfers(f.ctx, 0, 1))
	f.send(0, late)
	fetch := func(q sim.Request) sim.Cost {
		return f.measure(func() { f.send(0, slices.Repeat([]sim.Request{q}, 10)) })
	}
	row("read", 10*1000, fetch(late[1]), nil)
	row("read+", 10*50*99, fetch(late[3]), map[string]float64{"read": 10 * 50})

	p = f.pair()
	transfers := func(n int) func(int) ([]sim.Request, error) {
		return func(i int) ([]sim.Request, error) { return p.Transfers(f.ctx, i%2, n) }
	}
	f.send(1, must(p.Transfers(f.ctx, 0, 1)))
	row("transfer", 100, work(1, 100, transfers(1)), nil)
	row("transfer+", 20*19, work(1, 20, transfers(20)), map[string]float64{"transfer": 20})
	row("second", 11, f.measure(func() { time.Sleep(11 * time.Second) }), nil)
	row("pause", 1, work(1, 1, calls(p, 0, 1)), map[string]float64{"call": 1})
	c["pause"] = sim.Cost{sim.Writes: c["pause"][sim.Writes]} // one push is too little to measure CPU time
	t.Yard = f.yard()

	test := exec.Command("go", "test", "-vet=off", "-count=1", "-v", "-run", "TestManyMachines", "./internal/server/peers/gossip")
	test.Env = append(os.Environ(), "AERGO_SOAK=1s")
	for line := range strings.Lines(string(must(test.Output()))) {
		var g sim.Gossip
		_, line, _ = strings.Cut(line, ": ")
		if _, err := fmt.Sscanf(line, "%d machines: %d bytes a minute, missed after %d s", &g.Machines, &g.Bytes, &g.Seconds); err == nil {
			t.Gossip = append(t.Gossip, g)
		}
	}
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	t.PrintCosts(out)
	check(out.Flush())
	if file := os.Getenv(tablesFile); file != "" {
		check(t.Write(file))
	}
}

// The real run has so many clients, and takes so many calls at a time. One client sends all calls of a pair among them.
const clients, atOnce = 4, 30

// scale runs three hosts with a load of the simulation, and compares them with its forecast: go run ./bench scale 10000.
func scale(b *bench) {
	file := os.Getenv(tablesFile)
	t := must(sim.Read(file))
	load := sim.Load{Ledgers: cmp.Or(b.count, 1000) &^ 1, Hosts: sim.CheckHosts, Skew: 1, Transfers: 0.1, Seed: uint64(time.Now().Unix())}
	f := newFleet(b, load.Hosts, load.Ledgers)
	defer f.close()
	f.placed = load.Place()

	calls := load.Draw(load.Ledgers * 6 / 10)
	var pairs [sim.Scripts]*sim.Pair
	var scripts [sim.Scripts][][]sim.Request
	requests, had := make([][]sim.Request, len(calls)), map[int32]int{}
	for i := range pairs {
		pairs[i] = f.pair()
	}
	for i, c := range calls {
		pair, do := c.Ledger/2, (*sim.Pair).Calls
		if c.Transfer {
			do = (*sim.Pair).Transfers
		}
		s := pair % sim.Scripts
		if had[pair] == len(scripts[s]) {
			scripts[s] = append(scripts[s], must(do(pairs[s], f.ctx, int(c.Ledger%2), 1)))
		}
		requests[i] = scripts[s][had[pair]]
		had[pair]++
	}
	began := time.Now()
	total := f.measure(func() {
		for from := 0; from < len(calls); from += atOnce {
			var next atomic.Int64
			var order []int32
			byPair := map[int32][]sim.Request{}
			for i, c := range calls[from:min(from+atOnce, len(calls))] {
				if byPair[c.Ledger/2] == nil {
					order = append(order, c.Ledger/2)
				}
				byPair[c.Ledger/2] = append(byPair[c.Ledger/2], requests[from+i]...)
			}
			sideBySide(clients, func(client int) {
				for k := int(next.Add(1)) - 1; k < len(order); k = int(next.Add(1)) - 1 {
					for _, q := range byPair[order[k]] {
						f.ask(client, int(order[k]), q)
					}
				}
			})
			f.timeYardstick()
		}
	})
	t.Check = &sim.Check{Tables: t.Digest(), Load: load, Calls: len(calls), Seconds: time.Since(began).Seconds(), Yard: f.yard(), Memory: f.memory(), Total: total}
	out := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	failed := t.PrintCheck(out)
	if check(out.Flush()); file != "" {
		check(errors.Join(t.Write(file), failed))
	}
}

// fleet is hosts in processes of their own, with one core each, and their store.
type fleet struct {
	ctx     context.Context
	start   time.Time // of the pairs
	store   *countingS3
	hosts   []*running
	clients [clients][]*sync.Client // by host
	placed  []int32
	in, out atomic.Int64 // bytes of the hosts' clients
	sent    int          // requests
	yards   []float64
	ends    []func()
}

// newFleet starts hosts with empty disks, and fills their store with copies of a new sim.Pair.
func newFleet(b *bench, hosts, ledgers int) *fleet {
	f := &fleet{ctx: context.Background(), start: time.Now().Add(-time.Hour), placed: make([]int32, ledgers), store: &countingS3{folders: map[string]map[string][]byte{}, used: sim.Cost{}}}
	ready := false
	defer func() {
		if !ready {
			f.close()
		}
	}()
	s3, transport := httptest.NewServer(f.store), http.DefaultTransport.(*http.Transport)
	dial := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		return countingConn{c, f}, err
	}
	f.ends = append(f.ends, s3.Close, func() { transport.DialContext = dial })
	bin, key := build(b), []byte(nil)
	for range hosts {
		root := b.fresh()
		file := filepath.Join(root, ".aergo", "store.key")
		if check(os.Mkdir(filepath.Dir(file), 0o700)); key != nil {
			check(os.WriteFile(file, key, 0o600))
		}
		h := startHost(b, bin, root, fmt.Sprintf("[accounts]\nseed = %q\n[store]\naddress = \"s3://bench\"\n", keys.Account(sim.Owner)),
			"GOMAXPROCS=1", "AWS_ENDPOINT_URL_S3="+s3.URL, "AWS_EC2_METADATA_DISABLED=true", "AWS_ACCESS_KEY_ID=bench", "AWS_SECRET_ACCESS_KEY=bench")
		f.hosts, f.ends = append(f.hosts, h), append(f.ends, h.end)
		for i := range f.clients {
			c := h.client("", sim.Owner)
			f.clients[i], f.ends = append(f.clients[i], c), append(f.ends, c.Close)
		}
		key = must(os.ReadFile(file))
	}
	p, first, err := sim.NewPair(f.ctx, f.start)
	check(err)
	defer p.Close()
	for _, q := range first {
		f.askAt(0, 0, fmt.Sprint("seed/", q.Side), q)
	}
	f.store.multiply(ledgers)
	ready = true
	return f
}

func (f *fleet) close() {
	for _, end := range slices.Backward(f.ends) {
		end()
	}
}

// pair returns a new pair, equal to those in the store.
func (f *fleet) pair() *sim.Pair {
	p, _, err := sim.NewPair(f.ctx, f.start)
	check(err)
	f.ends = append(f.ends, p.Close)
	return p
}

// send sends requests to the hosts of a pair, one after the other.
func (f *fleet) send(pair int, list []sim.Request) {
	for _, q := range list {
		f.ask(0, pair, q)
		if f.sent++; f.sent%10 == 0 {
			f.timeYardstick()
		}
	}
}

func (f *fleet) ask(client, pair int, q sim.Request) {
	f.askAt(client, f.placed[2*pair+q.Side], place(2*pair+q.Side), q)
}

func (f *fleet) askAt(client int, host int32, place string, q sim.Request) {
	c := f.clients[client][host]
	if c.Address.URL = f.hosts[host].url + "/" + place; q.Push == nil {
		check(ask(c, q.Known))
	} else if v := must(c.Give(f.ctx, *q.Push, q.Known))[0]; v.Block != q.Push.Heads[0].Block {
		check(errors.Join(fmt.Errorf("%s did not take the block", place), v.Err))
	}
}

// measure returns what the hosts used while run ran.
func (f *fleet) measure(run func()) sim.Cost {
	used := func() sim.Cost {
		time.Sleep(200 * time.Millisecond) // a host closes ledgers and makes bases in the background
		f.store.mu.Lock()
		defer f.store.mu.Unlock()
		sum := f.store.used.Plus(1, sim.Cost{sim.In: float64(f.in.Load()), sim.Out: float64(f.out.Load())})
		for _, h := range f.hosts {
			stat := strings.Fields(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/stat", h.cmd.Process.Pid)))))
			sum[sim.CPU] += 1e4 * float64(must(strconv.Atoi(stat[13]))+must(strconv.Atoi(stat[14]))) // utime and stime, in 1/100 s
		}
		return sum
	}
	before := used()
	run()
	return used().Plus(-1, before)
}

// memory returns the most MB that any host has had.
func (f *fleet) memory() (most float64) {
	for _, h := range f.hosts {
		most = max(most, must(strconv.ParseFloat(strings.TrimSuffix(h.memory(), " MB"), 64)))
	}
	return most
}

// yard returns the mean microseconds of the yardstick. It leaves out the slowest tenth, in which this process did other work, too.
func (f *fleet) yard() (mean float64) {
	list := slices.Sorted(slices.Values(f.yards))[:len(f.yards)*9/10]
	for _, n := range list {
		mean += n / float64(len(list))
	}
	return math.Round(mean)
}

var packer, _ = flate.NewWriter(io.Discard, flate.BestCompression)

// timeYardstick times a fixed computation. Its CPU time shows how fast the machine is at the moment.
func (f *fleet) timeYardstick() {
	took := costOf(1, func() {
		packer.Reset(io.Discard)
		_, _ = io.WriteString(packer, templates.Coin) // io.Discard does not fail
		_ = packer.Close()
	})
	f.yards = append(f.yards, float64(took.cpu.Microseconds()))
}

type countingConn struct {
	net.Conn
	f *fleet
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.f.out.Add(int64(n))
	return n, err
}

func (c countingConn) Write(p []byte) (int, error) {
	c.f.in.Add(int64(len(p)))
	return c.Conn.Write(p)
}
