package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
)

func (a *app) testCommand() *ucli.Command {
	return &ucli.Command{
		Name: "test", Usage: "run the tests of contracts", ArgsUsage: "[FILE|DIR…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "run", Usage: "run only tests whose names match `RE`"},
			&ucli.BoolFlag{Name: "verbose", Aliases: []string{"v"}, Usage: "also print the tests that passed, and the actions that no test calls"},
			&ucli.BoolFlag{Name: "cover", Usage: "list which actions, REQUIREs and IFs of each contract the tests reached"},
			&ucli.StringFlag{Name: "junit", Usage: "write a JUnit report to `FILE`"},
			&ucli.BoolFlag{Name: "watch", Usage: "run the tests again whenever a .sql file changes"},
		},
		Action: a.test,
	}
}

type testsJSON struct {
	Passed  int          `json:"passed"`
	Failed  int          `json:"failed"`
	Actions coverageJSON `json:"actions"`
	// A covered REQUIRE or IF was true at least once, and false at least once.
	Requires coverageJSON   `json:"requires"`
	Ifs      coverageJSON   `json:"ifs"`
	Files    []testFileJSON `json:"files"`
}

type coverageJSON struct {
	Covered int `json:"covered"`
	Total   int `json:"total"`
}

type testFileJSON struct {
	File       string                   `json:"file"`
	Contract   string                   `json:"contract"`
	Error      *jsonview.Error          `json:"error"` // null: it could be run
	Tests      []testJSON               `json:"tests"`
	Actions    []testActionJSON         `json:"actions"`
	Conditions []contracttest.Condition `json:"conditions"`
}

type testJSON struct {
	Name  string `json:"name"`
	Line  int    `json:"line"`
	OK    bool   `json:"ok"`
	Error string `json:"error,omitempty"`
}

type testActionJSON struct {
	Action  string `json:"action"`
	Line    int    `json:"line"`
	Called  int    `json:"called"`
	Refused int    `json:"refused"`
}

type testFile struct{ dir, name string }

func (a *app) test(c *ucli.Context) error {
	if !c.Bool("watch") {
		return a.testOnce(c)
	}
	for {
		seen := a.sqlFiles(c.Args().Slice())
		if err := a.testOnce(c); err != nil && a.ctx.Err() == nil {
			a.fail(err)
		}
		a.Say("\nWaiting for a change. Ctrl-C ends the command.")
		if err := a.Out.Flush(); err != nil {
			return err
		}
		a.status = 0
		for last := seen; ; {
			if !notify.Sleep(a.ctx, watchPoll) {
				return nil
			}
			now := a.sqlFiles(c.Args().Slice())
			if now != seen && now == last {
				break
			}
			last = now
		}
	}
}

// sqlFiles returns a fingerprint of the .sql files in the folders of the arguments. It changes when any of the files changes.
func (a *app) sqlFiles(args []string) string {
	if len(args) == 0 {
		args = []string{"."}
	}
	var b strings.Builder
	for _, arg := range args {
		dir := a.path(arg)
		if info, err := a.disk.Stat(dir); err == nil && !info.IsDir() {
			dir = filepath.Dir(dir)
		}
		entries, _ := a.disk.ReadDir(dir)
		for _, e := range entries {
			if info, err := a.disk.Stat(filepath.Join(dir, e.Name())); err == nil && strings.HasSuffix(e.Name(), ".sql") {
				fmt.Fprintln(&b, dir, e.Name(), info.Size(), info.ModTime().UnixNano())
			}
		}
	}
	return b.String()
}

// testOnce runs the tests and reports them.
func (a *app) testOnce(c *ucli.Context) error {
	var o contracttest.Options
	if re := c.String("run"); re != "" {
		var err error
		if o.Match, err = regexp.Compile(re); err != nil {
			return fault.New(fault.InvalidFlagValue, "", "--run: %v", err)
		}
	}
	files, err := a.testFiles(c.Args().Slice())
	if err != nil {
		return err
	}
	reports := a.runTests(files, o)
	if a.ctx.Err() != nil {
		return a.ctx.Err()
	}
	if o.Match != nil && !slices.ContainsFunc(reports, func(f contracttest.File) bool { return len(f.Tests) > 0 || f.Err != nil }) {
		return fault.New(fault.NoMatchingTest, "aergo test -v lists them.", "no test has a name that matches %s", c.String("run"))
	}
	if file := c.String("junit"); file != "" {
		if err := a.writeJUnit(file, reports); err != nil {
			return err
		}
	}
	if err := a.reportTests(reports, c.Bool("verbose"), c.Bool("cover")); err != nil {
		return err
	}
	return a.verdict(reports)
}

// testFiles finds the files that the arguments name.
func (a *app) testFiles(args []string) ([]testFile, error) {
	if len(args) == 0 {
		args = []string{"."}
	}
	var list []testFile
	add := func(f testFile) {
		if !slices.Contains(list, f) {
			list = append(list, f)
		}
	}
	for _, arg := range args {
		path := a.path(arg)
		info, err := a.disk.Stat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, fault.New(fault.FileAccess, "", "there is no file or folder %s", arg)
		} else if err != nil {
			return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", arg, err)
		}
		if !info.IsDir() {
			name, ok := strings.CutSuffix(filepath.Base(path), ".sql")
			if !ok {
				return nil, fault.New(fault.InvalidArgument, "aergo test [FILE|DIR…]", "%s is neither a folder nor a .sql file", arg)
			}
			name = strings.TrimSuffix(name, "_test") // for shop.sql run its test file
			add(testFile{filepath.Dir(path), name + contracttest.Suffix})
			continue
		}
		entries, err := a.disk.ReadDir(path)
		if err != nil {
			return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", arg, err)
		}
		found := false
		for _, e := range entries {
			if strings.HasSuffix(e.Name(), contracttest.Suffix) && !e.IsDir() {
				add(testFile{path, e.Name()})
				found = true
			}
		}
		if !found {
			return nil, fault.New(fault.FileAccess, "To test another folder: aergo test DIR. To write a contract with a test: aergo contract new NAME", "there is no file *%s in %s", contracttest.Suffix, arg)
		}
	}
	return list, nil
}

// runTests runs files side by side; the reports are in the files' order.
func (a *app) runTests(files []testFile, o contracttest.Options) []contracttest.File {
	reports := make([]contracttest.File, len(files))
	var wait sync.WaitGroup
	var bug atomic.Value // a panic in a goroutine, raised again for Run
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	for i, f := range files {
		slots <- struct{}{}
		wait.Go(func() {
			defer func() {
				if p := recover(); p != nil {
					bug.Store(fmt.Sprintf("%v\n%s", p, debug.Stack()))
				}
				<-slots
			}()
			reports[i] = contracttest.Run(a.ctx, a.disk.Dir(f.dir), f.name, o)
		})
	}
	wait.Wait()
	if p := bug.Load(); p != nil {
		panic(p)
	}
	return reports
}

// testsOf sums up the test results of the files.
func testsOf(reports []contracttest.File) testsJSON {
	j := testsJSON{Files: []testFileJSON{}}
	for _, f := range reports {
		j.Passed, j.Failed = j.Passed+f.Passed(), j.Failed+f.Failed()
		j.Actions.Covered, j.Actions.Total = j.Actions.Covered+f.Covered(), j.Actions.Total+len(f.Actions)
		j.Requires.add(f.Requires())
		j.Ifs.add(f.Ifs())
		j.Files = append(j.Files, testFileOf(f))
	}
	return j
}

func (a *app) reportTests(reports []contracttest.File, verbose, cover bool) error {
	j := testsOf(reports)
	for _, f := range reports {
		for _, t := range f.Tests {
			switch {
			case t.Err != nil:
				a.Say("%s %s  %s\n  %s", a.Paint("31", "FAIL"), f.Name, human.Clean(t.Name), strings.ReplaceAll(human.CleanLines(t.Err.Error()), "\n", "\n  "))
			case verbose:
				a.Say("%s   %s  %s", a.Paint("32", "ok"), f.Name, human.Clean(t.Name))
			}
		}
		if f.Err != nil {
			a.Say("%s %s  could not be run", a.Paint("31", "FAIL"), f.Name)
		}
		for _, x := range f.Actions {
			if verbose && x.Called == 0 {
				a.Say("--   %s  no test calls %s.%s", f.Name, x.Contract, x.Name)
			}
		}
	}
	if cover {
		for _, f := range reports {
			a.reportCover(f)
		}
	}
	summary := fmt.Sprintf("%d passed, %d failed, actions covered %s", j.Passed, j.Failed, j.Actions)
	if j.Requires.Total > 0 {
		summary += fmt.Sprintf(", REQUIREs %s", j.Requires)
	}
	if j.Ifs.Total > 0 {
		summary += fmt.Sprintf(", IFs %s", j.Ifs)
	}
	a.Say("%s", summary)
	return a.document(j)
}

func (c *coverageJSON) add(covered, total int) { c.Covered, c.Total = c.Covered+covered, c.Total+total }

func (c coverageJSON) String() string { return fmt.Sprintf("%d/%d", c.Covered, c.Total) }

// reportCover prints which lines of the contract the tests reach.
func (a *app) reportCover(f contracttest.File) {
	if f.Err != nil {
		return
	}
	type reached struct {
		covered       bool
		line, yes, no int
		what          string
	}
	list := slicesx.Map(f.Actions, func(x contracttest.Action) reached {
		return reached{x.Called > 0, x.Line, x.Called - x.Refused, x.Refused, x.Name}
	})
	for _, c := range f.Conditions {
		list = append(list, reached{c.Covered(), c.Line, c.True, c.False, "  " + c.Kind + " " + cut(c.Text, 70)})
	}
	slices.SortStableFunc(list, func(x, y reached) int { return x.line - y.line })
	rows := [][]string{{"", "line", "yes", "no", ""}}
	for _, x := range list {
		mark := ""
		if !x.covered {
			mark = "--"
		}
		rows = append(rows, []string{mark, strconv.Itoa(x.line), strconv.Itoa(x.yes), strconv.Itoa(x.no), x.what})
	}
	a.Say("%s.sql", f.Contract)
	width := make([]int, len(rows[0]))
	for _, r := range rows {
		for i, cell := range r {
			width[i] = max(width[i], len(cell))
		}
	}
	for _, r := range rows {
		a.Say("%s", strings.TrimRight(fmt.Sprintf("%-*s %*s %*s %*s  %s", width[0], r[0], width[1], r[1], width[2], r[2], width[3], r[3], human.Clean(r[4])), " "))
	}
}

// cut shortens a text to n characters.
func cut(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}

func testFileOf(f contracttest.File) testFileJSON {
	j := testFileJSON{File: f.Name, Contract: f.Contract, Tests: []testJSON{}, Actions: []testActionJSON{}, Conditions: append([]contracttest.Condition{}, f.Conditions...)}
	if f.Err != nil {
		j.Error = &jsonview.Error{What: f.Err.Error(), Exit: exitStatus(f.Err)}
		if e := fault.Shown(f.Err); e != nil {
			j.Error.Code, j.Error.Next = e.ID, e.Next
		}
	}
	for _, t := range f.Tests {
		x := testJSON{Name: t.Name, Line: t.Line, OK: t.Err == nil}
		if t.Err != nil {
			x.Error = t.Err.Error()
		}
		j.Tests = append(j.Tests, x)
	}
	for _, x := range f.Actions {
		j.Actions = append(j.Actions, testActionJSON{x.Contract + "." + x.Name, x.Line, x.Called, x.Refused})
	}
	return j
}

func (a *app) writeJUnit(file string, reports []contracttest.File) error {
	path, err := a.output(file)
	if err != nil {
		return err
	}
	f, err := a.disk.Create(path)
	if err == nil {
		err = errors.Join(contracttest.WriteJUnit(f, reports), f.Close())
	}
	if err != nil {
		return fault.New(fault.FileAccess, "", "the report %s cannot be written: %w", file, err)
	}
	return nil
}

// verdict decides the exit status. If files could not be run, it returns their errors, worst
// first. Otherwise the status is 1 if a test failed.
func (a *app) verdict(reports []contracttest.File) error {
	var errs []error
	for _, f := range reports {
		if f.Err != nil {
			errs = append(errs, f.Err)
		}
		if f.Failed() > 0 {
			a.status = 1
		}
	}
	slices.SortStableFunc(errs, func(x, y error) int { return exitStatus(y) - exitStatus(x) })
	return errors.Join(errs...)
}
