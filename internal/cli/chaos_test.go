package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// chaos is a ledger on machines that follow each other. The first machine is the owner's. The next ones are mirrors, which
// all others call.
type chaos struct {
	*testing.T
	*rand.Rand
	dir      string
	program  string // as skewed builds it
	listen   string // the address at which servers listen
	began    time.Time
	machines []*machine
	mirrors  int
	producer *machine // makes the blocks of main and of the directory
	standby  *machine // takes over if the producer dies
	cables   []*cable
	beside   sync.WaitGroup

	mu       sync.Mutex
	plan     []string
	promises []string // files
}

type machine struct {
	*chaos
	name  string // of its folder, its key and its identity
	env   []string
	first string // the address of the ledger there, with the port of the first start

	mu    sync.Mutex
	serve *exec.Cmd
	host  string          // HOST:PORT
	lives int             // how often it was started or ended
	ahead int             // seconds by which its clock is wrong
	calls map[string]bool // ids of transactions that must get an answer
	kept  map[string]bool // calls at the time of the backup
}

func (c *chaos) tell(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.plan = append(c.plan, fmt.Sprintf("%6.2f  ", time.Since(c.began).Seconds())+fmt.Sprintf(format, args...))
}

func (m *machine) command(ctx context.Context, args ...string) *exec.Cmd {
	m.mu.Lock()
	defer m.mu.Unlock()
	cmd := exec.CommandContext(ctx, m.program, append([]string{"-C", filepath.Join(m.dir, m.name)}, args...)...)
	cmd.Env = append(os.Environ(), "AERGO_KEYS="+filepath.Join(m.dir, "keys"), "AERGO_KEY=", clockAhead+"="+strconv.Itoa(m.ahead))
	cmd.Env = append(cmd.Env, m.env...)
	return cmd
}

// setClock makes the clock of a machine wrong from its next command or start on.
func (m *machine) setClock(ahead int) {
	m.tell("%s: its clock is %d seconds ahead", m.name, ahead)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ahead = ahead
}

// aergo runs a command. It may fail if one of these codes is the reason, or if its daemon ends meanwhile.
func (m *machine) aergo(may string, args ...string) string {
	m.Helper()
	lives := m.life()
	ctx, end := context.WithTimeout(context.Background(), 2*time.Minute)
	defer end()
	out, err := m.command(ctx, args...).Output()
	var status *exec.ExitError
	if errors.As(err, &status) {
		_, code, _ := strings.Cut(string(status.Stderr), "AG")
		code = "AG" + code[:min(4, len(code))]
		m.tell("%s: %v: %s", m.name, args, status.Stderr)
		if !strings.Contains(may, code) && lives == m.life() {
			m.Errorf("%s: %v: %v %s%s", m.name, args, err, out, status.Stderr)
		}
	} else if err != nil {
		m.Errorf("%s: %v: %v", m.name, args, err)
	}
	return string(out)
}

func (m *machine) life() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lives
}

func (m *machine) at() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.host
}

// start starts the daemon, unless it runs.
func (m *machine) start() {
	if m.serve != nil {
		return
	}
	cmd := m.command(context.Background(), "serve", "--listen", m.listen, "--json")
	log, err := os.OpenFile(filepath.Join(m.dir, m.name+".log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		m.Fatal(err)
	}
	defer log.Close()
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	if err != nil {
		m.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		m.Fatal(err)
	}
	line, err := bufio.NewReader(out).ReadBytes('\n')
	var told serving.ServingJSON
	if err := errors.Join(err, json.Unmarshal(line, &told)); err != nil {
		m.Fatalf("%s does not start: %v", m.name, err)
	}
	host := strings.Split(told.Clone, "/")[2]
	m.mu.Lock()
	defer m.mu.Unlock()
	m.serve, m.first, m.host = cmd, told.Clone, host
	m.lives++
}

// stop ends the daemon, if it runs.
func (m *machine) stop(how syscall.Signal) {
	if m.serve == nil {
		return
	}
	m.mu.Lock()
	m.lives++
	m.mu.Unlock()
	_ = m.serve.Process.Signal(how)
	_ = m.serve.Wait()
	m.serve = nil
}

// call sells something, and notes what has to come of it. It returns false if the call was refused at once, or if nobody
// knows what came of it.
func (m *machine) call(args ...string) bool {
	var did struct {
		Transaction, Block string
		Waiting            bool
	}
	out := m.aergo("AG0411 AG0501", append([]string{"call", "shop.sell", "sku=tea", "--json"}, args...)...)
	if err := json.Unmarshal([]byte(out), &did); err != nil || did.Block == "" && !did.Waiting {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(args, "--branch") { // a call on another branch counts when its merge does
		m.calls[did.Transaction] = true
	}
	return true
}

// promised sends a call to the producer, who answers before the call is on his disk.
func (m *machine) promised(to *machine, n int, amount string) {
	file := filepath.Join(m.dir, fmt.Sprint("promise", n))
	m.aergo("AG0411 AG0501", "request", "--output", file, "call", "shop.sell", "sku=tea", amount)
	text, err := os.ReadFile(file)
	if err != nil {
		return // it was refused at once
	}
	client := http.Client{Timeout: time.Minute}
	resp, err := client.Post("http://"+to.at()+"/api/v1/"+to.name+"/transactions?until=ordered", "text/plain", bytes.NewReader(text))
	if err != nil {
		return // the server has ended
	}
	defer resp.Body.Close()
	var answers []struct{ Promise string }
	if err := json.NewDecoder(resp.Body).Decode(&answers); err != nil || len(answers) != 1 || answers[0].Promise == "" {
		return
	}
	if err := os.WriteFile(file, []byte(answers[0].Promise), 0o600); err != nil {
		m.Error(err)
	}
	m.chaos.mu.Lock()
	defer m.chaos.mu.Unlock()
	m.promises = append(m.promises, file)
}

// follow lets a machine follow another one through a cable of its own.
func (m *machine) follow(to *machine) {
	w := newCable(m.T, to.at)
	m.cables = append(m.cables, w)
	m.aergo("", "follow", strings.Replace(to.first, to.host, w.Addr().String(), 1))
}

func (c *chaos) begin(machines, mirrors int) {
	c.mirrors = mirrors
	for i := range machines {
		m := &machine{chaos: c, name: fmt.Sprint("m", i), calls: map[string]bool{}}
		c.machines = append(c.machines, m)
	}
	owner := c.machines[0]
	owner.aergo("", "init")
	owner.aergo("", "deploy", "--yes", filepath.Join(c.dir, "shop.sql"))
	owner.aergo("", "call", "shop.add_item", "sku=tea", "price=400", "stock=1000000") // a call that has failed does not run again after a take-over
	for _, m := range c.machines[1:] {
		owner.aergo("", "key", "new", m.name)
		owner.aergo("", "identity", "add", m.name, m.name)
		owner.aergo("", "grant", "reader", "--to", m.name, "--branch", "*")
		owner.aergo("", "grant", "writer", "--to", m.name, "--branch", "main")
		owner.aergo("", "grant", "writer", "--to", m.name, "--branch", m.name+"/*")
		owner.aergo("", "clone", filepath.Join(c.dir, owner.name), filepath.Join(c.dir, m.name), "--key", m.name)
	}
	c.producer, c.standby = owner, c.machines[machines-1]
	owner.aergo("", "grant", "producer", "--to", c.standby.name, "--branch", "main")
	owner.aergo("", "branch", "protect", "--standby", c.standby.name)
	c.standby.aergo("", "fetch") // it has to know that it is one
	for _, m := range c.machines {
		m.start()
	}
	for i, m := range c.machines {
		for _, mirror := range c.machines[1 : 1+mirrors] {
			if m != mirror && (i <= mirrors || mirrors == 1 || c.IntN(3) > 0 || mirror == c.machines[mirrors]) {
				m.follow(mirror)
			}
		}
	}
}

// step lets something happen. Commands run beside the next steps.
func (c *chaos) step(n int) {
	m := c.machines[c.IntN(len(c.machines))]
	owner, amount := c.machines[0], fmt.Sprint("n=", 1+c.IntN(9))
	person := c.machines[(c.mirrors+1+c.IntN(len(c.machines)-c.mirrors))%len(c.machines)] // nobody works at a mirror
	run := func(text string, do func()) {
		c.tell("%s: %s", person.name, text)
		c.beside.Go(do)
	}
	switch what := c.IntN(20); {
	case what < 8:
		run("call "+amount, func() { person.call(amount) })
	case what < 9:
		to := c.producer
		run("call "+amount+", with a promise of "+to.name, func() { person.promised(to, n, amount) })
	case what < 11 && person != owner:
		name := fmt.Sprint(person.name, "/", n)
		run("branch "+name+", and a request to merge it", func() {
			if person.call(amount, "--branch", name, "-c") {
				person.aergo("AG0501 AG0513 AG0705", "request", "merge", name, "--into", "main") // a take-over can drop its block
			}
		})
	case what < 12 && person != owner:
		role := []string{"revoke", "writer", "--from", person.name, "--branch", "main"}
		if c.IntN(2) == 0 {
			role = []string{"grant", "writer", "--to", person.name, "--branch", "main"}
		}
		run(strings.Join(role, " "), func() { owner.aergo("AG0203 AG0701", role...) })
	case what < 13:
		run("submit what waits", c.submit)
	case what < 15:
		c.tell("%s: kill -9", m.name)
		m.stop(syscall.SIGKILL)
	case what < 17:
		if m.serve == nil {
			behind := 2 * 3600
			if m == c.producer || m == c.standby {
				behind = 100
			}
			m.setClock([]int{0, 0, c.IntN(100), -c.IntN(behind)}[c.IntN(4)]) // others would wait for blocks that are two minutes ahead
		}
		c.tell("%s: start", m.name)
		m.start()
	case what < 18 && m != c.producer && m != c.standby:
		c.backup(m)
	case what < 18:
		c.takeOver()
	default:
		i, how := c.IntN(len(c.cables)), c.IntN(len(cuts))
		c.tell("cable %d: %s", i, cuts[how])
		c.cables[i].cut(int32(how))
	}
}

// takeOver kills the producer, and the stand-by goes on.
func (c *chaos) takeOver() {
	c.beside.Wait()
	c.tell("%s: kill -9, and %s takes over", c.producer.name, c.standby.name)
	c.producer.stop(syscall.SIGKILL)
	if text := c.standby.aergo("AG0512 AG0707", "branch", "takeover", "--abandon-blocks", "--json"); text == "" {
		c.producer.start() // the stand-by was the producer already, or lacks a block on which others rely
		return
	}
	c.producer, c.standby = c.standby, c.producer
}

// backup copies the folder of a machine, or puts the copy back.
func (c *chaos) backup(m *machine) {
	folder := filepath.Join(c.dir, m.name)
	c.beside.Wait() // a command could have the folder open
	m.stop(syscall.SIGINT)
	var err error
	if m.kept == nil {
		c.tell("%s: backup", m.name)
		m.kept = maps.Clone(m.calls)
		err = exec.Command("cp", "-a", folder, folder+".backup").Run()
	} else {
		c.tell("%s: restore the backup", m.name)
		m.calls, m.kept = m.kept, nil
		err = errors.Join(os.RemoveAll(folder), os.Rename(folder+".backup", folder))
	}
	if err != nil {
		c.Fatal(err)
	}
	m.start()
}

// waits is a request that waits at a machine, or that was refused.
type waits struct {
	ID, Kind, Text, Code, Problem string
	Ready                         bool
}

func (m *machine) requests() (list []waits) {
	_ = json.Unmarshal([]byte(m.aergo("", "request", "--json")), &list) // if it failed, the test has failed
	return list
}

// submit runs the merges that wait at the producer.
func (c *chaos) submit() {
	for _, m := range []*machine{c.producer, c.standby} { // perhaps one does not know yet that the other one took over
		for _, q := range m.requests() {
			if q.Ready && q.Kind == "merge" {
				m.aergo("AG0490 AG0502 AG0524 AG0705 AG0730", "submit", q.ID, "--yes")
			}
		}
	}
}

// differs says what is not settled yet, or returns "".
func (c *chaos) differs() string {
	heads := map[string]string{}
	for _, m := range c.machines {
		var list []struct{ Name, ID, Head string }
		if err := json.Unmarshal([]byte(m.aergo("", "branch", "list", "--json")), &list); err != nil {
			return err.Error()
		}
		for _, b := range list {
			if was := heads[b.ID]; was != "" && was != b.Head {
				return fmt.Sprintf("%s has another head of %s: %s", m.name, b.Name, b.Head)
			}
			heads[b.ID] = b.Head
		}
		for _, q := range m.requests() {
			if q.Ready {
				return fmt.Sprintf("%s: request %s waits", m.name, q.ID)
			}
		}
	}
	return ""
}

// settles waits until all copies are alike.
func (c *chaos) settles(patience time.Duration) bool {
	for end := time.Now().Add(patience); ; time.Sleep(time.Second) {
		c.submit()
		differs := c.differs()
		if differs == "" {
			return true
		}
		if time.Now().After(end) {
			c.Errorf("after %v: %s", patience, differs)
			return false
		}
	}
}

// split cuts all cables while the owner makes a call, and mends them.
func (c *chaos) split() {
	c.tell("all cables are cut for one call")
	for _, w := range c.cables {
		w.cut(4)
	}
	c.machines[0].call("n=1")
	for _, w := range c.cables {
		w.cut(0)
	}
}

// end heals everything, and checks that nothing was lost.
func (c *chaos) end(patience time.Duration) {
	c.beside.Wait()
	c.tell("everything is healed")
	for _, w := range c.cables {
		w.cut(0)
	}
	for _, m := range c.machines {
		if m.ahead != 0 {
			m.stop(syscall.SIGINT)
			m.setClock(0)
		}
		m.start()
	}
	if c.settles(patience) { // the steps may have drawn no split that a start of a server has not healed
		c.split()
		c.settles(patience)
	}
	c.tell("settled, with %d promises", len(c.promises))
	for i := range max(len(c.promises)-1, 0) {
		c.machines[1].aergo("AG0202 AG0604", "proof", "promise", c.promises[i], c.promises[i+1]) // perhaps the server has ended after one, or after both
	}
	for _, m := range c.machines {
		history := m.aergo("", "query", "--at", "main~0", "SELECT tx FROM txs()", "--format", "csv") // without the calls that wait
		var refused []string
		for _, q := range m.requests() {
			if refused = append(refused, q.ID); !slices.Contains([]string{"AG0203", "AG0411", "AG0501", "AG0513", "AG0705"}, q.Code) && !(q.Code == "AG0202" && q.Kind == "merge") {
				c.Errorf("%s: %+v", m.name, q)
			}
		}
		for _, by := range c.machines {
			for id := range by.calls {
				if !strings.Contains(history, id) && by == m && !slices.Contains(refused, id) {
					c.Errorf("%s does not have call %s of %s", m.name, id, by.name)
				}
			}
		}
		m.aergo("", "verify", "--full")
		m.stop(syscall.SIGINT)
	}
}

// prepare makes the first folder. When the test ends, it stops the servers and tells what has happened.
func (c *chaos) prepare(seed uint64) {
	source, err := os.ReadFile("../tool/templates/shop.sql")
	if err == nil {
		err = errors.Join(os.WriteFile(filepath.Join(c.dir, "shop.sql"), source, 0o600), os.Mkdir(filepath.Join(c.dir, "m0"), 0o700))
	}
	if err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() {
		for _, m := range c.machines {
			m.stop(syscall.SIGKILL)
		}
		if !c.Failed() && !testing.Verbose() {
			return
		}
		c.Logf("AERGO_SEED=%d\n%s", seed, strings.Join(c.plan, "\n"))
		for _, m := range c.machines {
			log, _ := os.ReadFile(filepath.Join(c.dir, m.name+".log"))
			lines := strings.Split(string(log), "\n")
			c.Logf("%s:\n%s", m.name, strings.Join(lines[max(0, len(lines)-40):], "\n"))
		}
	})
}

// TestChaos plays a ledger on several machines with real processes: calls, merges, revocations, cut cables, killed
// servers, restored backups, wrong
// clocks and stand-bys that take over. Afterwards all copies agree, no call is lost, and no promise is broken. AERGO_SOAK=1m plays
// three ledgers on seven machines each for so long, and AERGO_SEED=n draws the same events again.
func TestChaos(t *testing.T) {
	seed := seed.New(t)
	const ledgers, machines, mirrors = 3, 7, 2
	soak, err := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	if err != nil {
		t.Skip("it starts 21 servers: make torture SOAK=1m")
	}
	program := skewed(t)
	for l := range ledgers {
		t.Run(fmt.Sprint("ledger", l), func(t *testing.T) {
			t.Parallel()
			c := &chaos{T: t, Rand: rand.New(rand.NewPCG(seed, uint64(l))), dir: t.TempDir(), program: program, listen: "localhost:0", began: time.Now()}
			c.prepare(seed)
			c.begin(machines, mirrors)
			c.tell("begin")
			for n, end := 0, time.Now().Add(soak); time.Now().Before(end); n++ {
				c.step(n)
				time.Sleep(time.Duration(c.IntN(300)) * time.Millisecond)
			}
			c.end(2 * time.Minute)
		})
	}
}
