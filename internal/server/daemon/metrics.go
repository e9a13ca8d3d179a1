package daemon

import (
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// metrics are counters of the daemon for Prometheus.
type metrics struct {
	registry *prometheus.Registry
	requests *prometheus.HistogramVec
	sent     prometheus.Counter
	commands *prometheus.HistogramVec
}

// newMetrics begins to count.
func newMetrics() *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "aergo_request_seconds", Help: "Time to respond to requests from other machines.", Buckets: buckets}, []string{"status"}),
		sent:     prometheus.NewCounter(prometheus.CounterOpts{Name: "aergo_sent_bytes_total", Help: "Bytes sent to other machines."}),
		commands: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "aergo_command_seconds", Help: "Time to run commands of this machine.", Buckets: buckets}, []string{"status"}),
	}
	m.registry.MustRegister(m.requests, m.sent, m.commands, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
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

// Handler gives the metrics as text. They tell how much happens in private ledgers, so only the
// operator may see them.
func (m *metrics) Handler() http.Handler {
	return promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{})
}

// serveMetrics opens the port for Prometheus, if the settings name one.
func (s *server) serveMetrics() (stop func(), err error) {
	at := s.Settings.Serve.Metrics
	if at == "" {
		return func() {}, nil
	}
	l, err := net.Listen("tcp", at)
	if err != nil {
		return nil, fault.New(fault.AddressUnusable, "aergo serve --metrics localhost:7072", "the address %s cannot be used: %w", at, err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.metrics.Handler())
	metrics := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = metrics.Serve(l) }() // until Close
	s.Log.Info("metrics", "at", "http://"+l.Addr().String()+"/metrics")
	return func() { _ = metrics.Close() }, nil
}
