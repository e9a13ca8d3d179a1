// Package tier assigns tests to the quick run or the full run. CONTRIBUTING.md describes both.
//
// The quick run, go test -short, takes a few minutes on two cores and starts no program but the test binaries. A test belongs to
// it unless it calls [Slow] or [Needs]. The full run, without -short, has all tests.
package tier

import (
	"os"
	"testing"
)

// Slow leaves the test out of the quick run. Call it if the test takes more than about a fifth of a second.
func Slow(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short leaves out slow tests")
	}
}

// Rounds returns how many rounds a random test draws: quick in the quick run, and full otherwise.
func Rounds(quick, full int) int {
	if testing.Short() {
		return quick
	}
	return full
}

// Needs leaves the test out of the quick run, because it starts the given programs. In the full run, it calls [Missing] for one that is
// not installed, or too old. A test that looks for its programs itself passes none.
func Needs(t testing.TB, programs ...string) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short starts no other program")
	}
	for _, program := range programs {
		if what := lacking(program); what != "" {
			Missing(t, what)
		}
	}
}

// Missing ends a test because something that it needs is not installed. The test is skipped, or fails if AERGO_REQUIRE_JUDGES is
// set, as it is in CI.
func Missing(t testing.TB, what string) {
	t.Helper()
	if required() {
		t.Fatalf("%s is not installed, and AERGO_REQUIRE_JUDGES is set: .ci/setup shows how to install it", what)
	}
	t.Skipf("NOT JUDGED: %s is not installed", what)
}

// Has reports whether the test may start the program. It is for a test that is useful without that program, too.
// Like [Missing], it fails if the program is missing and AERGO_REQUIRE_JUDGES is set.
func Has(t testing.TB, program string) bool {
	t.Helper()
	if testing.Short() {
		return false
	}
	what := lacking(program)
	if what != "" && required() {
		Missing(t, what)
	}
	return what == ""
}

func required() bool { return os.Getenv("AERGO_REQUIRE_JUDGES") != "" }
