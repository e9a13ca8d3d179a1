package cli

import (
	"bufio"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const orgName = "ann"

// The usual run plays only the beginning of a history.
const (
	usualSteps = 16
	allSteps   = 45
)

// TestAnOrganisationsLife plays random histories of an organisation with two ledgers on a real host. People join, get and lose roles,
// teams and devices, make tables and tokens, leave and return. Some of these changes run at the same time.
// After each step some of them try to read, call, edit, change a schema and
// invite: in a clone, over HTTP and at the SQL port. What organisation_model_test.go allows must work. All else must fail, and change nothing.
//
// AERGO_LIVES sets the number of histories; make organisations draws 200.
func TestAnOrganisationsLife(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	lives, steps := 1, usualSteps
	if os.Getenv("AERGO_SEED") != "" {
		steps = allSteps
	} else if setting := os.Getenv("AERGO_LIVES"); setting != "" {
		count, err := strconv.Atoi(setting)
		if err != nil {
			t.Fatalf("AERGO_LIVES takes a number, not %q", setting)
		}
		lives, steps = count, allSteps
	}

	first := seed.New(t)
	for i := range uint64(lives) {
		t.Run(strconv.FormatUint(first+i, 10), func(t *testing.T) { playOrgLife(t, first+i, steps) })
	}
}

// orgLife is one history.
type orgLife struct {
	orgModel
	t      *testing.T
	random *rand.Rand
	deck   []orgStep // the steps that are still to come in this round

	dir        string // has the host's folder, and a folder for each device with its keys and clones
	host       string // its URL
	sqlAddress string

	numbers  int        // given to names and rows so far
	noting   sync.Mutex // guards commands while two commands race
	commands []string
	probes   map[bool]int // counted by whether they were allowed
}

func playOrgLife(t *testing.T, seed uint64, steps int) {
	o := &orgLife{t: t, random: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), probes: map[bool]int{}}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the history:\n%s\nto repeat it: AERGO_SEED=%d go test ./internal/cli -run TestAnOrganisationsLife", strings.Join(o.commands, "\n"), seed)
		}
	})

	o.found(o.startHost())
	for range steps {
		o.probeAfter(o.step())
	}
	for _, l := range o.ledgers {
		for _, table := range l.tables {
			o.checkTable(l, table)
		}
		auditor := o.deviceOf(o.anyManager())
		o.inClone(auditor, l, "pull")
		o.inClone(auditor, l, "verify", "--full")
	}
	t.Logf("counted: %d allowed and %d forbidden probes", o.probes[true], o.probes[false])
}

// startHost starts the host, and returns the link for its first admin.
func (o *orgLife) startHost() (link string) {
	o.sqlAddress = net.JoinHostPort("127.0.0.1", must(freePort()))
	args := []string{"serve", "--root", "ledgers", "--listen", "127.0.0.1:0", "--sql", o.sqlAddress}
	o.note("aergo %s &", strings.Join(args, " "))

	var log strings.Builder
	host := exec.Command("aergo", args...)
	host.Dir, host.Stderr = o.dir, &log
	host.Env = append(os.Environ(), "AERGO_KEYS="+filepath.Join(o.dir, "keys"), "AWS_EC2_METADATA_DISABLED=true")
	output, err := host.StdoutPipe()
	if err != nil {
		o.t.Fatal(err)
	}
	if err := host.Start(); err != nil {
		o.t.Fatal(err)
	}
	o.t.Cleanup(func() {
		_ = host.Process.Kill() // it fails only if the host has ended, and then a command has failed
		_ = host.Wait()         // it reports the signal
		if link == "" || strings.Contains(log.String(), "level=ERROR") {
			o.t.Errorf("the host has logged:\n%s", log.String())
		}
	})

	for lines := bufio.NewScanner(output); lines.Scan(); {
		if found := joinLink.FindString(lines.Text()); found != "" {
			o.host, _, _ = strings.Cut(found, "/-/")
			return found
		}
	}
	o.t.Fatal("the host has printed no link")
	return ""
}

// tillSource is a written contract. Every writer may call its action, and only its owner may write its table with SQL.
const tillSource = `DIALECT 2;
CREATE TABLE till (id INTEGER PRIMARY KEY, note TEXT);
CREATE ACTION ring(:id INTEGER) PUBLIC AS BEGIN
  INSERT INTO till (id) VALUES (:id);
END;
`

// found lets the founder join, and publish two ledgers that have no editors yet.
func (o *orgLife) found(link string) {
	o.founder = &orgAccount{name: orgName, isOrgAdmin: true}
	o.people = []*orgAccount{o.founder}
	device := o.newDevice(o.founder)
	o.atHome(device, "join", link, "--name", orgName)
	o.writeFile(device, "till.sql", tillSource)

	for _, name := range []string{"shop", "hr"} {
		l := &orgLedger{name: name, grants: map[*orgAccount]map[string]grantSource{}, handedOver: map[*orgAccount]bool{}}
		o.ledgers = append(o.ledgers, l)
		l.grant(o.founder, "admin", grantedDirectly)
		o.atHome(device, "init", name)
		o.succeeded(o.run(device, name, "deploy", "../till.sql", "--yes"))
		l.addTable(o.founder, "till", writtenTable)
		device.notePull(l)

		o.makeTable(device, l)
		o.inClone(device, l, "publish", o.addressOf(l))
	}
}

func (o *orgLife) addressOf(l *orgLedger) string { return o.host + "/" + orgName + "/" + l.name }

func (o *orgLife) note(format string, args ...any) {
	o.noting.Lock()
	defer o.noting.Unlock()
	o.commands = append(o.commands, fmt.Sprintf(format, args...))
}

func (o *orgLife) newNumber() int {
	o.numbers++
	return o.numbers
}

func (o *orgLife) newName(prefix string) string { return prefix + strconv.Itoa(o.newNumber()) }

// newDevice gives a person a folder without keys.
func (o *orgLife) newDevice(person *orgAccount) *orgDevice {
	d := &orgDevice{name: fmt.Sprintf("%s-%d", person.name, len(person.devices)+1), person: person, clones: map[*orgLedger]int{}}
	person.devices = append(person.devices, d)
	if err := os.Mkdir(filepath.Join(o.dir, d.name), 0o700); err != nil {
		o.t.Fatal(err)
	}
	return d
}

func (o *orgLife) writeFile(d *orgDevice, name, text string) {
	o.note("%s$ printf %q > %s", d.name, text, name)
	if err := os.WriteFile(filepath.Join(o.dir, d.name, name), []byte(text), 0o600); err != nil {
		o.t.Fatal(err)
	}
}

// commandResult is the exit status and the output of a command.
type commandResult struct {
	status         int
	stdout, stderr string
}

// run runs a command with the keys of a device, in a folder below the device's own.
func (o *orgLife) run(d *orgDevice, folder string, args ...string) commandResult {
	home := filepath.Join(o.dir, d.name)
	env := map[string]string{"AERGO_KEYS": filepath.Join(home, "keys"), "HOME": home}
	line := append([]string{"aergo", "-C", filepath.Join(home, folder)}, args...)
	var stdout, stderr strings.Builder
	status := Run(o.t.Context(), line, strings.NewReader(""), &stdout, &stderr, func(name string) string { return env[name] })

	shown := filepath.Join(d.name, folder) + "$ aergo"
	for _, arg := range args {
		shown += " " + human.ShellWord(arg)
	}
	if status != 0 {
		shown += fmt.Sprintf("  # exit status %d", status)
	}
	o.note("%s", shown)
	return commandResult{status, stdout.String(), stderr.String()}
}

// succeeded ends the history unless the last command has succeeded, and returns its output.
func (o *orgLife) succeeded(r commandResult) string {
	o.t.Helper()
	if r.status != 0 || strings.Contains(r.stderr, "were not updated") || strings.Contains(r.stderr, "not those of the admins") {
		o.t.Fatalf("this must work: %s\n%s%s", o.lastCommand(), r.stdout, r.stderr)
	}
	return r.stdout
}

func (o *orgLife) lastCommand() string { return o.commands[len(o.commands)-1] }

// atHome runs a command that must succeed outside of any clone.
func (o *orgLife) atHome(d *orgDevice, args ...string) string {
	o.t.Helper()
	return o.succeeded(o.run(d, "", args...))
}

// inClone runs a command that must succeed in the device's clone of a ledger.
func (o *orgLife) inClone(d *orgDevice, l *orgLedger, args ...string) string {
	o.t.Helper()
	o.ensureClone(d, l)
	output := o.succeeded(o.run(d, l.name, args...))
	if args[0] == "pull" {
		d.notePull(l)
	}
	return output
}

func (o *orgLife) ensureClone(d *orgDevice, l *orgLedger) {
	o.t.Helper()
	if d.hasClone(l) {
		return
	}
	o.atHome(d, "clone", o.addressOf(l), l.name)
	d.notePull(l)
}

// capture returns what a pattern finds in an output, or its group if it has one.
func (o *orgLife) capture(pattern *regexp.Regexp, output string) string {
	o.t.Helper()
	found := pattern.FindStringSubmatch(output)
	if found == nil {
		o.t.Fatalf("nothing fits %s in the output of %s:\n%s", pattern, o.lastCommand(), output)
	}
	return found[len(found)-1]
}

// oneOf returns a random element, or the zero value if there is none.
func oneOf[T any](o *orgLife, list []T) (element T) {
	if len(list) == 0 {
		return element
	}
	return list[o.random.IntN(len(list))]
}

func (o *orgLife) oneIn(n int) bool { return o.random.IntN(n) == 0 }

func (o *orgLife) anyManager() *orgAccount { return oneOf(o, o.members(o.isManager)) }

func (o *orgLife) deviceOf(a *orgAccount) *orgDevice { return oneOf(o, a.presentDevices()) }
