package released

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/rogpeppe/go-internal/txtar"
)

// scriptLine matches the conditions, the negation, the command and the arguments of a line of a script.
var scriptLine = regexp.MustCompile(`^((?:\[\S+\] +)*)(! +)?(\w+) *(.*)`)

// DataScript returns a script without its checks of text for people. Each line keeps its number.
func DataScript(script []byte) []byte {
	archive := txtar.Parse(script)
	lines := strings.Split(string(archive.Comment), "\n")

	filter := scriptFilter{files: archive.Files, outputs: map[string]Output{}}
	for i, line := range lines {
		lines[i] = filter.rewrite(line)
	}
	archive.Comment = []byte(strings.Join(lines, "\n"))
	return txtar.Format(archive)
}

// A scriptFilter follows the output of each command to the lines that check it.
type scriptFilter struct {
	files   []txtar.File
	outputs map[string]Output // of stdout, stderr and their copies, by base name
}

func (f scriptFilter) rewrite(line string) string {
	match := scriptLine.FindStringSubmatch(line)
	if match == nil {
		return line
	}
	conditions, negated, command, args := match[1], match[2] != "", match[3], match[4]
	first, second, _ := strings.Cut(args, " ")

	switch command {
	case "exec", "exits", "follow":
		f.outputs["stdout"], f.outputs["stderr"] = OutputOf(f.withShellScripts(args)), Prose
		if command == "follow" && !runsAergo.MatchString(args) {
			f.outputs["stdout"] = Prose // the advice is a flag for another command
		}
		if strings.Contains(args, "--json") {
			f.outputs["stderr"] = Mixed
		}
	case "only", "wait":
		f.outputs["stdout"], f.outputs["stderr"] = Prose, Prose
	case "plain", "cp":
		f.outputs[path.Base(second)] = f.outputs[path.Base(first)]
		if command == "plain" && path.Ext(first) == ".txt" {
			f.outputs[path.Base(second)] = Prose // a report
		}
	case "stdout", "stderr", "grep":
		if !f.checksData(command, args) {
			return ""
		}
	case "cmp":
		if output := f.outputs[path.Base(first)]; output != "" && !negated {
			return fmt.Sprintf("%ssamedata %s %s", conditions, output, args)
		}
	}
	return line
}

// withShellScripts appends the shell scripts that a command line names.
func (f scriptFilter) withShellScripts(command string) string {
	for _, file := range f.files {
		if path.Ext(file.Name) == ".sh" && strings.Contains(command, path.Base(file.Name)) {
			command += "\n" + string(file.Data)
		}
	}
	return command
}

var patternArgument = regexp.MustCompile(`^(?:-count=\d+ )?((?:'[^']*'|\S)*) *(.*)`)

// checksData reports whether a line with the command stdout, stderr or grep looks for something that is promised.
func (f scriptFilter) checksData(command, args string) bool {
	match := patternArgument.FindStringSubmatch(args)
	pattern, source := strings.Trim(match[1], "'"), command
	if command == "grep" {
		source = path.Base(match[2])
	}
	if output := f.outputs[source]; output != "" {
		return output.promises(pattern)
	}
	return Mixed.promises(pattern)
}

// sameData is the command that replaces cmp: samedata OUTPUT GOT WANT.
func sameData(ts *testscript.TestScript, _ bool, args []string) {
	got, want := ts.ReadFile(args[1]), ts.ReadFile(args[2])
	if !Output(args[0]).Same(got, want, func(text string) string { return text }) {
		ts.Logf("[the release]\n%s", want)
		ts.Fatalf("%s lacks the data of %s", args[1], args[2])
	}
}

// PlayScript plays a result of [DataScript] to its end, and returns the lines that fail. It reports whether the
// script has skipped itself. It writes the script to dir, under the given name.
func PlayScript(params testscript.Params, dir, name string, script []byte) (found []Difference, skipped bool, err error) {
	file := filepath.Join(dir, name+".txtar")
	if err := os.WriteFile(file, script, 0o644); err != nil {
		return nil, false, err
	}
	params.Dir, params.Files = "", []string{file}
	params.ContinueOnError, params.UpdateScripts = true, false
	params.Cmds["samedata"] = sameData

	var run scriptRun
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		testscript.RunT(&run, params)
	}()
	<-ended

	found = failedLines(run.log.String())
	if run.fatal || (run.failed && len(found) == 0) {
		return nil, false, fmt.Errorf("the script has failed outside its lines:\n%s", &run.log)
	}
	return found, run.skipped, nil
}

var (
	loggedCommand = regexp.MustCompile(`^> (\[\S+\] )*(! )?(exec|exits|follow|only|wait)\b`)
	loggedFailure = regexp.MustCompile(`^FAIL: .*?\.txtar:(\d+): (.*)`)
)

// failedLines returns each failure in the log of a script, with what was logged since the command that caused it.
func failedLines(log string) (found []Difference) {
	var detail strings.Builder
	for line := range strings.Lines(log) {
		if match := loggedFailure.FindStringSubmatch(line); match != nil {
			found = append(found, Difference{Place: match[1], Detail: detail.String() + match[2]})
			continue
		}
		if loggedCommand.MatchString(line) {
			detail.Reset()
		}
		detail.WriteString(line)
	}
	return found
}

// A scriptRun is a [testscript.T] that records how a script ends, because a failed line may be an accepted one.
type scriptRun struct {
	log                    strings.Builder
	failed, fatal, skipped bool
}

func (r *scriptRun) Run(_ string, play func(testscript.T)) { play(r) }
func (r *scriptRun) Log(args ...any)                       { fmt.Fprintln(&r.log, args...) }
func (r *scriptRun) Parallel()                             {}
func (r *scriptRun) Verbose() bool                         { return true }

func (r *scriptRun) Skip(...any) {
	r.skipped = true
	runtime.Goexit()
}

func (r *scriptRun) FailNow() {
	r.failed = true
	runtime.Goexit()
}

func (r *scriptRun) Fatal(args ...any) {
	r.Log(args...)
	r.fatal = true
	runtime.Goexit()
}
