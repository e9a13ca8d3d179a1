package cli

import (
	"context"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/aergo-git/aergo-git/internal/hook"
	"github.com/aergo-git/aergo-git/repo"
)

// hooksEvery is how often a host looks for ledgers with hooks that somebody has copied into its folder.
const hooksEvery = 30 * time.Second

func (m many) hooksChanged() {
	select {
	case m.look <- struct{}{}:
	default: // a notification is already pending
	}
}

// runHooks runs the hooks of a host's ledgers until ctx ends. A ledger stays open while it has hooks. A folder may come from a
// stranger, so its hooks are not trusted.
func (m many) runHooks(ctx context.Context, log *slog.Logger) {
	type started struct {
		*hook.Runner
		end func()
	}
	running := map[string]started{}
	for {
		wanted := map[string]bool{}
		for _, dir := range hook.Below(m.root) {
			if place := m.Place(filepath.Dir(dir)); place != "" && ctx.Err() == nil {
				wanted[place] = true
			}
		}
		for place, s := range running {
			if s.Look(); !wanted[place] {
				s.end()
				delete(running, place)
			}
		}
		if ctx.Err() != nil {
			return
		}
		for place := range wanted {
			if running[place].end != nil {
				continue
			}
			var runner *hook.Runner
			end, err := m.Hold(ctx, place, func(r *repo.Repository) (func(context.Context), error) {
				machine, err := repo.MachineKey(r.Dir())
				runner = hooksOf(r, nil, machine, func() bool { return false }, log.With("place", place))
				runner.Strangers, runner.Compiled = true, inRepository(m.root, "compiled")
				return runner.Run, err
			})
			if err != nil {
				log.Warn("the hooks of a ledger do not run", "place", place, "error", err)
				continue
			}
			running[place] = started{runner, end}
		}
		select {
		case <-m.look:
		case <-time.After(hooksEvery):
		case <-ctx.Done():
		}
	}
}
