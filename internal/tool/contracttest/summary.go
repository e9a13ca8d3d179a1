package contracttest

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
)

// Summary runs a test file, and returns the number of tests that passed and a text for each failure.
func Summary(ctx context.Context, dir fs.FS, name string) (passed int, failures []string) {
	f := Run(ctx, dir, name, Options{})
	failures = []string{}
	for _, t := range f.Tests {
		if t.Err == nil {
			passed++
		} else {
			failures = append(failures, t.Name+": "+t.Err.Error())
		}
	}
	if f.Failed() > len(failures) {
		failures = append(failures, cmp.Or(f.Err, errors.New("the file has no test")).Error())
	}
	return passed, failures
}
