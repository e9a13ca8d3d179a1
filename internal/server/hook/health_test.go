package hook

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// denying is a ledger that a hook may not read while denied is set.
type denying struct {
	count
	denied atomic.Bool
}

func (d *denying) Follow(ctx context.Context, h Hook, after string, send func(Message) error) error {
	if d.denied.Load() {
		return errors.New("the account may not read")
	}
	return d.count.Follow(ctx, h, after, send)
}

func TestAFailingHookIsReportedUntilItWorks(t *testing.T) {
	tier.Slow(t)
	for name, x := range map[string]struct {
		on       string
		messages int
		cause    string
	}{
		"blocks":            {Block, 3, "503"},
		"events":            {"shop.sold", 30, "503"},
		"a right to read":   {Block, 0, "may not read"},
		"its failed events": {"shop.sold", 3, "reading the failed events"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				dir, ledger := t.TempDir(), &denying{count: count{most: x.messages}}
				h, err := Set(dir, Hook{Name: "mail", On: x.on, URL: "http://localhost/"})
				if err != nil {
					t.Fatal(err)
				}
				var down atomic.Bool
				down.Store(x.cause == "503")
				ledger.denied.Store(x.messages == 0)
				repair := func() error { down.Store(false); ledger.denied.Store(false); return nil }
				if folder := failedOf(dir, h).dir; name == "its failed events" {
					if err := os.Symlink(folder, folder); err != nil {
						t.Skip("no symbolic links:", err)
					}
					repair = func() error { return os.Remove(folder) }
				}
				var log strings.Builder
				board := &health.Board{Log: slog.New(slog.NewTextHandler(&log, nil))}
				r := Runner{Dir: dir, Ledger: ledger, Key: testKey, Log: board.Log, Health: board, Transport: receiver(func(string) (int, error) {
					if down.Load() {
						return http.StatusServiceUnavailable, nil
					}
					return http.StatusOK, nil
				})}
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go r.Run(ctx)
				time.Sleep(time.Minute)
				for _, err := range []error{board.Err(), Failing(dir)} {
					if err == nil || !strings.Contains(err.Error(), "hook mail fails") || !strings.Contains(err.Error(), x.cause) {
						t.Errorf("while it fails: %v", err)
					}
				}
				if err := repair(); err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Minute)
				if err := errors.Join(board.Err(), Failing(dir)); err != nil {
					t.Errorf("after the repair: %v", err)
				}
				stop()
				synctest.Wait()
				if strings.Count(log.String(), "\n") != 2 {
					t.Errorf("the log is:\n%s", &log)
				}
			})
		})
	}
}
