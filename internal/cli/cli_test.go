package cli

import (
	"archive/zip"
	"flag"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/testing/evmtest"
	"github.com/aergo-git/aergo-git/internal/testing/wasmtest"
)

// commandGC are the settings of the garbage collector for the thousands of commands that the tests start. Most commands end before
// their first collection, which saves a quarter of their CPU time.
var commandGC = map[string]string{"GOGC": "1600", "GOMEMLIMIT": "1GiB"}

func TestMain(m *testing.M) {
	for name, value := range commandGC {
		_ = os.Setenv(name, value) // fails only for an invalid name
	}
	// Many stories wait for a server or a timeout, so more of them run at once than there are processors. -parallel overrides this.
	_ = flag.Set("test.parallel", strconv.Itoa(runtime.GOMAXPROCS(0)+2))
	testscript.Main(m, map[string]func(){"aergo": mainServed, "aergo-worker": mainWorker, "acme": acme, "embedder": mainEmbedder})
}

// quickScripts are the scripts of go test -short. They start no program but aergo.
var quickScripts = []string{"first_five_minutes", "exit_codes", "json", "keys", "taken_back", "token"}

// withoutWorker are the scripts in which every command has its own process: they change the program or its user, or kill commands.
var withoutWorker = []string{"follow_other_build", "follow_other_user", "push_killed"}

// TestScripts plays the stories in testdata/script: alice, bob and mallory at
// their shells.
func TestScripts(t *testing.T) {
	t.Parallel()
	p := scripts()
	if testing.Short() {
		p.Dir = ""
		for _, name := range quickScripts {
			p.Files = append(p.Files, "testdata/script/"+name+".txtar")
		}
	}
	testscript.Run(t, p)
}

// TestLimits plays the stories in testdata/limits. Each reaches a large limit or a long timeout, which takes many seconds.
func TestLimits(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("each script takes many seconds, so only make limits plays them")
	}
	p := scripts()
	p.Dir = "testdata/limits"
	testscript.Run(t, p)
}

// TestBehindNginx plays the story of a certificate once more, with each server behind the manual's block for nginx.
func TestBehindNginx(t *testing.T) {
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: make judges runs this test, with nginx")
	}
	manual, err := filepath.Abs("../../docs/how-to/serve-a-ledger.md")
	if err != nil {
		t.Fatal(err)
	}
	p := scripts()
	p.Dir, p.Files = "", []string{"testdata/script/certificate.txtar"}
	p.Setup = func(e *testscript.Env) error {
		e.Setenv("NGINX_BLOCK", manual)
		return scripts().Setup(e)
	}
	testscript.Run(t, p)
}

func scripts() testscript.Params {
	return testscript.Params{
		Dir:                 "testdata/script",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		UpdateScripts:       os.Getenv("UPDATE") != "",
		Setup: func(e *testscript.Env) error {
			e.Setenv("AERGO_KEYS", filepath.Join(e.WorkDir, "keys"))
			e.Setenv("TZ", "UTC")
			e.Setenv("NO_COLOR", "1")
			e.Setenv("AWS_EC2_METADATA_DISABLED", "true")
			for name, value := range commandGC {
				e.Setenv(name, value)
			}
			e.Setenv("GOMAXPROCS", "1") // a short command then starts faster; mainServed gives a server all processors
			for _, s := range [][2]string{{"SHOP", "../tool/templates/shop.sql"}, {"BANK", "../../examples/bank"}} {
				p, err := filepath.Abs(s[1])
				if err != nil {
					return err
				}
				e.Setenv(s[0], p)
			}
			if err := watchAdvice(e); err != nil || slices.Contains(withoutWorker, strings.TrimPrefix(filepath.Base(e.WorkDir), "script-")) {
				return err
			}
			vars, stop, err := startWorker(e.Vars)
			if err == nil {
				e.Vars = append(e.Vars, vars...)
				e.Defer(stop)
			}
			return err
		},
		Cmds: map[string]func(ts *testscript.TestScript, neg bool, args []string){
			"exits": exits, "only": only, "plain": plain, "capture": capture, "flip": flip, "module": module, "port": port, "evmstandin": evmStandIn, "follow": followAdvice,
			"authority": startAuthority, "laststamp": lastStamp, "overdue": overdue, "receiver": startReceiver,
			"oldledger": oldLedger, "unzip": unzipStored,
		},
	}
}

// storyEnv returns the environment of a story that is no script, and starts its worker.
func storyEnv(t *testing.T, extra ...string) []string {
	t.Helper()
	env := append(os.Environ(), "AERGO_KEY=", "TZ=UTC", "AWS_EC2_METADATA_DISABLED=true")
	env = append(env, extra...)
	vars, stop, err := startWorker(append(slices.Clip(env), "GOMAXPROCS=1"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	return slices.Clip(append(env, vars...))
}

// unzipStored puts the folders and keys of an archive in testdata into the script's folder: unzip NAME
func unzipStored(ts *testscript.TestScript, _ bool, args []string) {
	archive, err := zip.OpenReader(filepath.Join("testdata", args[0]))
	ts.Check(err)
	defer archive.Close()
	ts.Check(os.CopyFS(ts.MkAbs("."), archive))

	keyFiles, err := filepath.Glob(ts.MkAbs("keys/*"))
	ts.Check(err)
	for _, file := range keyFiles { // the command refuses a key that others can read
		ts.Check(os.Chmod(file, 0o600))
	}
}

// evmStandIn installs the stand-in for the EVM module: evmstandin FOLDER
func evmStandIn(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(os.MkdirAll(args[0], 0o700))
	_, err := evmtest.Install(args[0])
	ts.Check(err)
}

// exits runs a command that must end with exactly this status: exits 7 aergo call …
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS COMMAND…")
	}
	err := ts.Exec(args[1], args[2:]...)
	status := "0"
	if e, ok := err.(*exec.ExitError); ok {
		status = strings.TrimPrefix(e.String(), "exit status ")
	} else if err != nil {
		ts.Fatalf("%v", err)
	}
	if status != args[0] {
		ts.Fatalf("%s ended with status %s, not %s", strings.Join(args[1:], " "), status, args[0])
	}
}

var unsteady = []struct {
	pattern func() *regexp.Regexp
	instead string
}{
	{lazyregexp.New(`ag1[a-z0-9]{50,}`), "<account>"},
	{lazyregexp.New(`\b[0-9a-f]{64}\b`), "<id>"},
	{lazyregexp.New(`\b0x8201[0-9a-f]{68}\b`), "<descriptor>"},
	{lazyregexp.New(`\b20\d\d-\d\d-\d\dT[0-9:.]+Z\b`), "<time>"},
	{lazyregexp.New(`ssh-ed25519 [A-Za-z0-9+/=]+`), "ssh-ed25519 <key>"},
	{lazyregexp.New(`\b20\d\d-\d\d-\d\d \d\d:\d\d\b`), "<minute>"},
	{lazyregexp.New(`SHA256:[A-Za-z0-9+/]{43}`), "<fingerprint>"},
	{lazyregexp.New(`\b(block|show|revert) [0-9a-f]{7}\b`), "$1 <short>"},
	{lazyregexp.New(`\bkey [0-9a-f]{8}\b`), "key <short>"},
	{lazyregexp.New(`\b(shop\.\w+)\([^)]*\)`), "$1(…)"},
	{lazyregexp.New(`"gas": ?\d+`), `"gas": 0`},
	{lazyregexp.New(`gas_64": ?\d+`), `gas_64": 0`},
	{lazyregexp.New(`"(\w*bytes)": ?\d+`), `"$1": 0`},
}

// plain rewrites files, or stdout into a file: plain stdout FILE. Ids, accounts,
// keys, times and the folder of the test become placeholders.
func plain(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: plain SOURCE FILE")
	}
	text := strings.ReplaceAll(ts.ReadFile(args[0]), ts.Getenv("WORK"), "$WORK")
	for _, u := range unsteady {
		text = u.pattern().ReplaceAllString(text, u.instead)
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), []byte(text), 0o644))
}

// capture sets a variable to what the first group of a pattern finds in the
// last standard output: capture BLOCK 'block ([0-9a-f]+)'.
func capture(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: capture NAME PATTERN")
	}
	m := regexp.MustCompile(args[1]).FindStringSubmatch(ts.ReadFile("stdout"))
	if len(m) != 2 {
		ts.Fatalf("nothing fits %s", args[1])
	}
	ts.Setenv(args[0], m[1])
}

// The ports of the scripts follow each other from a random one, because other runs of the tests may share the machine.
var (
	firstPort = 20000 + rand.IntN(10000)
	portsUsed atomic.Int32
)

// port sets a variable to a free port for a server that starts more than once: port NAME.
func port(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: port NAME")
	}
	p, err := freePort()
	ts.Check(err)
	ts.Setenv(args[0], p)
}

// freePort returns a port below those that the system chooses itself, so no other socket gets it while its server is down.
func freePort() (string, error) {
	for {
		p := strconv.Itoa(firstPort + int(portsUsed.Add(1)))
		c, err := net.Dial("tcp", "127.0.0.1:"+p) // a listener would stay open in a process that another script forks now
		if err != nil {
			return p, nil
		}
		if err := c.Close(); err != nil {
			return "", err
		}
	}
}

// flip changes one bit in the middle of a file.
func flip(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: flip FILE")
	}
	p := ts.MkAbs(args[0])
	b, err := os.ReadFile(p)
	ts.Check(err)
	b[len(b)/2] ^= 1
	ts.Check(os.WriteFile(p, b, 0o644))
}

// module writes a WebAssembly module: module FILE print TEXT | fetch URL | loop | grow.
func module(ts *testscript.TestScript, _ bool, args []string) {
	last := args[len(args)-1]
	all := map[string][]byte{"print": wasmtest.Print(last), "fetch": wasmtest.Fetch(last, ""), "loop": wasmtest.Loop(), "grow": wasmtest.Grow()}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), all[args[1]], 0o644))
}
