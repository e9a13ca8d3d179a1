//go:build unix

package cli_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

func judged(t *testing.T) site {
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: this needs Django and Gitea; make applications runs it")
	}
	return newSite(t)
}

// playApplication tracks the file of an application, merges two branches, and goes on in a clone. use runs the application on a site: it checks
// the data of the known people, and adds another person with data.
func (s site) playApplication(use func(s site, person string, known ...string)) {
	use(s, "ann")
	receipt, _, _ := strings.Cut(s.aergo("track", s.file), "The schema suggests")
	if len(receipt) > 400 {
		s.Errorf("the receipt is long:\n%s", receipt)
	}
	s.equal("the clone", s.clone().dump(), s.dump())
	s.aergo("switch", "-c", "other")
	use(s, "ben", "ann")
	s.aergo("commit")
	s.aergo("switch", "main")
	use(s, "cat", "ann")
	s.aergo("commit")
	s.Log(s.aergo("merge", "other"))
	use(s, "dan", "ann", "ben", "cat")
	s.aergo("commit")
	s.has("PRAGMA foreign_key_check", "")
	s.aergo("verify", "--full")
	clone := s.clone()
	s.equal("the clone of the merge", clone.dump(), s.dump())
	use(clone, "eve", "ann", "ben", "cat", "dan")
}

// djangoAdmin lets each person log in to the admin site and see their own action. The first one is new, and adds a group.
const djangoAdmin = `
from django.contrib.auth.models import User, Group
from django.test import Client
people = %q.split()
for name in people:
    browser = Client(HTTP_HOST="localhost")
    if name == people[0]:
        browser.force_login(User.objects.create_superuser(name))
        assert browser.post("/admin/auth/group/add/", {"name": "of " + name, "permissions": [1, 2]}).status_code == 302
        User.objects.get(username=name).groups.add(Group.objects.get(name="of " + name))
    user = User.objects.get(username=name)
    assert user.groups.get().name == "of " + name and user.groups.get().permissions.count() == 2
    assert user.logentry_set.get().get_edited_object() == user.groups.get()
    if len(people) > 2:
        browser.force_login(user)
        assert "of " + name in browser.get("/admin/").content.decode()
assert User.objects.count() == len(people)
`

func TestApplicationsDjango(t *testing.T) {
	s, project := judged(t), t.TempDir()
	python := func(args ...string) { s.output(exec.Command("/usr/bin/python3", args...)) }
	python("-m", "django", "startproject", "blog", project)
	manage, link := filepath.Join(project, "manage.py"), filepath.Join(project, "db.sqlite3")
	s.must(os.Symlink(s.file, link))
	python(manage, "migrate", "auth", "0001") // the later migrations rebuild its tables
	s.aergo("track", s.file)
	s.playApplication(func(s site, person string, known ...string) {
		s.must(os.Remove(link))
		s.must(os.Symlink(s.file, link))
		python(manage, "migrate")
		python(manage, "shell", "-c", fmt.Sprintf(djangoAdmin, person+" "+strings.Join(known, " ")))
	})
}

// giteaConfig keeps Gitea on the loopback interface, and switches off what would contact another machine.
const giteaConfig = `[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = %d
OFFLINE_MODE = true
DISABLE_SSH = true
[database]
DB_TYPE = sqlite3
PATH = %s
[security]
INSTALL_LOCK = true
[cron.update_checker]
ENABLED = false
[mirror]
ENABLED = false
[actions]
ENABLED = false
[indexer]
ISSUE_INDEXER_TYPE = db
`

// gitea returns a command of Gitea. Gitea must not run as root, so root hands the files to the user nobody.
func (s site) gitea(home string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "gitea", append([]string{"--work-path", home, "--config", filepath.Join(home, "app.ini")}, args...)...)
	cmd.Dir, cmd.Env = home, []string{"HOME=" + home, "PATH=" + os.Getenv("PATH")}
	if os.Getuid() == 0 {
		s.output(exec.Command("chown", "-R", "65534:65534", home))
		for _, path := range []string{filepath.Dir(home), s.dir, s.file} {
			s.must(os.Chown(path, 65534, 65534))
		}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	return cmd
}

func TestApplicationsGitea(t *testing.T) {
	const password = "only-for-this-test"
	s, home := judged(t), t.TempDir()
	free, err := net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	s.must(free.Close())
	api := func(person, method, path, body, want string) {
		request, err := http.NewRequestWithContext(t.Context(), method, fmt.Sprintf("http://%s/api/v1/%s", free.Addr(), path), strings.NewReader(body))
		s.must(err)
		request.SetBasicAuth(person, password)
		request.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(request)
		s.must(err)
		defer response.Body.Close()
		if text, _ := io.ReadAll(response.Body); response.StatusCode >= 300 || !strings.Contains(string(text), want) {
			t.Fatalf("%s %s: %s %s", method, path, response.Status, text)
		}
	}
	s.must(os.WriteFile(s.file, nil, 0o600))
	s.playApplication(func(s site, person string, known ...string) {
		s.must(os.WriteFile(filepath.Join(home, "app.ini"), fmt.Appendf(nil, giteaConfig, free.Addr().(*net.TCPAddr).Port, s.file), 0o600))
		if known == nil {
			s.output(s.gitea(home, "migrate"))
		}
		s.output(s.gitea(home, "admin", "user", "create", "--username", person, "--password", password, "--email", person+"@example.invalid", "--must-change-password=false"))
		defer s.start(s.gitea(home, "web"))()
		for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
			if conn, err := net.Dial("tcp", free.Addr().String()); err == nil {
				s.must(conn.Close())
				break
			}
		}
		api(person, "POST", "user/repos", `{"name": "notes"}`, person+"/notes")
		api(person, "POST", "repos/"+person+"/notes/issues", `{"title": "first"}`, "first")
		if person == "dan" {
			s.aergo("commit") // while Gitea runs
		}
		api(person, "POST", "repos/"+person+"/notes/issues/1/comments", `{"body": "by `+person+`"}`, person)
		for _, other := range known {
			api(other, "GET", "repos/"+other+"/notes/issues/1/comments", "", "by "+other)
		}
	})
}
