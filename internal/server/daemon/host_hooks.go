package daemon

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/repo"
)

// hooksEvery is how often a host looks for ledgers with hooks that somebody has copied into its folder.
const hooksEvery = 30 * time.Second

const startHooksTask = "starting the hooks"

func (m hostService) hooksChanged() {
	select {
	case m.hooksDirty <- struct{}{}:
	default: // a notification is already pending
	}
}

// hostedHooks takes the write lease from another host before a hook makes its calls.
type hostedHooks struct {
	hook.Ledger
	host  hostService
	place string
}

// Make implements hook.Ledger.
func (l hostedHooks) Make(ctx context.Context, h hook.Hook, m hook.Message, calls []json.RawMessage) (refused string, err error) {
	_, done, err := l.host.Use(l.place)
	if err != nil {
		return "", err
	}
	defer done()
	return l.Ledger.Make(ctx, h, m, calls)
}

// runHooks runs the hooks of a host's ledgers until ctx ends. A ledger stays open while it has hooks. A folder may come from a
// stranger, so its hooks are not trusted. private is hook.Runner.PrivateReceivers.
func (m hostService) runHooks(ctx context.Context, log *slog.Logger, private []string) {
	type started struct {
		*hook.Runner
		end  func()
		over context.Context // ends when the runner has stopped
	}
	running, unstarted := map[string]started{}, map[string]bool{}
	for {
		wanted := map[string]bool{}
		for _, dir := range hook.Below(m.root) {
			if place := m.Place(filepath.Dir(dir)); place != "" && ctx.Err() == nil {
				wanted[place] = true
			}
		}
		for place, s := range running {
			if s.Reload(); !wanted[place] || s.over.Err() != nil {
				s.end()
				delete(running, place)
			}
		}
		if ctx.Err() != nil {
			return
		}
		for place := range unstarted {
			if !wanted[place] {
				m.Health.ReportIn(place, startHooksTask, nil)
				delete(unstarted, place)
			}
		}
		for _, place := range slices.Sorted(maps.Keys(wanted)) {
			if running[place].end != nil {
				continue
			}
			var runner *hook.Runner
			over, stopped := context.WithCancel(ctx)
			end, err := m.Hold(ctx, place, func(r *repo.Repository) (func(context.Context), error) {
				machine, err := repo.MachineKey(r.Dir())
				runner = newHookRunner(r, nil, machine, func() bool { return false }, log.With("place", place))
				runner.Strangers, runner.Compiled = true, metadir.Path(m.root, "compiled")
				runner.Health, runner.Place, runner.PrivateReceivers = m.Health, place, private
				runner.Ledger = hostedHooks{runner.Ledger, m, place}
				return func(ctx context.Context) { runner.Run(ctx); stopped(); m.hooksChanged() }, err
			})
			m.Health.ReportIn(place, startHooksTask, err)
			if err != nil {
				stopped()
				unstarted[place] = true
				continue
			}
			delete(unstarted, place)
			running[place] = started{runner, end, over}
		}
		select {
		case <-m.hooksDirty:
		case <-time.After(hooksEvery):
		case <-ctx.Done():
		}
	}
}
