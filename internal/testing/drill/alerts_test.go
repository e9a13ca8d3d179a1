package drill

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

const (
	root      = "../../../"
	rules     = root + "examples/monitoring/alerts.yml"
	rulesTest = root + "examples/monitoring/alerts_test.yml"
	runbook   = root + "docs/how-to/operate-a-server.md"
)

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// matches returns the first group of each match. There must be one.
func matches(t *testing.T, pattern, text string) (list []string) {
	t.Helper()
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		list = append(list, m[1])
	}
	if list == nil {
		t.Fatalf("%s is not in:\n%s", pattern, text)
	}
	return list
}

// sectionFor returns the section of the runbook to which an alert points.
func sectionFor(t *testing.T, alert string) string {
	t.Helper()
	anchor := matches(t, `(?s)alert: `+alert+`\n.*?runbook: \S+#(\S+)`, read(t, rules))[0]
	return matches(t, `(?is)\n## `+strings.ReplaceAll(anchor, "-", " ")+`\n(.*?)(?:\n## |$)`, read(t, runbook))[0]
}

// TestMetricsFollowTheServer, in package gateway, checks that a server has their metrics.
func TestEachAlertHasATestAndASection(t *testing.T) {
	for _, alert := range matches(t, `alert: (\w+)`, read(t, rules)) {
		matches(t, `alertname="(`+alert+`)", alertstate="firing"`, read(t, rulesTest))
		sectionFor(t, alert)
	}
}

func TestEachAlertFires(t *testing.T) {
	tier.Needs(t, "promtool")
	if out, err := exec.Command("promtool", "test", "rules", rulesTest).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
