package repo_test

import (
	"flag"
	"runtime/debug"
	"testing"
)

// TestMain lets the heap grow further between collections, which saves the tests a tenth of their CPU time. Benchmarks keep the default.
func TestMain(m *testing.M) {
	if flag.Parse(); flag.Lookup("test.bench").Value.String() == "" {
		debug.SetGCPercent(400)
	}
	m.Run()
}
