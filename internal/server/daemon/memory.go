package daemon

import (
	"context"
	"net/http"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// newBudget returns the memory budget of the server's clients. It is nil for a server in another program, unless a setting asks for one.
func (s *server) newBudget() (*membudget.Budget, error) {
	total, err := sizeSetting("memory", s.Settings.Serve.Memory)
	if err != nil {
		return nil, err
	}
	perOwner, err := sizeSetting("owner-memory", s.Settings.Serve.OwnerMemory)
	if err != nil {
		return nil, err
	}
	if s.Embedded && total == 0 && perOwner == 0 {
		return nil, nil
	}
	return membudget.New(membudget.Options{Total: total, PerOwner: perOwner, ManyOwners: s.manyOwners}), nil
}

// sizeSetting returns the bytes of a setting, or 0 if it is empty.
func sizeSetting(name, text string) (int64, error) {
	bytes, valid := human.ParseSize(text)
	if text != "" && !valid {
		return 0, fault.New(fault.InvalidArgument, "Write a size such as 2GB.", "%s is %q, and must be a size in MB, GB or TB", name, text)
	}
	return bytes, nil
}

// watchMemory keeps the process within its limits until ctx ends. A program that embeds the server sets the limits of its runtime itself.
func (s *server) watchMemory(ctx context.Context) {
	if !s.Embedded {
		s.memory.Watch(ctx, membudget.Native{InUse: sqlite.HeapInUse, Trim: sqlite.TrimCaches})
	}
}

// chargeReplication counts the requests of the replication protocol against the owner of their ledger, as the gateway does for other protocols.
// They hold nothing until their client has been admitted.
func (s *server) chargeReplication(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		owner := membudget.Owner{Member: true}
		if s.manyOwners {
			owner.Name, _, _ = strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		}
		activity.From(r.Context()).Memory().SetOwner(owner)
		next.ServeHTTP(w, r)
	})
}

func (g gauges) memory(budget *membudget.Budget) {
	g.set("aergo_memory_sqlite_bytes", "Memory that SQLite has allocated outside the Go heap.", float64(sqlite.HeapInUse()))
	if budget == nil {
		return
	}
	u := budget.Usage()
	g.set("aergo_memory_limit_bytes", "Memory that the process may use.", float64(u.Limit))
	g.set("aergo_memory_budget_bytes", "Memory budget for the work of all clients.", float64(u.Total))
	g.set("aergo_memory_held_bytes", "Part of that budget that clients hold.", float64(u.Held))
	g.set("aergo_memory_largest_owner_bytes", "The most that the clients of one owner hold.", float64(u.LargestOwner))
	refusals := prometheus.NewDesc("aergo_memory_refusals_total", "Requests for memory that the budget has refused.", nil, nil)
	g <- prometheus.MustNewConstMetric(refusals, prometheus.CounterValue, float64(u.Refusals))
}
