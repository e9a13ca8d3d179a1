package cli

import (
	"database/sql"
	"errors"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	_ "modernc.org/sqlite"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
)

// matrixFile has the rows of the matrix, and explains their notation.
const matrixFile = "testdata/matrix.txtar"

// usualOperations are the rows that run without AERGO_MATRIX. Each takes another way to the producer.
var usualOperations = []string{"sql/schema-and-rows", "import/new", "conflict/theirs", "directory/tag"}

// usualDeployments returns the columns that run without AERGO_MATRIX.
func usualDeployments() []string {
	if testing.Short() {
		return []string{"folder", "clone"}
	}
	return []string{"folder", "clone", "member", "validator"}
}

// memberRoles returns the least roles with which a member can run a group of operations.
func memberRoles(group []operation) []string {
	roles := []string{"writer"}
	for _, op := range group {
		switch path.Dir(op.name) {
		case "call", "deploy", "sql", "import", "copy", "revert", "branch":
		case "files":
			roles = []string{"editor"}
		default:
			return []string{"writer", "producer", "admin"}
		}
	}
	return roles
}

// TestMatrix runs each operation in each deployment. After at most one push, a fresh clone of the authoritative replica must show the rows
// that the operation states. AERGO_MATRIX=1 runs all operations, and AERGO_MATRIX=merge/ those whose names begin so.
func TestMatrix(t *testing.T) {
	t.Parallel()
	m := readMatrix(t)
	selection := os.Getenv("AERGO_MATRIX")
	groups := m.selectGroups(t, selection)

	for _, column := range deployments {
		t.Run(column.name, func(t *testing.T) {
			if selection == "" && !slices.Contains(usualDeployments(), column.name) {
				t.Skip("make matrix has this deployment")
			}
			t.Parallel()
			for _, group := range groups {
				m.playGroup(t, group, column.name, column.build)
			}
		})
	}
}

// TestMatrixHasEachCommand fails for a new command until an operation runs it, or the matrix says why none does. Only a command whose
// properties show that it writes no block needs neither.
func TestMatrixHasEachCommand(t *testing.T) {
	t.Parallel()
	m := readMatrix(t)
	tried := m.triedCommands(t)

	for _, name := range commandNames("", commands(&command.Context{})) {
		v, parsed := parse(t, name+" A B")
		c := v.Command()
		declaresWrite := c.TakesMessage || c.Requestable || c.Copies != 0
		declaresNoWrite := !declaresWrite && (c.ShowsWaiting || c.PrintsRows || v.RunsLocally(parsed))
		reason, hasReason := m.untried[name]
		delete(m.untried, name)

		switch {
		case hasReason && (tried[name] || declaresNoWrite):
			t.Errorf("%s needs no reason for aergo %s", matrixFile, name)
		case declaresWrite && reason == writesNoBlock:
			t.Errorf("%s says that aergo %s writes no block, but its properties say that it may", matrixFile, name)
		case !hasReason && !tried[name] && !declaresNoWrite:
			t.Errorf("%s needs an operation that runs aergo %s, or a reason under untried", matrixFile, name)
		}
	}
	for name := range m.untried {
		t.Errorf("%s has a reason for aergo %s, which does not exist", matrixFile, name)
	}
}

// writesNoBlock is the reason that a command with the properties of a write cannot have.
const writesNoBlock = "They write no block of a branch."

// commandNames returns the full names of the commands that have an action.
func commandNames(parent string, commands []*cmdline.Command) (names []string) {
	for _, c := range commands {
		if c.Action != nil {
			names = append(names, parent+c.Name)
		}
		names = append(names, commandNames(parent+c.Name+" ", c.Subcommands)...)
	}
	return names
}

// A matrix is the content of matrixFile.
type matrix struct {
	operations []operation
	inputs     []txtar.File
	untried    map[string]string // why no operation runs a command
}

// An operation is a row of the matrix.
type operation struct {
	name       string // GROUP/NAME
	steps      []operationStep
	exceptions map[string]string // why it gives another result in a deployment
}

// An operationStep is a command of an operation.
type operationStep struct {
	prompt string
	words  []string
	output string
}

var (
	stepLine      = regexp.MustCompile(`^(\w*)\$ (.+)`)
	exceptionLine = regexp.MustCompile(`^except in ([^:]+): (.+)`)
	stepWord      = regexp.MustCompile(`"[^"]*"|\S+`)
)

func readMatrix(t *testing.T) matrix {
	t.Helper()
	archive, err := txtar.ParseFile(matrixFile)
	if err != nil {
		t.Fatal(err)
	}

	var m matrix
	for _, f := range archive.Files {
		switch {
		case f.Name == "untried":
			m.untried = parseReasons(string(f.Data))
		case path.Ext(f.Name) != "":
			m.inputs = append(m.inputs, f)
		default:
			m.operations = append(m.operations, parseOperation(t, f))
		}
	}
	return m
}

// parseReasons reads paragraphs that have a reason in their first line, and then names of commands, separated by commas.
func parseReasons(text string) map[string]string {
	reasons := map[string]string{}
	for paragraph := range strings.SplitSeq(text, "\n\n") {
		reason, names, _ := strings.Cut(paragraph, "\n")
		for name := range strings.SplitSeq(names, ",") {
			reasons[strings.TrimSpace(name)] = reason
		}
	}
	return reasons
}

func parseOperation(t *testing.T, f txtar.File) operation {
	t.Helper()
	op := operation{name: f.Name, exceptions: map[string]string{}}
	for line := range strings.Lines(string(f.Data)) {
		if line == "\n" || strings.HasPrefix(line, "#") {
			continue
		}
		if exception := exceptionLine.FindStringSubmatch(line); exception != nil {
			for name := range strings.SplitSeq(exception[1], ", ") {
				op.exceptions[name] = exception[2]
			}
			continue
		}
		command := stepLine.FindStringSubmatch(line)
		switch {
		case command != nil:
			op.steps = append(op.steps, operationStep{prompt: command[1], words: stepWord.FindAllString(command[2], -1)})
		case len(op.steps) > 0:
			op.steps[len(op.steps)-1].output += line
		default:
			t.Fatalf("%s does not begin with a command", f.Name)
		}
	}

	if len(op.steps) == 0 || op.steps[len(op.steps)-1].prompt != "check" {
		t.Fatalf("%s does not end with a check", f.Name)
	}
	return op
}

// triedCommands returns the names of the commands that are the subject of an operation.
func (m matrix) triedCommands(t *testing.T) map[string]bool {
	t.Helper()
	tried := map[string]bool{}
	for _, op := range m.operations {
		for _, step := range op.steps {
			if step.prompt != "" || step.words[0] != "aergo" {
				continue
			}
			v, err := cmdline.ParseCommandLine(flags.Global(), commands(&command.Context{}), step.words[1:])
			if err != nil {
				t.Fatalf("%s: %v", op.name, err)
			}
			var names []string
			for _, c := range v.Path {
				names = append(names, c.Name)
			}
			tried[strings.Join(names, " ")] = true
		}
	}
	return tried
}

// selectGroups returns the operations to run. Those of one group share a deployment.
func (m matrix) selectGroups(t *testing.T, prefix string) (groups [][]operation) {
	t.Helper()
	if prefix == "" {
		usual := slices.DeleteFunc(slices.Clone(m.operations), func(op operation) bool { return !slices.Contains(usualOperations, op.name) })
		if len(usual) != len(usualOperations) {
			t.Fatalf("%s lacks one of %v", matrixFile, usualOperations)
		}
		return [][]operation{usual}
	}

	previous := ""
	for _, op := range m.operations {
		if prefix != "1" && !strings.HasPrefix(op.name, prefix) {
			continue
		}
		if group := path.Dir(op.name); group != previous {
			groups, previous = append(groups, nil), group
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], op)
	}
	if len(groups) == 0 {
		t.Fatalf("the name of no operation begins with %s", prefix)
	}
	return groups
}

// playGroup runs operations in one deployment. It builds a new one after a failure, which may have left work behind.
func (m matrix) playGroup(t *testing.T, group []operation, deploymentName string, build func(*deployment, *testing.T)) {
	var d *deployment
	discard := func() {
		if d != nil {
			d.stop()
			d = nil
		}
	}
	defer discard()

	column := t
	for _, op := range group {
		passed := t.Run(op.name, func(t *testing.T) {
			if reason, isExcepted := op.exceptions[deploymentName]; isExcepted {
				t.Skip(reason)
			}
			if d == nil {
				d = newDeployment(t, column.TempDir(), memberRoles(group))
				build(d, t)
			}
			m.newCell(t, d, op).play(op.steps)
		})
		if !passed {
			discard()
		}
	}
}

// A matrixCell is one operation in one deployment.
type matrixCell struct {
	t         *testing.T
	d         *deployment
	variables map[string]string
}

// newCell writes the input files of an operation.
func (m matrix) newCell(t *testing.T, d *deployment, op operation) matrixCell {
	t.Helper()
	name := strings.NewReplacer("/", "_", "-", "_").Replace(op.name)
	c := matrixCell{t: t, d: d, variables: map[string]string{"C": name, "USER": filepath.Base(d.user.home), "IN": filepath.Join(d.root, name)}}
	for _, f := range m.inputs {
		file := filepath.Join(c.variables["IN"], f.Name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(c.expand(string(f.Data))), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func (c matrixCell) expand(text string) string {
	return os.Expand(text, func(name string) string {
		value, ok := c.variables[name]
		if !ok {
			c.t.Fatalf("$%s has no value", name)
		}
		return value
	})
}

// arguments returns the words of a step after the name of its program.
func (c matrixCell) arguments(step operationStep) (args []string) {
	for _, word := range step.words[1:] {
		args = append(args, c.expand(strings.Trim(word, `"`)))
	}
	return args
}

func (c matrixCell) play(steps []operationStep) {
	user, colleague := c.d.user, c.d.colleague
	firstCheck := slices.IndexFunc(steps, func(step operationStep) bool { return step.prompt == "check" })
	var pushArguments []string
	for _, step := range steps[:firstCheck] {
		switch step.prompt {
		case "":
			c.run(user, step)
		case "setup":
			c.run(user, step)
			user.push(c.t)
		case "colleague":
			if colleague.pushes {
				colleague.aergo(c.t, "pull")
			}
			c.run(colleague, step)
			colleague.push(c.t)
		case "push":
			pushArguments = c.arguments(step)[1:]
		default:
			c.t.Fatalf("unknown prompt %s$", step.prompt)
		}
	}
	user.push(c.t, pushArguments...)

	fresh := c.d.owner.clone(c.t, c.d.source, filepath.Join(c.variables["IN"], "fresh"))
	for _, step := range steps[firstCheck:] {
		if step.prompt != "check" {
			c.t.Fatalf("%s$ follows a check", step.prompt)
		}
		c.check(fresh, step)
		c.check(user, step)
	}
}

// run runs a step that comes before the checks.
func (c matrixCell) run(w workplace, step operationStep) {
	c.t.Helper()
	args := c.arguments(step)
	want := strings.TrimSpace(c.expand(step.output))
	switch program := step.words[0]; {
	case program == "!" && want != "":
		stdout, stderr, status := w.try(c.t, args[1:]...)
		if status == 0 || !strings.Contains(stdout+stderr, want) {
			c.t.Fatalf("aergo %s must fail and say %q, but ended with status %d:\n%s%s", args[1], want, status, stdout, stderr)
		}
	case program == "aergo" && want == "":
		c.noteTransaction(w.aergo(c.t, args...))
	case program == "sqlite3" && want == "":
		if err := writeSQLiteFile(args[0], args[1]); err != nil {
			c.t.Fatal(err)
		}
	default:
		c.t.Fatalf("cannot run %v with the output %q", step.words, want)
	}
}

var transactionField = regexp.MustCompile(`"transaction": ?"([0-9a-f]+)"`)

// noteTransaction sets $TX if a command has printed a transaction as JSON.
func (c matrixCell) noteTransaction(stdout string) {
	if found := transactionField.FindStringSubmatch(stdout); found != nil {
		c.variables["TX"] = found[1]
	}
}

// check compares the output of a step with the stated one. A query prints CSV.
func (c matrixCell) check(w workplace, step operationStep) {
	c.t.Helper()
	args := c.arguments(step)
	if args[0] == "query" {
		args = append(args, "--format", "csv")
	}
	got := strings.ReplaceAll(w.aergo(c.t, args...), "\r\n", "\n")
	if want := c.expand(step.output); got != want {
		c.t.Errorf("in the folder %s, aergo %s prints\n%s\nand not\n%s", filepath.Base(w.folder), strings.Join(args, " "), got, want)
	}
}

// writeSQLiteFile runs statements as an application does.
func writeSQLiteFile(file, statements string) error {
	db, err := sql.Open("sqlite", file)
	if err != nil {
		return err
	}
	_, err = db.Exec(statements)
	return errors.Join(err, db.Close())
}
