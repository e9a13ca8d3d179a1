package gateway_test

import (
	"io"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// monitor returns what the metrics port answers for a path.
func (s *server) monitor(path string) string {
	s.Helper()
	response, err := http.Get(regexp.MustCompile(`(http://[^/]+)/metrics`).FindStringSubmatch(s.log.String())[1] + path)
	s.check(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	s.check(err)
	return string(text)
}

func (s *server) measures(samples ...string) {
	s.Helper()
	for _, sample := range samples {
		s.eventually(sample, func() bool { return strings.Contains(s.monitor("/metrics"), "\n"+sample+"\n") })
	}
}

func (w *world) read(path string) string {
	text, err := os.ReadFile("../../../" + path)
	w.check(err)
	return string(text)
}

func TestMetricsFollowTheServer(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop", "--metrics", "127.0.0.1:0")
	_, err := s.session(s.till).Exec(t.Context(), "BEGIN")
	s.check(err)
	s.ok("shop", "sql", "DELETE FROM shop.item")
	s.measures("aergo_ready 1", `aergo_sessions{protocol="sql"} 1`, "aergo_sql_sessions_idle_in_transaction 1",
		`aergo_logins_total{protocol="sql",result="accepted"} 1`, "aergo_deleted_rows_total 1", "aergo_blocks_total 1")

	// The second validator never starts. That shows without a call.
	s.ok("", "key", "new", "absent")
	for name, key := range map[string]string{"here": s.path("shop/.aergo/machine"), "absent": "absent"} {
		s.ok("shop", "identity", "add", name, key)
		s.ok("shop", "grant", "machine", "--to", name)
	}
	s.ok("shop", "branch", "protect", "--producers", "here,absent")
	s.measures("aergo_ready 0", `aergo_validators_voting{branch="main"} 1`, `aergo_validators_quorum{branch="main"} 2`)
	s.failsWith("503", s.get(t.Context(), user{}, "/readyz", ""))
	s.logs("the readiness check fails", "error=1 of the 2 validators of main vote, and a block needs 2")

	metrics, reference := s.monitor("/metrics"), s.read("docs/reference/health.md")
	for _, m := range regexp.MustCompile(`(aergo_\w+)(?:\{(\w+="\w+"))?`).FindAllStringSubmatch(s.read("examples/monitoring/alerts.yml")+reference, -1) {
		if strings.HasPrefix(m[1], "aergo_host_") { // see host_health.txtar
			continue
		}
		if !regexp.MustCompile(`(?m)^` + m[1] + `(_count)?\b.*` + m[2]).MatchString(metrics) {
			t.Errorf("an alert or the reference uses %s, which the server lacks", m[0])
		}
	}
	for _, m := range regexp.MustCompile(`# TYPE (aergo_\w+)`).FindAllStringSubmatch(metrics, -1) {
		if !strings.Contains(reference, "`"+m[1]+"`") {
			t.Errorf("the reference lacks %s", m[1])
		}
	}
}

func TestAReplicaIsReadyWhileItCanForwardCalls(t *testing.T) {
	tier.Slow(t)
	s := newWorld(t).serve("shop")
	s.ok("", "clone", s.clone, "replica", "--key", s.till.keyFile)
	replica := s.serve("replica", "--metrics", "127.0.0.1:0", "--key", s.till.keyFile)
	replica.measures("aergo_ready 0")
	s.ok("replica", "follow", "origin", "--key", s.till.keyFile)
	replica.measures("aergo_ready 1", `aergo_replication_links{state="connected"} 1`, `aergo_replication_lag_blocks{branch="main"} 0`)
	s.ok("shop", "revoke", "editor", "--from", "till", "--contract", "aergofs")
	s.ok("shop", "revoke", "writer", "--from", "till", "--branch", "main")
	replica.measures("aergo_ready 0", `aergo_failing_tasks{kind="replication"} 1`)
	replica.logs("following origin fails")
}

func TestTheMetricsOfAHostNameNoLedger(t *testing.T) {
	tier.Slow(t)
	w := newWorld(t)
	w.check(os.MkdirAll(w.path("host/acme"), 0o700))
	w.check(os.Rename(w.path("shop"), w.path("host/acme/shop")))
	s := w.serve("host", "--root", ".", "--metrics", "127.0.0.1:0")
	s.ok("host/acme/shop", "sql", "DELETE FROM shop.item")
	s.measures("aergo_ready 1", "aergo_open_ledgers 1", "aergo_deleted_rows_total 1")
	if metrics := s.monitor("/metrics"); strings.Contains(metrics, "acme") || strings.Contains(metrics, "branch=") {
		t.Error(metrics)
	}
	s.ok("host", "activity")
}
