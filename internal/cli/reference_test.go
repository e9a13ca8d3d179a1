package cli

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
)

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
