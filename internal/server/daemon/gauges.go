package daemon

import (
	"errors"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// maxBranches is how many protected branches have metrics beside main. Only an admin can protect a branch.
const maxBranches = 20

// gauges receives the state of a server during a scrape.
type gauges chan<- prometheus.Metric

// set reports a gauge. label has the names of its labels, and then their values.
func (g gauges) set(name, help string, value float64, label ...string) {
	names, values := label[:len(label)/2], label[len(label)/2:]
	g <- prometheus.MustNewConstMetric(prometheus.NewDesc(name, help, names, nil), prometheus.GaugeValue, value, values...)
}

// stateCollector implements prometheus.Collector. It reads the state at each scrape, so clients pay nothing for these metrics.
type stateCollector struct {
	*server
	what service
}

// Describe sends nothing, because the metrics depend on the state.
func (stateCollector) Describe(chan<- *prometheus.Desc) {}

func (c stateCollector) Collect(to chan<- prometheus.Metric) {
	g, ready := gauges(to), 0.0
	if c.checks.ready() == nil {
		ready = 1
	}
	g.set("aergo_ready", "1 if writes can succeed, as /readyz says.", ready)
	if disk, err := c.disk(); err == nil { // some file systems do not tell
		g.set("aergo_disk_free_bytes", "Free space on the disk of the served folder.", float64(disk.AvailBytes))
		g.set("aergo_disk_size_bytes", "Size of that disk.", float64(disk.TotalBytes))
	}
	g.sessions(c.activity.List())
	g.memory(c.memory)
	c.health.Report("reading the metrics", errors.Join(g.backlog(c.what), c.what.measure(c.server, g)))
	g.problems(health.Of(errors.Join(c.health.Err(), c.what.failed())))
}

func (g gauges) sessions(list []activity.Info) {
	open, idle, longest := map[activity.Protocol]float64{}, 0.0, time.Duration(0)
	for _, s := range list {
		if open[s.Protocol]++; s.Running {
			longest = max(longest, time.Since(s.QueryBegan))
		} else if s.State == activity.IdleInTransaction || s.State == activity.Aborted {
			idle++
		}
	}
	for _, p := range activity.Protocols() {
		g.set("aergo_sessions", "Open SQL connections, HTTP requests and commands.", open[p], "protocol", string(p))
	}
	g.set("aergo_sql_sessions_idle_in_transaction", "SQL connections that wait for their client in a transaction.", idle)
	g.set("aergo_longest_query_seconds", "Age of the oldest running query.", longest.Seconds())
}

func (g gauges) problems(list []health.Problem) {
	failing := map[string]float64{"hook": 0, "replication": 0, "store": 0, "login": 0, "other": 0}
	for _, p := range list {
		failing[kindOf(p.Task)]++
	}
	for kind, n := range failing {
		g.set("aergo_failing_tasks", "Background tasks whose last attempt has failed.", n, "kind", kind)
	}
}

// kindOf returns the label of a task. Its name cannot be one, since users name hooks and remotes.
func kindOf(task string) string {
	switch {
	case strings.HasPrefix(task, "following "):
		return "replication"
	case strings.Contains(task, "hook"):
		return "hook"
	case strings.HasSuffix(task, " the store"):
		return "store"
	case strings.HasSuffix(task, " logins"):
		return "login"
	}
	return "other"
}

// backlog reports the work that waits in all open ledgers together.
func (g gauges) backlog(what service) (err error) {
	var open, queued, waiting, unsent int
	what.eachOpen(func(r *repo.Repository) {
		open, queued = open+1, queued+r.Node(nil).QueueLength()
		bucket, failed := r.Ledger().Store().BucketStatus()
		if bucket != nil {
			unsent += bucket.Waiting
		}
		err = errors.Join(err, failed, request.Each(r.Ledger(), func(objectstore.Hash, []byte) error { waiting++; return nil }))
	})
	g.set("aergo_open_ledgers", "Ledgers that the server has open.", float64(open))
	g.set("aergo_queued_calls", "Calls that wait for a block of this server.", float64(queued))
	g.set("aergo_waiting_requests", "Stored requests that wait for validators, another producer or signatures.", float64(waiting))
	g.set("aergo_store_pending_commits", "Commits that have not reached the bucket yet.", float64(unsent))
	return err
}

func (o ledgerService) measure(s *server, g gauges) error {
	replicas, err1 := compareLinks(o.Ledger(), o.follower, s.replication, func(a objectstore.Account) string { return string(a) })
	branches, err2 := o.Ledger().Branches()
	err, protected := errors.Join(err1, err2), 0
	for _, b := range branches {
		if b.Name != string(branch.Main) {
			if b.Protection == nil || b.Deleted || protected == maxBranches {
				continue
			}
			protected++
		}
		q, failed := o.quorum(b.ID)
		g.branch(b, q, replicas)
		err = errors.Join(err, failed)
	}
	links := map[bool]float64{}
	for _, r := range replicas {
		links[r.Connected]++
	}
	const help = "Replicas that this server follows, or that follow it."
	g.set("aergo_replication_links", help, links[true], "state", "connected")
	g.set("aergo_replication_links", help, links[false], "state", "disconnected")
	return err
}

func (g gauges) branch(b ledger.Branch, q *quorum, replicas []jsonview.Copy) {
	set := func(name, help string, value float64) { g.set(name, help, value, "branch", b.Name) }
	set("aergo_head_number", "Number of the branch's newest block.", float64(b.Number))
	set("aergo_head_timestamp_seconds", "Time of that block.", float64(b.Time.Unix()))
	newest := b.Number
	for _, r := range replicas {
		for _, there := range r.Branches {
			if there.Name == b.Name && r.Followed {
				newest = max(newest, there.There)
			}
		}
	}
	set("aergo_replication_lag_blocks", "Blocks that a followed replica has announced, and this server lacks.", float64(newest-b.Number))
	if q != nil {
		set("aergo_validators", "Members of the validator set.", float64(q.members))
		set("aergo_validators_voting", "Members that answer this server and vote.", float64(q.voting))
		set("aergo_validators_quorum", "Members that must sign a block.", float64(q.needed))
	}
}
