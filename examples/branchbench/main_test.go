package main

import (
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli"
)

// TestMain lets the test's own binary be the command aergo.
func TestMain(m *testing.M) {
	if os.Getenv("BRANCHBENCH_AERGO") != "" {
		cli.Main()
	}
	os.Exit(m.Run())
}

// TestScenarios plays all scenarios small. Their checks are what the contest asks of a database.
func TestScenarios(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("BRANCHBENCH_AERGO", "1")
	if err := run(self, "", os.Getenv("DOLT"), 100, 2); err != nil {
		t.Error(err)
	}
}
