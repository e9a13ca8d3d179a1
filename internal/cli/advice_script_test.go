package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// errorLog is the variable that names the file in which the commands of a script record their errors.
const errorLog = "AERGO_TEST_ERRORS"

// failedCommand is an entry of that file.
type failedCommand struct {
	Args   []string // without the name of the program
	Stderr string
}

// mainLoggingErrors is Main. In a script it also records the command line and the error if the command fails.
func mainLoggingErrors() {
	if os.Getenv(errorLog) == "" || isTerminal(os.Stderr) || slices.Contains(os.Args, hook.SandboxCommand) {
		Main()
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop)
	os.Exit(runLoggingErrors(ctx))
}

// runLoggingErrors runs the command line of the process, and returns the exit status.
func runLoggingErrors(ctx context.Context) int {
	log := os.Getenv(errorLog)
	if log == "" {
		return Run(ctx, os.Args, os.Stdin, os.Stdout, os.Stderr, os.Getenv)
	}
	stderr := &copiedStderr{to: os.Stderr}
	status := Run(ctx, os.Args, os.Stdin, os.Stdout, stderr, os.Getenv)
	stderr.mu.Lock() // for ever: the command has ended
	if status != 0 {
		if f, err := os.OpenFile(log, os.O_APPEND|os.O_WRONLY, 0); err == nil { // the file is gone after the end of the script
			_ = json.NewEncoder(f).Encode(failedCommand{os.Args[1:], stderr.text.String()})
			_ = f.Close()
		}
	}
	return status
}

// copiedStderr writes to standard error, and keeps a copy.
type copiedStderr struct {
	to   *os.File
	mu   sync.Mutex // a server writes from several goroutines
	text strings.Builder
}

func (c *copiedStderr) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.text.Write(p)
	return c.to.Write(p)
}

// watchAdvice makes a script fail at its end if one of its errors has advised what the command line does not accept.
func watchAdvice(e *testscript.Env) error {
	log := e.WorkDir + ".errors"
	e.Setenv(errorLog, log)
	e.Defer(func() {
		failed, err := readErrorLog(log)
		problems := []error{err, os.Remove(log)}
		for _, c := range failed {
			problems = append(problems, c.checkAdvice())
		}
		if err := errors.Join(problems...); err != nil {
			e.T().Fatal(err)
		}
	})
	return os.WriteFile(log, nil, 0o600)
}

func readErrorLog(log string) (list []failedCommand, err error) {
	data, err := os.ReadFile(log)
	for d := json.NewDecoder(bytes.NewReader(data)); err == nil && d.More(); {
		var c failedCommand
		err = d.Decode(&c)
		list = append(list, c)
	}
	return list, err
}

// excerptLine matches a quoted line of a contract.
var excerptLine = lazyregexp.New(`(?m)^ *\d* \|.*$`)

// advice returns what the command printed below its error.
func (c failedCommand) advice() string {
	var document jsonview.ErrorDocument
	if json.Unmarshal([]byte(c.Stderr), &document) == nil {
		return document.Error.Next
	}
	_, report, _ := strings.Cut(c.Stderr, "✗ AG")
	_, below, _ := strings.Cut(report, "\n")
	return excerptLine().ReplaceAllString(below, "")
}

// checkAdvice parses the advised commands. A flag that is advised alone must exist on the command that failed, or on an advised one.
func (c failedCommand) checkAdvice() error {
	commands, named := splitAdvice(c.advice())
	failed, _ := cmdline.ParseCommandLine(flags.Global(), allCommands(), c.Args) // an invalid command line has its command, too
	candidates := [][]string{commandOf(failed)}
	for _, words := range commands {
		v, err := parseAdvised(words)
		if err != nil {
			return fmt.Errorf("aergo %s advises aergo %s: %w", strings.Join(c.Args, " "), strings.Join(words, " "), err)
		}
		candidates = append(candidates, commandOf(v))
	}
	for _, flag := range named {
		if len(failed.Path) > 0 && !slices.ContainsFunc(candidates, func(command []string) bool { return takesFlag(command, flag) }) {
			return fmt.Errorf("aergo %s advises %s, which it does not have:\n%s", strings.Join(c.Args, " "), flag, c.Stderr)
		}
	}
	return nil
}

// followAdvice does what the last command advised, which must succeed: follow PATTERN [PLACEHOLDER=VALUE…].
//
// PATTERN finds the advice in the output. If the advice begins with a flag, the failed command runs again with it, in place of an earlier value. Otherwise a
// shell runs it. Before that, each PLACEHOLDER is replaced.
func followAdvice(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) == 0 {
		ts.Fatalf("usage: follow PATTERN [PLACEHOLDER=VALUE…]")
	}
	advice := regexp.MustCompile("(?m)" + args[0]).FindString(ts.ReadFile("stderr") + ts.ReadFile("stdout"))
	if advice == "" {
		ts.Fatalf("no advice matches %s", args[0])
	}
	// The name of the temporary folder may contain a placeholder by chance, so it is hidden while they are replaced.
	work := ts.Getenv("WORK")
	advice = strings.ReplaceAll(advice, work, "\x00")
	for _, pair := range args[1:] {
		placeholder, value, _ := strings.Cut(strings.ReplaceAll(pair, work, "\x00"), "=")
		if !strings.Contains(advice, placeholder) {
			ts.Fatalf("the advice %s has no %s", advice, placeholder)
		}
		advice = strings.ReplaceAll(advice, placeholder, value)
	}
	advice = strings.ReplaceAll(advice, "\x00", work)
	if cmdline.IsFlag(advice) {
		failed, err := readErrorLog(ts.Getenv(errorLog))
		if err != nil || len(failed) == 0 {
			ts.Fatalf("no command has failed: %v", err)
		}
		line := failed[len(failed)-1].Args
		flag, _, hasValue := strings.Cut(advice, " ")
		if at := slices.Index(line, flag); hasValue && at >= 0 {
			line = slices.Delete(line, at, at+2)
		}
		advice = "aergo " + strings.Join(slicesx.Map(line, human.ShellWord), " ") + " " + advice
	}
	ts.Logf("following: %s", advice)
	ts.Check(ts.Exec("sh", "-c", advice))
}

// TestWrongAdviceIsFound shows the check of the scripts some errors whose advice cannot be followed.
func TestWrongAdviceIsFound(t *testing.T) {
	t.Parallel()
	for advice, right := range map[string]bool{
		"add --limit-of-gas N":                          false,
		"Add --disclose.":                               false,
		"Then run aergo mrege eu.":                      false,
		"aergo key make NAME":                           false,
		"aergo log --update":                            false,
		"aergo switch A B C":                            false,
		"aergo request status":                          false,
		"Add --update, or: aergo merge SRC --automatic": true,
		"aergo status shows it; git log --stat":         true,
	} {
		c := failedCommand{Args: []string{"import", "x.csv"}, Stderr: "✗ AG0113 no\n  " + advice + "\n"}
		if err := c.checkAdvice(); (err == nil) != right {
			t.Errorf("%s: %v", advice, err)
		}
	}
}
