package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// Whoever adds a flag finds the command in the file of its name.
func TestEachCommandHasItsFile(t *testing.T) {
	t.Parallel()
	for _, c := range commands(&command.Context{}) {
		file := "cmd_" + strings.ReplaceAll(c.Name, "-", "_") + ".go"
		if c.Name == "test" {
			file = "cmd_test_contracts.go" // Go would take cmd_test.go for a test
		}
		paths, err := filepath.Glob("family/*/" + file)
		if err != nil {
			t.Fatal(err)
		}
		if len(paths) == 1 {
			file = paths[0]
		}
		source, err := os.ReadFile(file)
		if err != nil || !regexp.MustCompile(`Name: +"`+c.Name+`"`).Match(source) {
			t.Errorf("%s does not define aergo %s: %v", file, c.Name, err)
		}
	}
}

func TestTheHelpOfContractNewNamesAllTemplates(t *testing.T) {
	t.Parallel()
	v, _ := parse(t, "contract new shop")
	if all := strings.Join(templates.Names[:], ", "); !strings.Contains(v.Command().Description, all) {
		t.Errorf("the help of contract new does not list %s", all)
	}
}

// parse returns a command line as the command's action would get it.
func parse(t *testing.T, line string) (v cmdline.Invocation, parsed *ucli.Context) {
	t.Helper()
	a := &command.Context{}
	v, err := cmdline.ParseCommandLine(flags.Global(), commands(a), strings.Fields(line))
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}

	runnable := runnable(a, v.Path)
	for level := runnable; len(level) > 0; level = level[0].Subcommands {
		level[0].Action = func(c *ucli.Context) error {
			parsed = c
			return nil
		}
	}
	program := &ucli.App{Flags: flags.Global(), Commands: runnable, HideHelp: true, Writer: io.Discard}
	if err := program.Run(v.Argv); err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return v, parsed
}

// TestPropertiesOfCommands pins what each command may do, above all what a daemon may ask of the user's keys and files. Each line of the
// file is a command line with its properties. Those that have none are not listed. The numbers of files are values of forward.Access.
func TestPropertiesOfCommands(t *testing.T) {
	const file = "testdata/properties.txt"
	lines := []string{
		"access A --on=host", "remove A --on=host", "config merge.careful", "get A", "verify --witness=W", "call A --row=R",
		"stamp now --witness=folder", "stamp now --witness=https://host", "whatif A --contract=c=c.sql",
	}
	for _, c := range commands(&command.Context{}) {
		lines = append(lines, c.Name+" A B")
		for _, sub := range c.Subcommands {
			lines = append(lines, c.Name+" "+sub.Name+" A B")
		}
	}

	var got strings.Builder
	for _, line := range lines {
		if list := propertiesOf(parse(t, line)); len(list) > 0 {
			fmt.Fprintf(&got, "%s: %s\n", strings.TrimSuffix(line, " A B"), strings.Join(list, ", "))
		}
	}
	if os.Getenv("UPDATE") != "" {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("the properties differ from %s. To see how: UPDATE=1 go test ./internal/cli -run %s && git diff", file, t.Name())
	}
}

func propertiesOf(v cmdline.Invocation, c *ucli.Context) (list []string) {
	command := v.Command()
	var rights forward.Rights
	if command.Rights != nil {
		rights = command.Rights(c)
	}
	add := func(has bool, name string) {
		if has {
			list = append(list, name)
		}
	}

	add(v.RunsLocally(c), "runs locally")
	add(command.TakesMessage, "message")
	add(command.PrintsRows, "rows")
	add(command.Requestable, "requestable")
	add(command.UpdatesTeam, "updates the team")
	add(command.ShowsWaiting, "shows waiting work")
	add(command.Copies == cmdline.Follow, "copies follow")
	add(command.Copies > cmdline.Follow, "copies must follow")
	add(rights.LogsIn, "logs in")
	add(rights.OtherLedgers, "other ledgers")
	add(rights.Decrypts, "decrypts")
	add(rights.ErasesHistory, "erases history")
	add(rights.TextNamespace != "", "signs texts for "+rights.TextNamespace)
	add(len(rights.Files) > 0, fmt.Sprint("files ", rights.Files))
	add(len(rights.Trees) > 0, fmt.Sprint("trees ", rights.Trees))
	add(strings.Join(rights.Contracts, "") != "", fmt.Sprint("modules of ", rights.Contracts))
	add(len(rights.Imports) > 0, fmt.Sprint("journals and table files of ", rights.Imports))
	add(rights.NamedAfter != "", "a file named after "+rights.NamedAfter)
	add(rights.TakesCalls, "files of calls")
	add(rights.HidesArguments, "hides arguments")
	add(rights.HidesFlags, "hides flags")
	return list
}
