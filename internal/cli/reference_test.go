package cli

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
)

// TestCommandReference checks that the command and error reference pages match the
// program's own help. UPDATE=1 regenerates them.
func TestCommandReference(t *testing.T) {
	samePage(t, "../../docs/reference/command.md", commandReference())
	samePage(t, "../../docs/reference/errors.md", errorReference(t))
}

func errorReference(t *testing.T) string {
	classes := map[string]string{
		"AG01": "Invalid command line or input", "AG02": "Not found", "AG03": "Errors in contract source", "AG04": "Refused transactions",
		"AG05": "Permission denied", "AG06": "Verification failed", "AG07": "Conflicts", "AG08": "Network errors", "AG09": "Local system and storage errors",
	}
	escape := strings.NewReplacer("<", `\<`, "*", `\*`, "](", `]\(`).Replace
	var b strings.Builder
	b.WriteString("# Error codes\n\nThis page is generated from the program. `aergo explain CODE` prints the same text.\n" +
		"The first two digits of a code are its class, which determines the [exit status](command.md#exit-status).\n")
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
		t.Errorf("%s is out of date: UPDATE=1 go test ./internal/cli -run TestCommandReference", file)
	}
}

func commandReference() string {
	var b strings.Builder
	b.WriteString("# Command reference\n\nThis page is generated from the program. `aergo help COMMAND` prints the same text.\n" +
		"The program is installed as `aergo-git` and as `aergo`.\n\n## Flags of every command\n\nFlags may appear anywhere, even before the command name. Arguments after `--` are not treated as flags.\n\n")
	list := func(lines [][]string) {
		b.WriteString("| Flag | Description |\n|---|---|\n")
		for _, l := range lines {
			b.WriteString("| `" + strings.TrimSpace(l[0]) + "` | " + strings.ReplaceAll(l[1], "|", `\|`) + " |\n")
		}
		b.WriteString("\n")
	}
	list(cmdline.FlagLines(flags.Global()))
	verbs := commands(&command.Context{})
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
				list(lines)
			}
		}
	}
	b.WriteString("## Settings\n\n`aergo config` reads and writes these settings, which are stored in `.aergo/config.toml`.\n\n| Name | Description |\n|---|---|\n")
	for _, s := range (&daemon.Settings{}).List() {
		b.WriteString("| `serve." + s.Name + "` | " + s.Usage + " |\n")
	}
	b.WriteString(`
## Exit status

| Status | Meaning | Error codes |
|---|---|---|
| 0 | success | |
| 1 | a conflict, or a difference found by ` + "`diff --exit-code`" + ` | AG07 |
| 2 | invalid command line or input | AG01 |
| 3 | not found | AG02 |
| 4 | permission denied | AG05 |
| 5 | network error | AG08 |
| 6 | verification failed | AG06 |
| 7 | invalid contract source, a refused transaction, or a batch with refused lines | AG03, AG04 |
| 8 | local error, such as a full or failing disk, insufficient memory, or a ledger locked by another process | AG09 |
| 70 | a bug | AG0999 |
| 130 | interrupted | |

Every error has a code. ` + "`aergo explain CODE`" + ` and [the list of codes](errors.md) say what it means and what to do.

## Scripts

A script gets the result that a person gets, or an error.

- The exit status 0 means that the command has done all of its work. A command that would leave a part out refuses to begin (AG0766), and may name a flag
  that asks for the smaller result. If that shows only later, the command does the other parts and then fails (AG0765).
- Without a terminal, a command that would ask for a confirmation fails (AG0114). ` + "`--yes`" + ` confirms its plan. As in other databases, a script's
  ` + "`UPDATE`" + ` or ` + "`DELETE`" + ` without ` + "`WHERE`" + ` needs no confirmation.
- ` + "`--yes`" + ` accepts no loss that the command finds, such as a tracked file that has become empty. The error (AG0137) names the flag that accepts this loss.
- A flag that is repeated with another value is an error, unless it takes several values.
- ` + "`--quiet`" + ` leaves out hints and progress, but no warning.

## JSON

With ` + "`--json`" + `, a command writes one JSON document to standard output. The exceptions are ` + "`log`" + ` (one line per block), ` + "`events`" + ` (one line per event)
and ` + "`sql`" + ` (one document per statement). A proof or key printed without ` + "`-o`" + ` keeps its own format.

An error is written to standard error as ` + "`{\"error\": {\"code\", \"what\", \"next\", \"exit\"}}`" + `.
If a contract refuses a call, the command writes both the receipt, with its ` + "`status`" + `, to standard output and the error to standard error.

The warnings and notes that a person would read are the field ` + "`messages`" + ` of the document, a list of texts. A document without any lacks the field.
If the output is a list or a stream, they are one line ` + "`{\"messages\": […]}`" + ` on standard error, or a field beside ` + "`error`" + `.

An INTEGER is a 64-bit number, a BLOB is a string ` + "`0x…`" + `, NULL is null, and times are RFC 3339 in UTC.
New fields may be added, but existing fields are never renamed.

## Environment

| Variable | Description |
|---|---|
| ` + "`AERGO_KEYS`" + ` | the key folder; the default is aergo-git/keys in the user's configuration folder |
| ` + "`AERGO_KEY`" + ` | the signing key (a name or file) when --key is not given; if unset, the key in .aergo/key, then your only key, then the key named ` + "`default`" + ` |
| ` + "`AERGO_EVM`" + ` | the folder of EVM modules; the default is aergo-git/evm in the user's configuration folder |
| ` + "`AERGO_LOCKING`" + ` | what the transactions of a SQL session lock unless its token or data source says so: rows, or contracts (the default); any other value is refused |
| ` + "`AERGO_TEMP_MB`" + ` | the megabytes of [temporary disk space](health.md#temporary-disk-space-of-queries) that one query may use; the default is 1000 |
| ` + "`AERGO_WORK_MARGIN`" + ` | how many times its [gas limit](aergosql.md#gas) a transaction of engine 2 may work when it is verified; the default is 16 |
| ` + "`NO_COLOR`" + ` | if set, disables colours |
| ` + "`TERM`" + ` | the value ` + "`dumb`" + ` disables colours and line editing |
| ` + "`XDG_STATE_HOME`" + ` | the folder for the history file of ` + "`sql`" + `, aergo-git/sql_history, which only you can read; the default is ~/.local/state |
`)
	return b.String()
}
