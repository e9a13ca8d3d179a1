package data

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/testreport"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
)

func TestCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "test", Usage: "run the tests of contracts", ArgsUsage: "[FILE|DIR…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "run", Usage: "run only tests whose names match `RE`"},
			&ucli.BoolFlag{Name: "verbose", Aliases: []string{"v"}, Usage: "also print the tests that passed, and the actions that no test calls"},
			&ucli.BoolFlag{Name: "cover", Usage: "list which actions, REQUIREs and IFs of each contract the tests reached"},
			&ucli.StringFlag{Name: "junit", Usage: "write a JUnit report to `FILE`"},
			&ucli.BoolFlag{Name: "watch", Usage: "run the tests again whenever a .sql file changes"},
		},
		Action:    a.Action(runTest),
		Completes: cmdline.Files, RunsLocally: cmdline.Always,
		Description: `By default, runs all *_test.sql files in the current folder. shop_test.sql tests shop.sql in the
same folder. Each file gets a new in-memory ledger.`,
	}
}

func runTest(a *command.Context, c *ucli.Context) error {
	if !c.Bool("watch") {
		return testOnce(a, c)
	}
	for {
		seen := sqlFiles(a, c.Args().Slice())
		if err := testOnce(a, c); err != nil && a.Ctx.Err() == nil {
			a.Fail(err)
		}
		a.Say("\nWaiting for a change. Ctrl-C ends the command.")
		if err := a.Out.Flush(); err != nil {
			return err
		}
		a.Status = 0
		for last := seen; ; {
			if !notify.Sleep(a.Ctx, command.WatchPoll) {
				return nil
			}
			now := sqlFiles(a, c.Args().Slice())
			if now != seen && now == last {
				break
			}
			last = now
		}
	}
}

// sqlFiles returns a fingerprint of the .sql files in the folders of the arguments. It changes when any of the files changes.
func sqlFiles(a *command.Context, args []string) string {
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
func testOnce(a *command.Context, c *ucli.Context) error {
	var o contracttest.Options
	if re := c.String("run"); re != "" {
		var err error
		if o.Match, err = regexp.Compile(re); err != nil {
			return fault.New(fault.InvalidFlagValue, "", "--run: %v", err)
		}
	}
	files, err := testFilesIn(a, c.Args().Slice())
	if err != nil {
		return err
	}
	reports := runContractTests(a, files, o)
	if a.Ctx.Err() != nil {
		return a.Ctx.Err()
	}
	if o.Match != nil && !slices.ContainsFunc(reports, func(f contracttest.File) bool { return len(f.Tests) > 0 || f.Err != nil }) {
		return fault.New(fault.NoMatchingTest, "aergo test -v lists them.", "no test has a name that matches %s", c.String("run"))
	}
	if file := c.String("junit"); file != "" {
		if err := writeJUnit(a, file, reports); err != nil {
			return err
		}
	}
	if err := a.Document(testreport.Print(&a.Printer, reports, c.Bool("verbose"), c.Bool("cover"))); err != nil {
		return err
	}
	return testVerdict(a, reports)
}

func writeJUnit(a *command.Context, file string, reports []contracttest.File) error {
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
