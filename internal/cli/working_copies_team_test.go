//go:build unix

package cli

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// An office is a clone of a host with a Django site and a GeoPackage. Each office has its own copy of the site's code.
type office struct {
	workplace
	t    *testing.T
	name string
	code string
}

func (o office) run(program string, args ...string) string {
	o.t.Helper()
	cmd := exec.CommandContext(o.t.Context(), program, args...)
	cmd.Dir, cmd.Env = o.folder, append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		o.t.Fatalf("%s: %.300s: %v\n%s", o.name, cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (o office) manage(args ...string) string {
	o.t.Helper()
	return o.run("/usr/bin/python3", append([]string{filepath.Join(o.code, "manage.py")}, args...)...)
}

func (o office) appendTo(path, text string) {
	o.t.Helper()
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		o.t.Fatal(err)
	}
	if _, err := file.WriteString(text); err != nil {
		o.t.Fatal(err)
	}
	if err := file.Close(); err != nil {
		o.t.Fatal(err)
	}
}

func (o office) expect(what, got, want string) {
	o.t.Helper()
	if got != want {
		o.t.Fatalf("%s in the office of %s:\n got %s\nwant %s", what, o.name, got, want)
	}
}

// The database of the site is in the current folder.
const siteSettings = `
INSTALLED_APPS.append("notes")
DATABASES["default"]["NAME"] = "site.db"
`

const noteModel = `
class Note(models.Model):
    author = models.ForeignKey("auth.User", models.CASCADE)
    text = models.TextField()
`

// writeNote lets a new person log in to the admin site, add a group there, and write a note.
const writeNote = `
from django.contrib.auth.models import User
from django.test import Client
from notes.models import Note
name = %q
person, browser = User.objects.create_superuser(name), Client(HTTP_HOST="localhost")
browser.force_login(person)
assert browser.post("/admin/auth/group/add/", {"name": name, "permissions": [1, 2]}).status_code == 302
Note.objects.create(author=person, text=name)
`

// readNotes checks that each note has its author, its author's group and the defaults of the migrations, and prints the notes.
const readNotes = `
from notes.models import Note
for note in Note.objects.order_by("text"):
    group = note.author.logentry_set.get().get_edited_object()
    assert note.author.username == group.name == note.text and group.permissions.count() == 2
    assert (note.stars, note.language) == (3, "en")
    print(note.text)
`

// createSite writes the code of the site, and its database.
func (o office) createSite() {
	o.run("/usr/bin/python3", "-m", "django", "startproject", "web", o.code)
	app := filepath.Join(o.code, "notes")
	o.run("mkdir", app)
	o.run("/usr/bin/python3", "-m", "django", "startapp", "notes", app)
	o.appendTo(filepath.Join(o.code, "web", "settings.py"), siteSettings)
	o.migrate(noteModel)
}

// migrate adds lines to the model. Django rebuilds the table for a field that is NOT NULL.
func (o office) migrate(lines string) {
	o.appendTo(filepath.Join(o.code, "notes", "models.py"), lines)
	o.manage("makemigrations", "--no-input")
	o.manage("migrate")
}

func (o office) takeCodeOf(other office) { o.run("cp", "-R", other.code+"/.", o.code) }

// A tree is a point of the map.
type tree struct {
	name string
	x, y int
}

func (o office) plant(t tree) {
	source := filepath.Join(o.t.TempDir(), "tree.geojson")
	o.appendTo(source, fmt.Sprintf(`{"type": "Feature", "properties": {"name": %q}, "geometry": {"type": "Point", "coordinates": [%d, %d]}}`, t.name, t.x, t.y))
	o.run("ogr2ogr", "-f", "GPKG", "-append", "-nln", "trees", "map.gpkg", source)
}

// treesWithin returns the sorted names of the trees that a search of the spatial index finds in a box.
func (o office) treesWithin(minX, minY, maxX, maxY int) string {
	box := strings.Fields(fmt.Sprint(minX, minY, maxX, maxY))
	csv := o.run("ogr2ogr", slices.Concat([]string{"-f", "CSV", "/vsistdout/", "map.gpkg", "trees", "-spat"}, box)...)
	names := strings.Fields(csv)[1:]
	slices.Sort(names)
	return strings.Join(names, "\n")
}

func (o office) checkHas(trees []tree) {
	var names []string
	for _, t := range trees {
		names = append(names, t.name)
		o.expect("the trees near "+t.name, o.treesWithin(t.x-1, t.y-1, t.x+1, t.y+1), t.name)
	}
	slices.Sort(names)
	all := strings.Join(names, "\n")
	o.expect("the trees", o.treesWithin(-90, -90, 90, 90), all)
	o.expect("the notes", o.manage("shell", "-c", readNotes), all)
	o.manage("migrate", "--check")

	summary := "SELECT rtreecheck('rtree_trees_geom'), feature_count, min_x, max_x FROM gpkg_ogr_contents JOIN gpkg_contents USING (table_name)"
	o.expect("the summary of the map", o.run("sqlite3", "map.gpkg", summary), fmt.Sprintf("ok|%d|-50.0|50.0", len(trees)))
	for _, file := range []string{"site.db", "map.gpkg"} {
		o.expect(file, o.run("sqlite3", file, "PRAGMA integrity_check; PRAGMA foreign_key_check"), "ok")
	}
	o.expect("the clean files", fmt.Sprint(strings.Count(o.aergo(o.t, "status"), "nothing to commit")), "2")
	o.aergo(o.t, "verify", "--full")
}

// TestApplicationsInATeam lets two offices work for five rounds with only commit, pull and push. In two rounds the host is down while they
// commit. The owner migrates the site once with the host and once without, while the member adds rows with the old code.
func TestApplicationsInATeam(t *testing.T) {
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: this needs Django and GDAL; make applications runs it")
	}
	d := newDeployment(t, t.TempDir(), []string{"writer"})
	defer d.stop()
	d.publish(t)
	host, err := url.Parse(d.source)
	if err != nil {
		t.Fatal(err)
	}

	var trees []tree
	work := func(o office, round, side int) {
		added := tree{fmt.Sprint(o.name, round), side * round * 10, round}
		trees = append(trees, added)
		o.manage("shell", "-c", fmt.Sprintf(writeNote, added.name))
		o.aergo(t, "commit")
		o.plant(added)
		o.aergo(t, "commit")
	}

	owner := office{d.owner, t, "owner", t.TempDir()}
	owner.createSite()
	owner.plant(tree{name: "first"})
	trees = append(trees, tree{name: "first"})
	owner.manage("shell", "-c", fmt.Sprintf(writeNote, "first"))
	d.inviteMember(t)
	for name, file := range map[string]string{"site": "site.db", "map": "map.gpkg"} {
		owner.aergo(t, "track", filepath.Join(owner.folder, file))
		owner.aergo(t, "grant", "editor", "--contract", name, "--to", "member")
	}

	d.cloneForMember(t)
	member := office{d.user, t, "member", t.TempDir()}
	member.takeCodeOf(owner)
	member.aergo(t, "checkout", "site", filepath.Join(member.folder, "site.db"))
	member.aergo(t, "checkout", "map", filepath.Join(member.folder, "map.gpkg"))

	migrations := map[int]string{3: "    stars = models.IntegerField(default=3)\n", 4: "    language = models.TextField(default='en')\n"}
	for round := 1; round <= 5; round++ {
		isOffline := round%2 == 0
		if isOffline {
			d.stop()
		}
		if field := migrations[round]; field != "" {
			owner.migrate(field)
			owner.aergo(t, "commit")
		}
		work(owner, round, 1)
		work(member, round, -1)
		if isOffline {
			d.serve(t, d.person("host"), "--root", "ledgers", "--listen", host.Host)
		}

		order := []office{owner, member}
		if round == 2 {
			slices.Reverse(order)
		}
		for _, o := range order {
			o.aergo(t, "pull")
			o.aergo(t, "push")
		}
		order[0].aergo(t, "pull")
		member.takeCodeOf(owner)
	}

	owner.checkHas(trees)
	member.checkHas(trees)
}
