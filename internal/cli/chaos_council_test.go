//go:build unix

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// These variables tell a process of TestChaosOfProducers about its machine.
const (
	hoursFile = "AERGO_TEST_HOURS"  // a file whose length is the number of hours that all clocks have skipped
	ownCables = "AERGO_TEST_CABLES" // the address of the cable to each machine, separated by spaces
)

// joinChaos gives this process the clock and the cables of its machine, if it has one. The directory says that machine n is at port n+1.
func joinChaos() {
	file := os.Getenv(hoursFile)
	if file == "" {
		return
	}
	ahead, _ := strconv.Atoi(os.Getenv(clockAhead))
	command.LedgerClock = func() time.Time {
		info, err := os.Stat(file)
		if err != nil {
			panic(err)
		}
		return time.Now().Add(time.Duration(info.Size())*time.Hour + time.Duration(ahead)*time.Second)
	}
	cables := strings.Fields(os.Getenv(ownCables))
	http.DefaultTransport.(*http.Transport).DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, cables[address[len(address)-1]-'1'])
	}
}

// producers is a chaos in which all machines make the blocks of main together.
type producers struct {
	*chaos
	wires [][]*cable        // from each machine to each one
	final map[string]bool   // blocks and calls that any machine has called final; guarded by chaos.mu
	seen  map[string]int    // how often each thing has happened
	line  map[string]string // final blocks by their numbers
}

const producersStock = 100_000_000

func (p *producers) begin(n int) {
	p.skipHours(0)
	for i := range n {
		p.machines = append(p.machines, &machine{chaos: p.chaos, name: fmt.Sprint("m", i)})
	}
	var names []string
	for _, m := range p.machines {
		var own []*cable
		var addresses []string
		for _, to := range p.machines {
			w := newCable(p.T, func() string { return "127.0.0.1" + to.at()[max(0, strings.LastIndex(to.at(), ":")):] })
			own, addresses = append(own, w), append(addresses, w.Addr().String())
		}
		m.env = []string{hoursFile + "=" + filepath.Join(p.dir, "hours"), ownCables + "=" + strings.Join(addresses, " ")}
		p.wires, names = append(p.wires, own), append(names, m.name+"-server")
	}
	owner := p.machines[0]
	owner.aergo("", "init")
	owner.aergo("", "deploy", "--yes", filepath.Join(p.dir, "shop.sql"))
	owner.aergo("", "call", "shop.add_item", "sku=tea", "price=400", fmt.Sprint("stock=", producersStock))
	for _, m := range p.machines[1:] {
		owner.aergo("", "key", "new", m.name)
		owner.aergo("", "identity", "add", m.name, m.name)
		owner.aergo("", "grant", "writer", "--to", m.name)
		owner.aergo("", "clone", filepath.Join(p.dir, owner.name), filepath.Join(p.dir, m.name), "--key", m.name)
	}
	for i, m := range p.machines {
		m.start()
		owner.aergo("", "identity", "add", names[i], strings.TrimSpace(owner.aergo("", "key", "show", filepath.Join(p.dir, m.name, ".aergo", "machine"), "--public")))
		owner.aergo("", "grant", "machine", "--to", names[i])
		owner.aergo("", "peers", "add", names[i], names[i], fmt.Sprintf("https://127.0.0.1:%d/%s", i+1, m.name))
	}
	owner.aergo("", "branch", "protect", "--producers", strings.Join(names, ","))
	for _, m := range p.machines {
		p.await(m.name+" learns that it is a producer", func() bool { return strings.Contains(m.aergo("", "status", "--json"), `"final"`) })
	}
}

func (p *producers) await(what string, is func() bool) {
	for end := time.Now().Add(2 * time.Minute); !is(); time.Sleep(500 * time.Millisecond) {
		if time.Now().After(end) {
			p.Fatalf("not in two minutes: %s", what)
		}
	}
}

func (p *producers) skipHours(n int) {
	f, err := os.OpenFile(filepath.Join(p.dir, "hours"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		_, err = f.Write(make([]byte, n))
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		p.Fatal(err)
	}
}

// sell makes a call, and notes its block if it is final. The call may fail with the codes in may.
func (p *producers) sell(m *machine, may string) (final bool) {
	var did struct{ Transaction, Block, Stage string }
	if err := json.Unmarshal([]byte(m.aergo(may, "call", "shop.sell", "sku=tea", "n=1", "--json")), &did); err != nil || did.Stage != "final" {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.final[did.Transaction], p.final[did.Block] = true, true
	return true
}

// load lets the servers that run take calls for some seconds. Each may find too few producers, or its own server gone.
func (p *producers) load() {
	for range 8 + p.IntN(12) {
		if m := p.machines[p.IntN(len(p.machines))]; m.serve != nil {
			p.beside.Go(func() { p.sell(m, "AG0808 AG0502") })
		}
		time.Sleep(time.Duration(p.IntN(1000)) * time.Millisecond)
	}
}

// goesOn fails unless a call at a machine becomes final.
func (p *producers) goesOn(m *machine) {
	if !p.sell(m, "") {
		p.Errorf("after %v a call at %s is not final:\n%s", time.Since(p.began), m.name, m.aergo("", "status"))
	}
}

// kill ends servers at once, while calls are on their way, and starts them again with other clocks after meanwhile.
func (p *producers) kill(meanwhile func(), list ...*machine) {
	for _, m := range p.machines {
		p.beside.Go(func() { p.sell(m, "AG0808 AG0502") })
	}
	time.Sleep(time.Duration(p.IntN(400)) * time.Millisecond)
	for _, m := range list {
		m.stop(syscall.SIGKILL)
	}
	meanwhile()
	for _, m := range list {
		m.setClock(p.IntN(101) - 50) // producers wait for a block that is two minutes ahead
		m.start()
	}
}

// episode lets one thing go wrong, and heals it. While one machine is hit, the others must go on.
func (p *producers) episode() {
	order := p.Perm(len(p.machines))
	hit, second, well := p.machines[order[0]], p.machines[order[1]], p.machines[order[2]]
	var wires []*cable
	for _, other := range order[1:] {
		wires = append(wires, p.wires[order[0]][other], p.wires[other][order[0]])
	}
	survive := func() {
		p.load()
		p.goesOn(well)
	}
	what := []string{"killed", "killed", "two killed", "all killed", "cut off", "cut off", "one cable cut", "slowed", "frozen", "backup", "backup", "split"}[p.IntN(12)]
	if len(p.seen) == 0 { // also the shortest run has a split
		what = "split"
	}
	if _, err := os.Stat(filepath.Join(p.dir, hit.name+".backup")); what == "backup" && err == nil {
		what = "restored"
	}
	p.seen[what]++
	p.tell("%s: %s", hit.name, what)
	switch what {
	case "killed":
		p.kill(survive, hit)
	case "two killed":
		p.kill(p.load, hit, second)
	case "all killed":
		p.kill(func() { time.Sleep(time.Second) }, p.machines...)
	case "split": // into halves, of which none is a quorum
		wires = nil
		for _, a := range order[:2] {
			for _, b := range order[2:] {
				wires = append(wires, p.wires[a][b], p.wires[b][a])
			}
		}
		how := int32(1 + p.IntN(len(cuts)-1))
		for _, w := range wires {
			w.cut(how)
		}
		p.load()
		time.Sleep(10 * validator.RoundTime) // a half would have to skip the rounds of the other one
		p.look()
	case "one cable cut":
		wires = wires[:2]
		fallthrough
	case "cut off":
		how := int32(1 + p.IntN(len(cuts)-1))
		for _, w := range wires {
			w.cut(how)
		}
		survive()
	case "slowed":
		for _, w := range wires {
			w.delay.Store(int64(p.IntN(700)) * int64(time.Millisecond))
		}
		survive()
	case "frozen":
		_ = hit.serve.Process.Signal(syscall.SIGSTOP)
		survive()
		_ = hit.serve.Process.Signal(syscall.SIGCONT)
	default:
		p.beside.Wait() // a command could have the folder open
		hit.stop(syscall.SIGKILL)
		folder := filepath.Join(p.dir, hit.name)
		var err error
		if what == "backup" {
			err = exec.Command("cp", "-a", folder, folder+".backup").Run()
		} else {
			err = errors.Join(os.RemoveAll(folder), os.Rename(folder+".backup", folder))
		}
		if err != nil {
			p.Fatal(err)
		}
		hit.start()
		survive()
		p.skipHours(2) // a restored producer votes again in the next hour; in the one after it, if this hour ends within minutes
		p.goesOn(well)
	}
	for _, w := range wires {
		w.cut(0)
		w.delay.Store(0)
	}
	p.goesOn(hit)
	p.beside.Wait()
	p.look()
}

// look compares the newest final blocks of all machines with those that were final before.
func (p *producers) look() {
	for _, m := range p.machines {
		for _, row := range p.column(m, "SELECT number, block FROM log() LIMIT 100") {
			number, id, _ := strings.Cut(row, ",")
			if was := p.line[number]; was != "" && was != id {
				p.Fatalf("two final blocks #%s: %s at %s, and %s", number, id, m.name, was)
			}
			p.mu.Lock()
			p.line[number], p.final[id] = id, true
			p.mu.Unlock()
		}
	}
}

// column queries the last real block. At main, a query would also show the calls that wait, as provisional blocks.
func (p *producers) column(m *machine, sql string) []string {
	list := strings.Split(strings.TrimSpace(m.aergo("", "query", "--at", "main~0", sql, "--format", "csv")), "\n")
	if len(list) < 2 {
		p.Fatalf("%s has no answer to %s", m.name, sql)
	}
	return list[1:]
}

// end checks that every copy has all that was ever final, and nothing twice.
func (p *producers) end() {
	p.await("all copies are alike", func() bool { return p.differs() == "" })
	for _, m := range p.machines {
		has := map[string]bool{}
		for _, id := range p.column(m, "SELECT block FROM log() UNION SELECT tx FROM txs()") {
			has[id] = true
		}
		for id := range p.final {
			if !has[id] {
				p.Errorf("%s lacks %s, which was final", m.name, id)
			}
		}
		if sum := p.column(m, "SELECT stock + (SELECT count(DISTINCT tx) FROM txs() WHERE action = 'sell') FROM shop.item")[0]; sum != fmt.Sprint(producersStock) {
			p.Errorf("at %s, the stock and the sales add up to %s", m.name, sum)
		}
		report := m.aergo("", "verify", "--full")
		if strings.Contains(report, "Proven") {
			p.Errorf("%s accuses an honest producer", m.name)
		}
		p.Logf("%s: %s", m.name, report)
	}
}

// TestChaosOfProducers runs four producers as processes under load. They are split, killed, cut off, slowed, frozen and restored from
// backups, and their clocks differ by up to 100 seconds. While one is hit, calls become final. No two final blocks have one number. In the
// end every copy has every block that was ever final, and passes verify --full. It runs for AERGO_SOAK, or until it gets SIGTERM.
func TestChaosOfProducers(t *testing.T) {
	soak, err := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	if err != nil {
		t.Skip("it takes minutes: make torture SOAK=1h")
	}
	seed := seed.New(t)
	c := &chaos{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), program: "aergo", listen: "0.0.0.0:0", began: time.Now()}
	c.prepare(seed)
	p := &producers{chaos: c, final: map[string]bool{}, seen: map[string]int{}, line: map[string]string{}}
	t.Cleanup(p.beside.Wait) // calls are on their way when a check fails
	p.begin(4)
	ctx, stop := signal.NotifyContext(t.Context(), syscall.SIGTERM)
	defer stop()
	for began := time.Now(); time.Since(began) < soak && ctx.Err() == nil && !t.Failed(); {
		p.episode()
		t.Logf("%v: %d final blocks and calls noted, %v", time.Since(began).Round(time.Second), len(p.final), p.seen)
	}
	p.end()
}
