package mergerequest

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"slices"
	"testing/fstest"
	"time"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// TestFolder is the folder of the ledger's files with the tests of its contracts, each as NAME_test.sql. The top folder counts too.
const TestFolder = "/tests/"

const (
	// testTimeout is how long the tests of one request may take together.
	testTimeout = 10 * time.Second
	// maxTestFile is the largest size of a file with tests.
	maxTestFile = 1 << 20
)

// TestResult is the result of one file of contract tests.
type TestResult struct {
	File     string   `json:"file"`
	Passed   int      `json:"passed"`
	Failures []string `json:"failures"`
}

// A Tester runs the file name of a folder that also has each contract as NAME.sql.
type Tester func(ctx context.Context, dir fs.FS, name string) (passed int, failures []string)

// tests runs the contract tests among the files of a request's source, with the contracts of that block.
func (b *Book) tests(ctx context.Context, q Request, run Tester) ([]TestResult, error) {
	results := []TestResult{}
	timed, cancel := context.WithTimeout(ctx, testTimeout)
	defer cancel()
	sources, err := b.sources(q.Source)
	if err != nil {
		return nil, err
	}
	dir, names := fstest.MapFS{}, slices.Sorted(maps.Keys(sources))
	for name, source := range sources {
		dir[name+".sql"] = &fstest.MapFile{Data: []byte(source)}
	}
	for _, name := range names {
		for _, folder := range []string{TestFolder, "/"} {
			file := name + "_test.sql"
			result := TestResult{File: folder + file, Failures: []string{}}
			switch text, err := b.testFile(ctx, q.Source, result.File); {
			case fault.Of(err) != nil && !fault.Local(err):
				result.Failures = []string{err.Error()}
			case err != nil:
				return nil, err
			case text == nil:
				continue
			default:
				dir[file] = &fstest.MapFile{Data: text}
				result.Passed, result.Failures = run(timed, dir, file)
			}
			results = append(results, result)
		}
	}
	return results, nil
}

// testFile returns the content of a file of the ledger, or nil if there is none.
func (b *Book) testFile(ctx context.Context, revision, path string) ([]byte, error) {
	f, err := aergofs.Find(ctx, b.r, revision, path)
	if errors.Is(err, fault.ClassNotFound) || fault.Is(err, fault.NotDeployed) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	if f.Size > maxTestFile {
		return nil, fault.New(fault.InvalidArgument, "", "it has more than %d MiB", maxTestFile>>20)
	}
	content, err := aergofs.Open(b.r, f)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.NewSectionReader(content, 0, f.Size))
}
