package gcpace

import (
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/memlimit"
)

const (
	mb = 1 << 20
	gb = 1 << 30
)

// await waits for the goroutines that follow the heap.
func await(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for began := time.Now(); !isTrue(); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("waited in vain for %s", what)
		}
		runtime.GC()
	}
}

func TestAllowance(t *testing.T) {
	for name, c := range map[string]struct{ available, operator, want int64 }{
		"a large machine":              {16 * gb, memlimit.None, 4 * gb},
		"a small container":            {512 * mb, memlimit.None, leastAllowance},
		"a tiny container":             {100 * mb, memlimit.None, 80 * mb},
		"an unknown system":            {memlimit.None, memlimit.None, leastAllowance},
		"a low GOMEMLIMIT":             {16 * gb, 100 * mb, 100 * mb},
		"a high GOMEMLIMIT":            {16 * gb, 8 * gb, 8 * gb},
		"GOMEMLIMIT above the machine": {5 * gb, 8 * gb, 4 * gb},
	} {
		if got := allowanceOf(c.available, c.operator); got != c.want {
			t.Errorf("%s: the allowance is %d MB, not %d MB", name, got/mb, c.want/mb)
		}
	}
}

// One test has all steps, because the pace belongs to the process.
func TestPace(t *testing.T) {
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	allowance = func() int64 { return gb }
	percent := func() int64 { return memlimit.Runtime("/gc/gogc:percent") }
	limit := func() int64 { return debug.SetMemoryLimit(-1) }

	Delay()
	ballast := make([]byte, mostGarbage)
	await(t, "the usual pace with a large heap", func() bool { return percent() == usualPercent })
	runtime.KeepAlive(ballast)
	await(t, "rare collections of a small heap", func() bool { return percent() == mostPercent })

	Bulk()
	if IsShort() || limit() != 768*mb || !Affords(100*mb) || Affords(200*mb) {
		t.Fatalf("bulk work with room: short %v, limit %d MB", IsShort(), limit()/mb)
	}

	end := Scan()
	await(t, "the least allowance in a scan", func() bool { return IsShort() && limit() == leastAllowance })
	end()
	await(t, "full caches after a scan", func() bool { return !IsShort() && limit() == 768*mb })

	ballast = make([]byte, 800*mb)
	await(t, "small caches and a limit above a large heap", func() bool { return IsShort() && limit() > 800*mb })
	runtime.KeepAlive(ballast)
	await(t, "the limit of the allowance", func() bool { return limit() == 768*mb })
	if !IsShort() {
		t.Error("the caches have grown again during the same bulk work")
	}

	bulk.mu.Lock()
	bulk.until = time.Time{}
	bulk.mu.Unlock()
	await(t, "the end of the bulk work", func() bool { return !InBulk() && !IsShort() && limit() == memlimit.None })
}

func TestAGigabyteHasSmallCachesFromTheStart(t *testing.T) {
	allowed := allowanceOf(gb, memlimit.None)
	if fitsFullCaches(0, allowed) || softLimit(0, allowed) != leastAllowance {
		t.Errorf("full caches %v, limit %d MB", fitsFullCaches(0, allowed), softLimit(0, allowed)/mb)
	}
}
