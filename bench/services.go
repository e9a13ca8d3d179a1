package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/hook"
	"github.com/aergo-git/aergo-git/internal/hook/wasmtest"
)

const servicesSource = `DIALECT 1;
CREATE TABLE mail (tx TEXT PRIMARY KEY);
CREATE ACTION sell(:message TEXT) PUBLIC AS BEGIN EMIT sold(n => 1); END;
CREATE ACTION mailed() PUBLIC AS BEGIN INSERT INTO mail VALUES (@txid); EMIT effect(n => 1); END;
CREATE ACTION never() PUBLIC AS BEGIN EMIT rare(n => 1); END;`

// serve starts a server, and returns its address for aergo clone.
func (s shell) serve(args ...string) (address string, pid int, stop func()) {
	cmd := exec.Command(s.bin, append([]string{"serve", "--listen", "localhost:0", "--json"}, args...)...)
	cmd.Dir, cmd.Env = s.dir, s.env
	out := must(cmd.StdoutPipe())
	check(cmd.Start())
	line := must(bufio.NewReader(out).ReadString('\n'))
	return regexp.MustCompile(`http://[^"#]*`).FindString(line), cmd.Process.Pid, func() { _ = cmd.Process.Signal(os.Interrupt); _ = cmd.Wait() }
}

// services measures hooks as a client sees them, and the commands that make a database.
func services(b *bench) {
	s := newShell(b, build(b))
	const call = `{"call": "shop.mailed"}`
	check(os.WriteFile(filepath.Join(s.dir, "shop.sql"), []byte(servicesSource), 0o600))
	check(os.WriteFile(filepath.Join(s.dir, "mail.wasm"), wasmtest.Print(call), 0o600))
	steps(s, "init .", "deploy shop.sql --yes")
	address, _, stop := s.serve()
	defer func() { stop() }()
	secret := regexp.MustCompile(`only now: (\S+)`).FindStringSubmatch(s.run("token", "new", "till", "--call", "shop.sell"))[1]
	api := strings.Replace(address[:strings.LastIndex(address, "/")], "//", "//till:"+secret+"@", 1) + "/api/v1/" + filepath.Base(address)
	sell := func() {
		answer := must(http.Post(api+"/in/shop.sell", "application/json", strings.NewReader("{}")))
		if text := must(io.ReadAll(answer.Body)); answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
			check(fmt.Errorf("selling: %s", text))
		}
	}
	ctx, end := context.WithTimeout(context.Background(), 10*time.Minute)
	defer end()
	stream := must(http.DefaultClient.Do(must(http.NewRequestWithContext(ctx, http.MethodGet, api+"/events", nil))))
	events := bufio.NewReader(stream.Body)
	await := func(effects int) {
		for effects > 0 {
			effects -= strings.Count(must(events.ReadString('\n')), `"effect"`)
		}
	}
	latency := func(what string, n int, program ...string) {
		s.run(append([]string{"on", "shop.sold", "--name", "mail", "--call", "shop.mailed", "--"}, program...)...)
		var all []time.Duration
		for range n + 1 {
			timed(&all, func() { sell(); await(1) })
		}
		all = all[1:] // the first call compiles
		slices.Sort(all)
		figure("call to the hook's effect, "+what+", p99", all[n*99/100-1].Round(100*time.Microsecond), fmt.Sprintf("p50 %v; aim 50ms", median(all).Round(100*time.Microsecond)))
		s.run("on", "remove", "mail")
	}
	latency("a program", 300, "echo", call)
	latency("a module", 300, "mail.wasm")

	const hooks, sales = 20, 50
	for i := range hooks {
		s.run("on", "shop.sold", "--name", fmt.Sprint("mail", i), "--call", "shop.mailed", "--", "echo", call)
	}
	figure("hooks a second, 20 programs with a call each", perSecond(hooks*sales, repeat(1, func() {
		for range sales {
			sell()
		}
		await(hooks * sales)
	})), "")
	end()
	n := 0
	figure("db preview as a process", repeat(9, func() { n++; s.run("db", "preview", fmt.Sprint("pr-", n)) }).Round(time.Millisecond), "aim 200ms")

	memory := func() float64 {
		stop()
		var pid int
		_, pid, stop = s.serve()
		time.Sleep(2 * time.Second)
		return float64(kilobytes(pid, "RssAnon")) / 1000
	}
	for i := range hooks {
		s.run("on", "remove", fmt.Sprint("mail", i))
	}
	without := memory()
	s.run("on", "shop.rare", "--", "true")
	dir := filepath.Join(s.dir, ".aergo")
	idle := must(hook.Get(dir, "true"))
	for i := range 999 { // Set would read all hooks each time
		text := strings.Replace(string(must(os.ReadFile(filepath.Join(hook.Folder(dir, idle.Name), "hook.json")))), `"name":"true"`, fmt.Sprintf(`"name":"idle%d"`, i), 1)
		at := hook.Folder(dir, fmt.Sprint("idle", i))
		check(os.Mkdir(at, 0o700))
		check(os.WriteFile(filepath.Join(at, "hook.json"), []byte(text), 0o600))
	}
	figure(fmt.Sprintf("memory of a server with %d idle hooks", len(must(hook.List(dir)))), fmt.Sprintf("%.0f MB", memory()), fmt.Sprintf("without hooks: %.0f MB", without))

	stop()
	root := b.fresh()
	check(os.Mkdir(filepath.Join(root, ".aergo"), 0o700))
	check(os.WriteFile(filepath.Join(root, ".aergo", "config.toml"), fmt.Appendf(nil, "[accounts]\nacme = %q\n", strings.TrimSpace(s.run("key", "show", "--account"))), 0o600))
	s.dir = b.fresh()
	address, _, stop = s.serve("--root", root)
	on := strings.Replace(address, "OWNER/NAME", "acme", 1)
	figure("db create as a process", repeat(9, func() { n++; s.run("db", "create", fmt.Sprint("db", n), "--on", on) }).Round(time.Millisecond), "aim 200ms")
}
