package tenant

import (
	"runtime"
	"testing"
	"time"
)

func TestAnOwnerPausesOnlyForOtherOwners(t *testing.T) {
	var p pacer
	now := time.Now()
	const cpu = 10 * time.Millisecond
	lastPause := func(owner string, clients int) (pause time.Duration) {
		for range clients {
			pause = p.pauseAfter(owner, cpu, now)
		}
		return pause
	}
	many := 2 * runtime.GOMAXPROCS(0)

	p.noteRequest("ann", now)
	if pause := lastPause("ann", many); pause != 0 {
		t.Errorf("the only active owner pauses for %v", pause)
	}

	p.noteRequest("bob", now)
	p.noteRequest("ann", now)
	if pause := lastPause("ann", many); pause < cpu {
		t.Errorf("beside another owner, the last of many clients pauses only for %v", pause)
	}
	if pause := lastPause("bob", 1); pause != 0 {
		t.Errorf("an owner within their share pauses for %v", pause)
	}

	now = now.Add(2 * activeTime)
	if pause := lastPause("ann", many); pause != 0 {
		t.Errorf("after the other owner has left, the pause is %v", pause)
	}
}
