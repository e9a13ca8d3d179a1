package cli

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestDocs runs the documents that teach the command. In a ```console block a
// line after "$ " is run by a shell, and the lines below it are what it prints; it
// may fail only where the document shows the error;
// a block whose info string names a file, as in ```sql shop.sql, is that file.
// UPDATE=1 writes what is printed now into the document.
func TestDocs(t *testing.T) {
	tier.Needs(t)
	played := 0
	for _, dir := range []string{"docs", "examples"} {
		err := filepath.WalkDir(filepath.Join("../..", dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || filepath.Ext(path) != ".md" || d.Name() == "testing.md" { // sqltest plays that one
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil || !strings.Contains(string(text), "\n```console\n") {
				return err
			}
			played++
			t.Run(filepath.Base(path), func(t *testing.T) {
				if strings.Contains(string(text), "`make judges` runs it") && os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
					t.Skip("it needs other programs, or fixed ports: make judges")
				}
				if strings.Contains(string(text), "`make evm` plays this page") && os.Getenv("AERGO_SOLIDITY") == "" {
					t.Skip("it needs the EVM module and solc: make evm")
				}
				t.Parallel()
				playDocument(t, path)
			})
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if played < 30 {
		t.Errorf("only %d documents have commands", played)
	}
}

var changing = []struct {
	pattern *regexp.Regexp
	instead string
}{
	{regexp.MustCompile(`ag1[a-z0-9]{7,}…?`), "ag1…"},
	{regexp.MustCompile(`\b[0-9a-f]{64}\b`), "id"},
	{regexp.MustCompile(`\b[0-9a-f]{40}\b`), "commit"},
	{regexp.MustCompile(`blob/[0-9a-f]+…`), "blob/commit…"},
	{regexp.MustCompile(`\b[0-9a-f]{7}\b`), "short"},
	{regexp.MustCompile(`directory block #\d+`), "directory block"},                 // servers add their keys in any order
	{regexp.MustCompile(`[A-Z][a-z]{2} [A-Z][a-z]{2} \d+ [\d:]{8} 20\d\d`), "date"}, // of Git
	{regexp.MustCompile(`20\d\d-\d\d-\d\d( \d\d:\d\d|T[\d:.]+Z)`), "date"},
	{regexp.MustCompile(`\bgas +\d+(  fee [\d.]+)?`), "gas"},
	{regexp.MustCompile(` *\b\d+\.\d( |$)`), " units "},
	{regexp.MustCompile(`\d+ (bytes|KB|MB)`), "bytes"},
	{regexp.MustCompile(`\b1[78]\d{11}\b`), "time"}, // milliseconds
	{regexp.MustCompile(`AAAAC3[A-Za-z0-9+/]+`), "public key"},
	{regexp.MustCompile(`\b[0-9a-f]{8}\b`), "key"},
	{regexp.MustCompile(`localhost:\d+`), "localhost:port"},
	{regexp.MustCompile(`\b[A-Z2-7]{26}\b`), "secret"},
	{regexp.MustCompile(`\bwh_[0-9a-z]+`), "endpoint"},
	{regexp.MustCompile(`\bwhpk_[A-Za-z0-9+/]+`), "public key"},
}

func steady(s string) string {
	for _, c := range changing {
		s = c.pattern.ReplaceAllString(s, c.instead)
	}
	return strings.TrimRight(s, "\n ")
}

// shownIDs maps the ids, accounts and times of this run to those that the document shows. Without it an
// update would write new ids beside old ones, and a block would have two ids in one document.
type shownIDs map[string]string

var oneID = regexp.MustCompile(`ag1[a-z0-9]{7,}|\b[0-9a-f]{64}\b|\b[0-9a-f]{7}\b|20\d\d-\d\d-\d\d \d\d:\d\d`)

func (m shownIDs) learn(got, want string) {
	now, old := oneID.FindAllString(got, -1), oneID.FindAllString(want, -1)
	for i := 0; i < len(now) && len(now) == len(old); i++ {
		m[now[i]] = old[i]
		if len(now[i]) == 64 {
			m[now[i][:7]] = old[i][:7]
		}
	}
}

func (m shownIDs) apply(got string) string {
	return oneID.ReplaceAllStringFunc(got, func(id string) string {
		if old, ok := m[id]; ok {
			return old
		}
		if old, ok := m[id[:7]]; ok && len(id) == 64 {
			return old + id[7:]
		}
		return id
	})
}

var exampleFolder = regexp.MustCompile(`examples/(bank|books|supply|registry|dumps)|clients/`)

// awaitProcesses returns a file for the processes of a test, which their children inherit. The test ends when all of
// them have closed it: a server that was told to end still writes to its folder.
func awaitProcesses(t *testing.T) *os.File {
	ended, running, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = running.Close()
		_ = ended.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.Copy(io.Discard, ended); err != nil {
			t.Errorf("the document leaves a process running: %v", err)
		}
		_ = ended.Close()
	})
	return running
}

func playDocument(t *testing.T, file string) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	home := t.TempDir()
	at := home
	// A document begins in a copy of the example that it links to, or is in.
	example := "examples/bank"
	if at := exampleFolder.FindString(file + " " + string(text)); at != "" {
		example = at
	}
	if err := os.CopyFS(home, os.DirFS(filepath.Join("../..", example))); err != nil {
		t.Fatal(err)
	}
	running := awaitProcesses(t)
	run := func(command string, refused bool) string {
		where := filepath.Join(home, ".at")
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // an until that never ends names its command
		defer cancel()
		c := exec.CommandContext(ctx, "sh", "-c", command+"\ns=$?; pwd > "+where+"; exit $s")
		c.Dir = at
		c.ExtraFiles = []*os.File{running}
		c.Env = append(os.Environ(), "AERGO_KEYS="+filepath.Join(home, "keys"), "AERGO_KEY=", "TZ=UTC")
		out, err := c.CombinedOutput()
		if err != nil && !refused {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		if b, err := os.ReadFile(where); err == nil {
			at = strings.TrimSpace(string(b))
		}
		return strings.NewReplacer(filepath.Join(home, "keys"), "~/.config/aergo-git/keys", filepath.Join(home, "bucket"), "/srv/bucket").Replace(string(out))
	}
	shown := shownIDs{}
	var result bytes.Buffer
	lines := strings.SplitAfter(string(text), "\n")
	commands := 0
	for i := 0; i < len(lines); i++ {
		result.WriteString(lines[i])
		info, fence := strings.CutPrefix(strings.TrimSpace(lines[i]), "```")
		if !fence {
			continue
		}
		var block []string
		for i++; i < len(lines) && strings.TrimSpace(lines[i]) != "```"; i++ {
			block = append(block, lines[i])
		}
		if _, name, ok := strings.Cut(info, " "); ok {
			if err := os.WriteFile(filepath.Join(at, name), []byte(strings.Join(block, "")), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if info != "console" {
			result.WriteString(strings.Join(block, ""))
		}
		for j := 0; info == "console" && j < len(block); {
			command, ok := strings.CutPrefix(block[j], "$ ")
			if !ok {
				t.Fatalf("%s: a console block begins with a command: %s", file, block[j])
			}
			result.WriteString(block[j])
			k := j + 1
			for k < len(block) && !strings.HasPrefix(block[k], "$ ") {
				k++
			}
			want := strings.Join(block[j+1:k], "")
			tool, _, _ := strings.Cut(command, " ")
			_, err := exec.LookPath(tool)
			if err == nil && tool == "python3" {
				err = exec.Command(tool, "-c", "import cryptography").Run()
			}
			if err != nil && tool != "cd" && tool != "for" && tool != "until" {
				if os.Getenv("AERGO_REQUIRE_JUDGES") != "" {
					t.Fatalf("%s is needed and not installed, or lacks a package: %v", tool, err)
				}
				t.Skipf("%s is not here, and what follows needs it: %s", tool, command)
			}
			commands++
			got := run(strings.TrimSpace(command), strings.HasPrefix(want, "✗") || strings.Contains(want, "\n✗ AG"))
			switch {
			case steady(got) == steady(want):
				shown.learn(got, want)
				got = want // only ids and times differ: keep those of the document
			case os.Getenv("UPDATE") != "":
				got = shown.apply(got)
			default:
				t.Errorf("%s\n$ %s%s\nthe document says\n%s", file, command, got, want)
			}
			result.WriteString(got)
			if got != "" && !strings.HasSuffix(got, "\n") {
				result.WriteString("\n")
			}
			j = k
		}
		if i < len(lines) {
			result.WriteString(lines[i])
		}
	}
	if commands == 0 {
		t.Fatalf("%s has no commands: this test runs nothing", file)
	}
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(file, result.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// TestCommandReference holds the pages on verbs and on errors equal to what the
// command says of itself; UPDATE=1 writes them.
func TestCommandReference(t *testing.T) {
	samePage(t, "../../docs/reference/command.md", commandReference())
	samePage(t, "../../docs/reference/errors.md", errorReference(t))
}

func errorReference(t *testing.T) string {
	classes := map[string]string{
		"AG01": "The command line or an input is wrong", "AG02": "Not found", "AG03": "The text of a contract", "AG04": "A contract refused",
		"AG05": "Denied", "AG06": "Verification failed", "AG07": "Conflicts", "AG08": "The network", "AG09": "This machine",
	}
	escape := strings.NewReplacer("<", `\<`, "*", `\*`, "](", `]\(`).Replace
	var b strings.Builder
	b.WriteString("# Error codes\n\nMade from the command itself by its test; `aergo explain CODE` says the same.\n" +
		"The first two digits of a code are its class, and decide the [exit status](command.md#exit-status).\n")
	class := ""
	all := explanations()
	for _, code := range slices.Sorted(maps.Keys(all)) {
		if code[:4] != class {
			if class = code[:4]; classes[class] == "" {
				t.Errorf("the class of %s has no title", code)
			}
			b.WriteString("\n## " + classes[class] + "\n")
		}
		e := all[code]
		b.WriteString("\n### " + code + "\n\n" + escape(e.Means) + "\n" + escape(e.Do) + "\n")
		if e.Example != "" {
			b.WriteString("\n```\n" + e.Example + "\n```\n")
		}
	}
	return b.String()
}

func samePage(t *testing.T, file, want string) {
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Errorf("%s is not what the command says: UPDATE=1 go test ./internal/cli -run TestCommandReference", file)
	}
}

func commandReference() string {
	var b strings.Builder
	b.WriteString("# The command\n\nMade from the command itself by its test; `aergo help -a` says the same.\n" +
		"It is installed as `aergo-git` and as `aergo`.\n\n## Flags of every command\n\nFlags may stand anywhere, before the verb too; `--` ends them.\n\n")
	flags := func(lines [][]string) {
		b.WriteString("| flag | |\n|---|---|\n")
		for _, l := range lines {
			b.WriteString("| `" + strings.TrimSpace(l[0]) + "` | " + strings.ReplaceAll(l[1], "|", `\|`) + " |\n")
		}
		b.WriteString("\n")
	}
	flags(cmdline.FlagLines(globalFlags()))
	verbs := (&app{}).commands()
	for _, f := range cmdline.Families {
		b.WriteString("## " + f.Title + "\n\n")
		for _, c := range cmdline.DescribeCommands(verbs) {
			if c.Family != f.Name {
				continue
			}
			b.WriteString("### " + c.Command + "\n\n`" + c.Form + "`\n\n" + strings.ToUpper(c.Usage[:1]) + c.Usage[1:] + ".\n\n")
			if c.Description != "" {
				b.WriteString(c.Description + "\n\n")
			}
			if len(c.Flags) > 0 {
				var lines [][]string
				for _, fl := range c.Flags {
					lines = append(lines, []string{strings.TrimSpace(strings.Join(fl.Names, ", ") + " " + fl.Value), fl.Usage})
				}
				flags(lines)
			}
		}
	}
	b.WriteString("## Settings\n\n`aergo config` reads and writes them. They are in `.aergo/config.toml`.\n\n| name | |\n|---|---|\n")
	for _, s := range (&daemon.Settings{}).List() {
		b.WriteString("| `serve." + s.Name + "` | " + s.Usage + " |\n")
	}
	b.WriteString(`
## Exit status

| status | when | codes |
|---|---|---|
| 0 | done | |
| 1 | conflict; or a difference, with ` + "`diff --exit-code`" + ` | AG07 |
| 2 | the command line is wrong | AG01 |
| 3 | not found | AG02 |
| 4 | denied | AG05 |
| 5 | network | AG08 |
| 6 | verification failed | AG06 |
| 7 | refused by a contract; a contract refused; a batch with refused lines | AG03, AG04 |
| 8 | this machine: its disk is full or fails, memory is short, another process has the ledger | AG09 |
| 70 | a bug | AG0999 |
| 130 | interrupted | |

An error has a code; ` + "`aergo explain CODE`" + ` and [the list of codes](errors.md) say what it means and what to do.

## JSON

With ` + "`--json`" + ` standard output is one JSON document, for ` + "`log`" + ` a line for each block, for ` + "`events`" + ` for each event, for ` + "`sql`" + ` a document for each statement; a proof or a key without
` + "`-o`" + ` is printed as it is. An error is a document on
standard error: ` + "`{\"error\": {\"code\", \"what\", \"next\", \"exit\"}}`" + `. Fields are added, never renamed. INTEGER is a number of
64 bits, BLOB a string ` + "`0x…`" + `, NULL null, a time RFC 3339 in UTC. A contract's refusal is both: the receipt on standard
output with its ` + "`status`" + `, and the error.

## Environment

| variable | |
|---|---|
| ` + "`AERGO_KEYS`" + ` | the folder of keys; otherwise aergo-git/keys in the user's configuration folder |
| ` + "`AERGO_KEY`" + ` | the key to sign with where --key does not say, a name or a file; otherwise what ` + "`init`" + ` recorded in .aergo/key, otherwise your only key, otherwise ` + "`default`" + ` |
| ` + "`AERGO_EVM`" + ` | the folder of EVM modules; otherwise aergo-git/evm in the user's configuration folder |
| ` + "`AERGO_TEMP_MB`" + ` | the megabytes of [temporary disk space](health.md#temporary-disk-space-of-queries) for one query; otherwise 1000 |
| ` + "`NO_COLOR`" + ` | set: no colours |
| ` + "`TERM`" + ` | ` + "`dumb`" + `: no colours and no line editing |
| ` + "`XDG_STATE_HOME`" + ` | the folder in which ` + "`sql`" + ` keeps its history, aergo-git/sql_history, for its owner alone; otherwise ~/.local/state |
`)
	return b.String()
}
