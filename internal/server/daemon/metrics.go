package daemon

import (
	"context"
	"net"
	"net/http"
	"strconv"
	gosync "sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics are the counters of the daemon for Prometheus. They last while a server opens its ledger again. gauges.go has the other metrics.
//
// Invariant: no client can choose the value of a label.
type metrics struct {
	registry                             *prometheus.Registry
	requests, commands, queries          *prometheus.HistogramVec
	logins, refusals, refusedConnections *prometheus.CounterVec
	sent, blocks, deletedRows            prometheus.Counter
}

// newMetrics begins to count.
func newMetrics() *metrics {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return promauto.With(registry).NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, labels)
	}
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return promauto.With(registry).NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets}, labels)
	}
	m := &metrics{
		registry:           registry,
		requests:           histogram("aergo_request_seconds", "Time to respond to requests from other machines.", "status"),
		commands:           histogram("aergo_command_seconds", "Time to run commands of this machine.", "status"),
		queries:            histogram("aergo_query_seconds", "Time to run SQL statements and to send their rows.", "protocol"),
		logins:             counter("aergo_logins_total", "Attempts to log in.", "protocol", "result"),
		refusals:           counter("aergo_refusals_total", "Requests and statements that lacked a right or exceeded a quota.", "protocol"),
		refusedConnections: counter("aergo_refused_connections_total", "Connections of clients that had too many.", "port"),
		sent:               counter("aergo_sent_bytes_total", "Bytes sent to other machines.").WithLabelValues(),
		blocks:             counter("aergo_blocks_total", "New blocks of main.").WithLabelValues(),
		deletedRows:        counter("aergo_deleted_rows_total", "Rows that those blocks have deleted.").WithLabelValues(),
	}
	m.startAtZero()
	return m
}

// startAtZero makes the series of the alerts, since Prometheus sees no increase in the first sample of one.
func (m *metrics) startAtZero() {
	m.requests.WithLabelValues(strconv.Itoa(http.StatusInternalServerError))
	m.refusedConnections.WithLabelValues(string(activity.HTTPPort))
	m.refusedConnections.WithLabelValues(string(activity.SQLPort))
	for _, p := range activity.Protocols() {
		m.refusals.WithLabelValues(string(p))
		for _, outcome := range []activity.Outcome{activity.Accepted, activity.Refused, activity.Failed} {
			m.logins.WithLabelValues(string(p), string(outcome))
		}
	}
}

// buckets are in seconds: a query takes a millisecond, a clone minutes.
var buckets = []float64{.001, .005, .02, .1, .5, 2, 10, 60, 600}

func (m *metrics) request(status int, bytes int64, took time.Duration) {
	m.requests.WithLabelValues(strconv.Itoa(status)).Observe(took.Seconds())
	m.sent.Add(float64(bytes))
}

// Command counts a command by its exit status.
func (m *metrics) Command(status int, took time.Duration) {
	m.commands.WithLabelValues(strconv.Itoa(status)).Observe(took.Seconds())
}

// Login implements [activity.Counters], as the next three methods do.
func (m *metrics) Login(p activity.Protocol, outcome activity.Outcome) {
	m.logins.WithLabelValues(string(p), string(outcome)).Inc()
}

func (m *metrics) Refusal(p activity.Protocol) { m.refusals.WithLabelValues(string(p)).Inc() }

func (m *metrics) RefusedConnection(port activity.Port) {
	m.refusedConnections.WithLabelValues(string(port)).Inc()
}

func (m *metrics) Query(p activity.Protocol, took time.Duration) {
	m.queries.WithLabelValues(string(p)).Observe(took.Seconds())
}

// serveMetrics opens the port for Prometheus, if the settings name one. The metrics tell how much happens in private ledgers, so only the
// operator may see them. After stop, nothing reads the ledgers.
func (s *server) serveMetrics(what service) (stop func(), err error) {
	at := s.Settings.Serve.Metrics
	if at == "" {
		return func() {}, nil
	}
	l, err := net.Listen("tcp", at)
	if err != nil {
		return nil, fault.New(fault.AddressUnusable, "aergo serve --metrics localhost:7072", "the address %s cannot be used: %w", at, err)
	}
	mux, state := http.NewServeMux(), prometheus.NewRegistry()
	state.MustRegister(stateCollector{s, what})
	mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.Gatherers{s.metrics.registry, state}, promhttp.HandlerOpts{}))
	s.checks.naming(what.unwritable).mount(mux)
	metrics := &http.Server{Handler: mux, ReadTimeout: headerWait, WriteTimeout: shutdownTimeout, IdleTimeout: idleWait}
	var running gosync.WaitGroup
	running.Go(func() { _ = metrics.Serve(l) }) // until Shutdown
	running.Go(func() { s.countBlocks(s.ending, what) })
	s.Log.Info("metrics", "at", "http://"+l.Addr().String()+"/metrics")
	return func() {
		_ = metrics.Shutdown(context.Background()) // the timeouts bound it
		running.Wait()
	}, nil
}
