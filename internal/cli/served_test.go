package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// In the mode "served" of the scripts each repository has an aergo serve: the first command that
// finds none starts it, then runs through its socket. The variable names the file with the process
// ids, by which the script's end finds them.
const servedBy = "AERGO_TEST_SERVED"

// mainServed is the program aergo of the scripts.
func mainServed() {
	serveIfAsked()
	if runsLong(os.Args) {
		runtime.SetDefaultGOMAXPROCS()
	}
	joinChaos()
	mainLoggingErrors()
}

// serveIfAsked starts a daemon for the command of this process, in the mode "served".
func serveIfAsked() {
	if list := os.Getenv(servedBy); list != "" && !slices.Contains(os.Args, "serve") && !slices.Contains(os.Args, "init") {
		if err := startServing(list); err != nil {
			fmt.Fprintln(os.Stderr, "the test cannot start aergo serve:", err)
			os.Exit(99)
		}
	}
}

// runsLong reports whether a command line is that of a server or a batch.
func runsLong(args []string) bool {
	return slices.ContainsFunc(args, func(arg string) bool { return slices.Contains([]string{"serve", "follow", "node", "--batch"}, arg) })
}

func startServing(list string) error {
	dir := ""
	for i, arg := range os.Args[:len(os.Args)-1] {
		if arg == "-C" || arg == "--repo" {
			dir = filepath.Join(dir, os.Args[i+1])
		}
	}
	found, err := repo.Find(dir)
	if err != nil {
		return nil
	}
	meta := filepath.Join(found, ".aergo")
	if c, _ := control.Dial(meta); c != nil {
		return c.Close()
	}
	cmd := exec.Command(os.Args[0], "serve", "--listen", "off", "--repo", found)
	cmd.Env = append(os.Environ(), servedBy+"=")
	if err := cmd.Start(); err != nil {
		return err
	}
	f, err := os.OpenFile(list, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	fmt.Fprintln(f, cmd.Process.Pid)
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	for {
		if c, _ := control.Dial(meta); c != nil {
			return c.Close()
		}
		select {
		case <-ended: // a damaged ledger: the command says why
			return nil
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// endServing ends what startServing started.
func endServing(list string) {
	b, _ := os.ReadFile(list)
	for _, line := range strings.Fields(string(b)) {
		pid, _ := strconv.Atoi(line)
		if p, err := os.FindProcess(pid); err == nil && pid > 1 {
			_ = p.Signal(syscall.SIGKILL)
		}
	}
}

// notServed are the scripts that a daemon changes, and why.
var notServed = map[string]string{
	"link":                "a link reaches a served ledger by its address, not by its folder",
	"templates_in_use":    "it links two ledgers, like the script link",
	"in_use":              "with a daemon nobody waits for another command",
	"moved_folder":        "the daemon has the tables open, and need not make them anew",
	"restored_folder":     "it renames and replaces the folder, which the daemon has open",
	"store":               "aergo store attach needs exclusive access",
	"encrypted_store":     "the same",
	"encrypted_by_others": "the same",
	"private_pull":        "the pull of a private branch needs exclusive access",
	"changed_meaning":     "the same",
	"rejected_history":    "a daemon needs half a second to notice that a problem has ended",
	"report":              "a daemon writes, so --read-only is refused",
	"private_branch":      "aergo init --origin reads the origin's store itself",
}

// startsDaemon matches a line of a script that starts a daemon of its own.
var startsDaemon = regexp.MustCompile(`(?m)^[^#\n]*(aergo( -C \S+)? (serve|follow|node)\b|serve\.sh)`)

// opensRepository matches a line of a script with the command only.
var opensRepository = regexp.MustCompile(`(?m)^only `)

// quickServed are the scripts that together use all that a daemon asks a command for: keys, files of
// each kind, standard input, the editor of the shell. make served plays all others, too.
var quickServed = []string{
	"archive", "calls", "clone", "batch", "csv", "sql", "export", "files", "import_sqlite", "completion", "identity_keys",
	"proof_judged", "named_files", "merge_excluded_import",
}

// TestScriptsServed plays the same stories while aergo serve has each repository.
func TestScriptsServed(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := scripts()
	setup := p.Setup
	p.Setup = func(e *testscript.Env) error {
		name := strings.TrimPrefix(filepath.Base(e.WorkDir), "script-")
		if why, ok := notServed[name]; ok {
			e.T().Skip("no daemon here: " + why)
		}
		if strings.HasPrefix(name, "follow_") {
			e.T().Skip("no daemon here: the stories about advice start their own, and TestScripts plays them")
		}
		if os.Getenv("AERGO_SOAK") == "" && !slices.Contains(quickServed, name) {
			e.T().Skip("make served plays it")
		}
		script, err := os.ReadFile(filepath.Join(p.Dir, name+".txtar"))
		if err != nil {
			return err
		}
		if startsDaemon.Match(script) {
			e.T().Skip("no daemon here: it starts its own")
		}
		if opensRepository.Match(script) {
			e.T().Skip("no daemon here: the test itself opens the repository")
		}
		list := filepath.Join(t.TempDir(), name)
		e.Setenv(servedBy, list)
		e.Defer(func() { endServing(list) })
		return setup(e)
	}
	testscript.Run(t, p)
}

// TestEachFileIsNamedBesideAServer fails for a new command or flag that takes a file, until the script named_files has it. The
// flag --output has one rule for all commands.
func TestEachFileIsNamedBesideAServer(t *testing.T) {
	script, err := os.ReadFile("testdata/script/named_files.txtar")
	if err != nil {
		t.Fatal(err)
	}
	takesFile, flagTakesFile := regexp.MustCompile(`FILE|DIR`), regexp.MustCompile("`[^` ]*(FILE|DIR)[^` ]*`")
	var check func(parent string, commands []*cmdline.Command)
	check = func(parent string, commands []*cmdline.Command) {
		for _, c := range commands {
			name := parent + " " + c.Name
			v, parsed := parse(t, name)
			need := func(flag string) {
				if !v.RunsLocally(parsed) && !regexp.MustCompile(`aergo( -C \S+)?`+name+` .*`+flag).Match(script) {
					t.Errorf("the script lacks aergo%s %s", name, flag)
				}
			}
			if takesFile.MatchString(c.ArgsUsage) {
				need("")
			}
			for _, f := range c.Flags {
				if flag := "--" + f.Names()[0]; flag != "--output" && flagTakesFile.MatchString(f.(ucli.DocGenerationFlag).GetUsage()) {
					need(flag)
				}
			}
			check(name, c.Subcommands)
		}
	}
	check("", commands(&command.Context{}))
}
