package pgwire_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

const debianPython = "/usr/bin/python3"

// djangoDatabase returns the entry of DATABASES for an address. Tests run in that database, too.
func djangoDatabase(address string) string {
	c := succeeds(pgconn.ParseConfig(address))
	return fmt.Sprintf(`{"ENGINE": "django.db.backends.postgresql", "HOST": %q, "PORT": %d, "USER": %q, "PASSWORD": %q, "NAME": %q, "TEST": {"NAME": %[5]q}}`,
		c.Host, c.Port, c.User, c.Password, c.Database)
}

const djangoAdmin = `
from django.test import Client
c = Client(HTTP_HOST="localhost")
def post(path, **form):
    assert c.post("/admin/" + path, form).status_code == 302, path
def shows(path, text):
    assert text in c.get("/admin/" + path).content.decode(), path
post("login/", username="admin", password="only-for-this-test")
post("auth/group/add/", name="Éditeurs", permissions=[1, 2, 3])
post("auth/group/1/change/", name="Éditeurs", permissions=[2])
post("auth/user/add/", username="writer", password1="only-for-this-test", password2="only-for-this-test")
shows("auth/group/?q=édit", "Éditeurs")
shows("auth/user/?is_staff__exact=0&o=-2.1", "1 result")
shows("auth/group/1/history/", "Changed Permissions")
post("auth/user/2/delete/", post="yes")
shows("auth/user/", "1 user")
shows("", "Recent actions")
`

func TestApplicationDjango(t *testing.T) {
	_, url := applicationPort(t)
	project := t.TempDir()
	runClient(t, "", debianPython, "-m", "django", "startproject", "blog", project)
	manage, settings := filepath.Join(project, "manage.py"), filepath.Join(project, "blog", "settings.py")
	succeeds(0, os.WriteFile(settings, fmt.Appendf(succeeds(os.ReadFile(settings)), "DATABASES['default'] = %s\n", djangoDatabase(url)), 0o600))
	t.Setenv("DJANGO_SUPERUSER_PASSWORD", "only-for-this-test")
	for _, args := range [][]string{
		{"migrate"}, {"createsuperuser", "--noinput", "--username", "admin", "--email", "admin@example.invalid"},
		{"shell", "-c", fmt.Sprintf("exec(%q, {})", djangoAdmin)}, {"inspectdb"}, {"dumpdata"}, {"flush", "--noinput"}, {"migrate", "contenttypes", "zero"}, {"migrate"},
	} {
		runClient(t, "", debianPython, append([]string{manage}, args...)...)
	}
}

// djangoSettings writes the outcome of each test to a file: "" if it passes, and otherwise the SQLSTATE and the text of its error.
const djangoSettings = `
import atexit, json, pathlib, unittest
DATABASES = {"default": %s, "other": %s}
SECRET_KEY, USE_TZ, DEFAULT_AUTO_FIELD = "test", False, "django.db.models.AutoField"
outcomes = {}
def note(test, error):
    e = state = error and error[1]
    while state is not None and not getattr(state, "pgcode", None):
        state = state.__context__
    outcomes[test.id()] = outcomes.get(test.id()) or (f"{state and state.pgcode} {state or e!r}" if error else "")
result = unittest.TextTestResult
result.addSuccess = lambda _, test: note(test, None)
result.addError = result.addFailure = lambda _, test, error: note(test, error)
result.addSubTest = lambda _, test, part, error: note(test, error)
atexit.register(lambda: pathlib.Path(__file__ + ".json").write_text(json.dumps(outcomes)))
`

// TestDjangosOwnTests needs the source of Django in DJANGO_SOURCE. It counts the tests that pass on PostgreSQL. DJANGO_SUITES selects others.
func TestDjangosOwnTests(t *testing.T) {
	source := os.Getenv("DJANGO_SOURCE")
	if source == "" {
		t.Skip("NOT JUDGED: DJANGO_SOURCE is not set; make regression runs this")
	}
	judge, total := pgtest.Start(t), map[string]int{}
	for suite := range strings.FieldsSeq(cmp.Or(os.Getenv("DJANGO_SUITES"), "basic queries aggregation transactions lookup")) {
		run := func(name string, database func(*testing.T) string) (outcomes map[string]string) {
			t.Run(suite+" on "+name, func(t *testing.T) {
				file := filepath.Join(t.TempDir(), "judged.py")
				succeeds(0, os.WriteFile(file, fmt.Appendf(nil, djangoSettings, djangoDatabase(database(t)), djangoDatabase(database(t))), 0o600))
				cmd := exec.CommandContext(t.Context(), debianPython, filepath.Join(source, "tests", "runtests.py"), "--settings=judged", "--keepdb", "--noinput", "--parallel=1", suite)
				cmd.Env = append(os.Environ(), "PYTHONPATH="+source+":"+filepath.Dir(file))
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Errorf("%v: %s", err, out[max(0, len(out)-1000):])
				}
				succeeds(0, json.Unmarshal(succeeds(os.ReadFile(file+".json")), &outcomes))
			})
			return outcomes
		}
		theirs := run("PostgreSQL", func(t *testing.T) string { return emptyDatabase(t, judge) })
		ours := run("a ledger", func(t *testing.T) string { _, url := applicationPort(t); return url })
		if len(ours) == 0 {
			continue // run has said why
		}
		for _, name := range slices.Sorted(maps.Keys(theirs)) {
			got, ran := ours[name]
			if !ran {
				got = cmp.Or(ours["setUpClass ("+name[:strings.LastIndex(name, ".")]+")"], "it did not run")
			}
			switch {
			case theirs[name] != "":
				total["fails on PostgreSQL"]++
			case got == "":
				total["passed"]++
			case strings.HasPrefix(got, "0A000"):
				total["refused"]++
				t.Logf("refused: %s: %.200s", name, got)
			default:
				total["wrong"]++
				t.Errorf("wrong: %s: %.300s", name, got)
			}
		}
	}
	if t.Log("counted:", total); total["passed"] <= 9*total["refused"] {
		t.Error("more than a tenth is refused")
	}
}
