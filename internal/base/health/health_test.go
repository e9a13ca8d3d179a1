package health

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestTheLogGetsEachChangeOnce(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	b := &Board{Log: slog.New(slog.NewTextHandler(&log, nil))}
	b.Report("uploading", nil)
	b.Report("uploading", errors.New("request 0 was refused"))
	since := Of(b.Err())[0].Since
	for request := range 50 {
		b.Report("uploading", fmt.Errorf("request %d was refused", request))
	}
	b.Report("uploading", fault.New("AG0911", "Renew the token.", "the token has expired"))
	b.Report("uploading", fmt.Errorf("shutting down: %w", context.Canceled))
	want := Problem{Task: "uploading", Code: "AG0911", What: "the token has expired", Next: "Renew the token.", Since: since}
	if got := Of(b.Err()); len(got) != 1 || got[0] != want {
		t.Errorf("the board has %+v, want %+v", got, want)
	}
	b.Report("uploading", nil)
	b.Report("uploading", nil)
	lines := strings.Split(strings.TrimSpace(log.String()), "\n")
	if len(lines) != 3 || !strings.Contains(lines[0], "refused") || !strings.Contains(lines[1], "expired") || !strings.Contains(lines[2], "uploading no longer fails") {
		t.Errorf("the log is:\n%s", &log)
	}
	if err := b.Err(); err != nil {
		t.Errorf("after a success: %v", err)
	}
}

func TestALaterProcessKnowsTheProblems(t *testing.T) {
	t.Parallel()
	var saved []byte
	first := &Board{Save: func(data []byte) error { saved = data; return nil }}
	first.Report("uploading", errors.New("refused"))
	first.Report("reading", errors.New("refused"))
	first.Report("reading", nil)
	var later Board
	later.Load(saved)
	if err := later.Err(); err == nil || err.Error() != "uploading fails: refused" {
		t.Errorf("the later process knows: %v", err)
	}
}

func TestWatchFollowsItsSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var host, store Board
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go host.Mirror(func() error { return In("acme/shop", store.Err()) }).Watch(ctx)
		store.Report("reading", errors.New("refused"))
		time.Sleep(2 * watchEvery)
		if err := host.Err(); err == nil || err.Error() != "acme/shop: reading fails: refused" {
			t.Errorf("while the source fails: %v", err)
		}
		store.Report("reading", nil)
		time.Sleep(2 * watchEvery)
		if err := host.Err(); err != nil {
			t.Errorf("after the source has recovered: %v", err)
		}
	})
}
