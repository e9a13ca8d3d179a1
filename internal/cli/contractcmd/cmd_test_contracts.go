package contractcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/testreport"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
)

// TestCommand returns aergo test.
func (a Env) TestCommand() *ucli.Command {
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

type testFile struct{ dir, name string }

func (a Env) test(c *ucli.Context) error {
	if !c.Bool("watch") {
		return a.testOnce(c)
	}
	for {
		seen := a.sqlFiles(c.Args().Slice())
		if err := a.testOnce(c); err != nil && a.Ctx.Err() == nil {
			a.Fail(err)
		}
		a.Say("\nWaiting for a change. Ctrl-C ends the command.")
		if err := a.Out.Flush(); err != nil {
			return err
		}
		*a.Status = 0
		for last := seen; ; {
			if !notify.Sleep(a.Ctx, watchPoll) {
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
func (a Env) sqlFiles(args []string) string {
	if len(args) == 0 {
		args = []string{"."}
	}
	var b strings.Builder
	for _, arg := range args {
		dir := a.Path(arg)
		if info, err := a.Disk.Stat(dir); err == nil && !info.IsDir() {
			dir = filepath.Dir(dir)
		}
		entries, _ := a.Disk.ReadDir(dir)
		for _, e := range entries {
			if info, err := a.Disk.Stat(filepath.Join(dir, e.Name())); err == nil && strings.HasSuffix(e.Name(), ".sql") {
				fmt.Fprintln(&b, dir, e.Name(), info.Size(), info.ModTime().UnixNano())
			}
		}
	}
	return b.String()
}

// testOnce runs the tests and reports them.
func (a Env) testOnce(c *ucli.Context) error {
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
	if a.Ctx.Err() != nil {
		return a.Ctx.Err()
	}
	if o.Match != nil && !slices.ContainsFunc(reports, func(f contracttest.File) bool { return len(f.Tests) > 0 || f.Err != nil }) {
		return fault.New(fault.NoMatchingTest, "aergo test -v lists them.", "no test has a name that matches %s", c.String("run"))
	}
	if file := c.String("junit"); file != "" {
		if err := a.writeJUnit(file, reports); err != nil {
			return err
		}
	}
	if err := a.Document(testreport.Print(a.Printer, reports, c.Bool("verbose"), c.Bool("cover"))); err != nil {
		return err
	}
	return a.verdict(reports)
}

// testFiles finds the files that the arguments name.
func (a Env) testFiles(args []string) ([]testFile, error) {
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
		path := a.Path(arg)
		info, err := a.Disk.Stat(path)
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
		entries, err := a.Disk.ReadDir(path)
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
func (a Env) runTests(files []testFile, o contracttest.Options) []contracttest.File {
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
			reports[i] = contracttest.Run(a.Ctx, os.DirFS(f.dir), f.name, o)
		})
	}
	wait.Wait()
	if p := bug.Load(); p != nil {
		panic(p)
	}
	return reports
}

func (a Env) writeJUnit(file string, reports []contracttest.File) error {
	path, err := a.Output(file)
	if err != nil {
		return err
	}
	f, err := a.Disk.Create(path)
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
func (a Env) verdict(reports []contracttest.File) error {
	var errs []error
	for _, f := range reports {
		if f.Err != nil {
			errs = append(errs, f.Err)
		}
		if f.Failed() > 0 {
			*a.Status = 1
		}
	}
	slices.SortStableFunc(errs, func(x, y error) int { return fault.ExitStatus(y) - fault.ExitStatus(x) })
	return errors.Join(errs...)
}
