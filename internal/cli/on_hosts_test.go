package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const orders = `DIALECT 1;
CREATE TABLE sale (id INTEGER PRIMARY KEY);
CREATE TABLE effect (id INTEGER, what TEXT, host TEXT NOT NULL, n INTEGER NOT NULL, PRIMARY KEY (id, what));
CREATE TABLE tick (hook TEXT, at TEXT, n INTEGER NOT NULL, PRIMARY KEY (hook, at));
CREATE ACTION tick(:hook TEXT, :at TEXT) PUBLIC AS BEGIN INSERT INTO tick VALUES (:hook, :at, 1) ON CONFLICT DO UPDATE SET n = n + 1; END;
CREATE ACTION sell(:id INTEGER) PUBLIC AS BEGIN INSERT INTO sale VALUES (:id); EMIT sold(id => :id); END;
CREATE ACTION packed(:id INTEGER, :host TEXT) PUBLIC AS
BEGIN INSERT INTO effect VALUES (:id, @caller || ' packed', :host, 1) ON CONFLICT DO UPDATE SET n = n + 1; END;
CREATE ACTION paid(:id INTEGER, :host TEXT) PUBLIC AS
BEGIN INSERT INTO effect VALUES (:id, @caller || ' decided', :host, 1) ON CONFLICT DO UPDATE SET n = n + 1; END;
CREATE ACTION declined(:id INTEGER, :host TEXT) PUBLIC AS
BEGIN INSERT INTO effect VALUES (:id, @caller || ' decided', :host, 1) ON CONFLICT DO UPDATE SET n = n + 1; END;
`

// decide is a program that says something else on each host, and at each run.
const decide = `read -r event
[ $1$(($$ % 2)) = a0 ] && sleep 0.1
id=${event#*'"id":'}; id=${id%%\}*}
echo "{\"call\": \"orders.packed\", \"args\": {\"id\": $id, \"host\": \"$1 $$\"}}"
if [ $(($$ % 2)) = 0 ]; then what=paid; else what=declined; fi
echo "{\"call\": \"orders.$what\", \"args\": {\"id\": $id, \"host\": \"$1 $$\"}}"
`

// tick is a program that reports a scheduled time.
const tick = `read -r event
at=${event#*'"time":'}
echo "{\"call\": \"orders.tick\", \"args\": {\"hook\": \"$1\", \"at\": $at}"
`

// halfHour is a zone whose clocks go back by half an hour, so that one hour shows the same times twice.
const halfHour = "Australia/Lord_Howe"

// schedules are hooks for each minute: by the time that passes, and by the clock on the wall.
var schedules = map[string]string{"passing": "CRON_TZ=" + halfHour + " * * * * *", "wall": "CRON_TZ=" + halfHour + " * 0-12 * * *"}

// TestHookOnTwoHosts runs the same hook on two hosts, which are killed and cut off while people sell. Each sale has each
// effect once, although the hosts decide differently. AERGO_SEED=n draws the same events again.
//
// AERGO_SOAK=1h runs 20 hooks for so long. Then the clocks differ, and summer time ends after a third of the run.
func TestHookOnTwoHosts(t *testing.T) {
	tier.Needs(t)
	t.Parallel()
	seed := seed.New(t)
	c := &chaos{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), dir: t.TempDir(), program: "aergo", listen: "localhost:0", began: time.Now()}
	hooks, lasts, pace, ahead := 1, 3*time.Second, time.Millisecond, 0
	soak, _ := time.ParseDuration(os.Getenv("AERGO_SOAK"))
	zone, err := time.LoadLocation(halfHour)
	if soak = soak.Truncate(time.Minute); soak > 0 {
		if err != nil {
			t.Fatal(err)
		}
		c.program, hooks, lasts, pace = skewed(t), 20-len(schedules), soak, 50*time.Millisecond
		_, autumn := time.Date(time.Now().Year()+2, time.January, 1, 0, 0, 0, 0, zone).ZoneBounds()
		ahead = int(time.Until(autumn.Add(-soak / 3)).Seconds())
	}
	a, b := &machine{chaos: c, name: "a", ahead: ahead}, &machine{chaos: c, name: "b", ahead: ahead}
	t.Cleanup(func() {
		a.stop(syscall.SIGKILL)
		b.stop(syscall.SIGKILL)
		t.Logf("AERGO_SEED=%d", seed)
		if t.Failed() {
			t.Log(strings.Join(c.plan, "\n"))
			for _, m := range []*machine{a, b} {
				log, _ := os.ReadFile(filepath.Join(c.dir, m.name+".log"))
				t.Logf("%s:\n%s", m.name, log[max(0, len(log)-20_000):])
			}
		}
	})
	write := func(name, text string) string {
		path := filepath.Join(c.dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	source, program := write("orders.sql", orders), write("decide.sh", decide)
	ticks := write("tick.sh", tick)
	hook := func(m *machine) {
		for i := range hooks {
			m.aergo("", "on", "orders.sold", "--name", fmt.Sprint("hook", i), "--call", "orders.packed", "--call", "orders.paid", "--call", "orders.declined", "--", "sh", program, m.name)
		}
		for name, times := range schedules {
			if soak > 0 {
				m.aergo("", "on", times, "--name", name, "--call", "orders.tick", "--", "sh", ticks, name)
			}
		}
	}
	write("a/x", "")
	a.aergo("", "init")
	a.aergo("", "deploy", "--yes", source)
	a.aergo("", "key", "new", "b")
	a.aergo("", "grant", "writer", "--to", "b")
	hook(a)
	a.aergo("", "clone", filepath.Join(c.dir, "a"), filepath.Join(c.dir, "b"), "--key", "b")
	tokens, err := os.ReadFile(filepath.Join(c.dir, "a", ".aergo", "tokens.json"))
	if err != nil {
		t.Fatal(err)
	}
	write("b/.aergo/tokens.json", string(tokens))
	hook(b)
	a.start()
	b.start()
	b.follow(a)

	began, ended := time.Now(), time.Now().Add(lasts)
	for who, m := range []*machine{a, b} {
		c.beside.Go(func() {
			for n := 0; n == 0 || time.Now().Before(ended); n++ {
				var sales strings.Builder
				for i := range 4 {
					fmt.Fprintf(&sales, `{"call": "orders.sell", "args": {"id": %d}}`+"\n", 2*(4*n+i)+who)
				}
				m.aergo("AG0801 AG0906 AG0901", "call", "--batch", write(fmt.Sprintf("sales/%s-%d", m.name, n), sales.String()))
				time.Sleep(300 * (pace - time.Millisecond))
			}
		})
	}
	for time.Now().Before(ended) {
		m := []*machine{a, b}[c.IntN(2)]
		switch c.IntN(3) {
		case 0:
			c.tell("%s: kill -9", m.name)
			m.stop(syscall.SIGKILL)
			time.Sleep(time.Duration(c.IntN(200)) * pace)
			if soak > 0 {
				m.setClock(ahead - 45 + c.IntN(90)) // servers refuse each other if their clocks differ by two minutes
			}
			m.start()
		default:
			how := max(0, c.IntN(len(cuts)+2)-2)
			c.tell("the cable is %s", cuts[how])
			c.cables[0].cut(int32(how))
		}
		time.Sleep(time.Duration(c.IntN(400)) * 2 * pace)
	}
	c.beside.Wait()
	c.cables[0].cut(0)
	c.tell("all is whole")

	var state struct {
		Sales, Done, Twice int
	}
	look := func() string {
		out := a.aergo("", "query", "--json", `SELECT (SELECT count(*) FROM orders.sale) AS sales, (SELECT count(*) FROM orders.effect) AS done, (SELECT count(*) FROM orders.effect WHERE n > 1) AS twice`)
		if err := json.Unmarshal([]byte(strings.Trim(strings.TrimSpace(out), "[]")), &state); err != nil {
			t.Fatal(out, err)
		}
		text := fmt.Sprintf("%d sales, %d effects, %d of them more than once", state.Sales, state.Done, state.Twice)
		for _, m := range []*machine{a, b} {
			var hooks []serving.HookJSON
			if out := m.aergo("", "on", "--json"); json.Unmarshal([]byte(out), &hooks) != nil || len(hooks) == 0 {
				t.Fatal(out)
			}
			for _, h := range hooks {
				if h.Waiting > 0 || h.Error != "" || h.Failures > 0 {
					text += fmt.Sprintf("; %s, %s: %d wait, %d failed %s", m.name, h.Name, h.Waiting, h.Failures, h.Error)
				}
			}
		}
		return text
	}
	for end := time.Now().Add(10 * time.Minute); ; time.Sleep(100 * pace) {
		text := look()
		if state.Done == 2*hooks*state.Sales && state.Twice == 0 && !strings.Contains(text, ";") && state.Sales > 0 {
			t.Log(text)
			break
		}
		if state.Twice > 0 || time.Now().After(end) {
			t.Fatal(text)
		}
	}
	t.Log(a.aergo("", "query", "SELECT substr(host, 1, 1) AS host, count(*) FROM orders.effect GROUP BY 1"))
	if soak == 0 {
		return
	}
	plan := strings.Join(c.plan, "\n")
	t.Logf("%d kills, %d cuts", strings.Count(plan, "kill -9"), strings.Count(plan, "cable is")-strings.Count(plan, "cable is whole"))
	shift := time.Duration(ahead) * time.Second
	checkTicks(a, began.Add(shift+time.Minute).In(zone), ended.Add(shift-time.Minute))
}

// checkTicks checks that each minute between two times has had one effect. For the hook "wall", the minutes that the clock shows
// for the second time must have none.
func checkTicks(m *machine, from, to time.Time) {
	has := map[string]bool{}
	for line := range strings.Lines(m.aergo("", "query", "--format", "csv", "SELECT hook, at, n FROM orders.tick")) {
		has[strings.TrimSpace(line)] = true
	}
	newest, minutes, repeated := "", 0, 0
	for at := from.Truncate(time.Minute).Add(time.Minute); at.Before(to); at, minutes = at.Add(time.Minute), minutes+1 {
		text, wall := at.Format(time.RFC3339), at.Format(time.DateTime)
		if !has["passing,"+text+",1"] || has["wall,"+text+",1"] != (wall > newest) {
			m.Errorf("%s has not had its effects: %v", text, slices.Sorted(maps.Keys(has)))
			return
		}
		if wall <= newest {
			repeated++
		}
		newest = max(newest, wall)
	}
	m.Logf("%d minutes had their effects; the wall clock showed %d of them for the second time", minutes, repeated)
}
