package gcpace

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"
)

func percent() uint64 {
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

func TestDelayEnds(t *testing.T) {
	t.Setenv("GOGC", "")
	defer Set(100)()
	for name, end := range map[string]func(){"a collection": runtime.GC, "Set": func() { Set(40)() }} {
		if Delay(); percent() != startPercent {
			t.Fatalf("the percentage is %d at the start", percent())
		}
		end()
		for began := time.Now(); percent() != 100; time.Sleep(time.Millisecond) {
			if time.Since(began) > time.Minute {
				t.Fatalf("the percentage is %d after %s", percent(), name)
			}
		}
	}
}
