package data

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/tool/contracttest"
)

type testFile struct{ dir, name string }

// testFilesIn finds the files that the arguments name.
func testFilesIn(a *command.Context, args []string) ([]testFile, error) {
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

// runContractTests runs files side by side; the reports are in the files' order.
func runContractTests(a *command.Context, files []testFile, o contracttest.Options) []contracttest.File {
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

// testVerdict decides the exit status. If files could not be run, it returns their errors, worst
// first. Otherwise the status is 1 if a test failed.
func testVerdict(a *command.Context, reports []contracttest.File) error {
	var errs []error
	for _, f := range reports {
		if f.Err != nil {
			errs = append(errs, f.Err)
		}
		if f.Failed() > 0 {
			a.Status = 1
		}
	}
	slices.SortStableFunc(errs, func(x, y error) int { return fault.ExitStatus(y) - fault.ExitStatus(x) })
	return errors.Join(errs...)
}
