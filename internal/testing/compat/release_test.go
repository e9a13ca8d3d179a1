package compat_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
)

// A folder in testdata/releases has the file folders.zip, with the folders that one release has left behind. So the tests need no
// Git history.

// releases returns the folders of all recorded releases.
func releases(t *testing.T) []string {
	all := must(filepath.Glob(stored("releases/*")))
	if !slices.Contains(all, stored("releases/1.0")) {
		t.Fatal("testdata/releases/1.0 is missing, so its folders cannot be opened")
	}
	return all
}

// linesOf returns the lines of a file without empty lines and comments. There must be some.
func linesOf(file string) (lines []string) {
	for line := range strings.Lines(string(must(os.ReadFile(file)))) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		panic(file + " is empty")
	}
	return lines
}

// built returns the folder in an environment variable that a target of the Makefile sets. It has the source of a commit, and
// its program in bin/aergo.
func built(t *testing.T, variable, target string) (source, program string) {
	source = os.Getenv(variable)
	if source == "" {
		t.Skip("only for make " + target)
	}
	return source, filepath.Join(source, "bin", "aergo")
}

// TestRecordRelease records the folders of a new release, and pins them. It never replaces a record.
func TestRecordRelease(t *testing.T) {
	_, program := built(t, "AERGO_FREEZE", "freeze")
	name := os.Getenv("AERGO_RELEASE")
	dir, sums := "testdata/releases/"+name, must(os.ReadFile(stored("SHA256SUMS")))
	if name == "" || strings.ContainsAny(name, `/\ `) || bytes.Contains(sums, []byte("  "+dir+"/")) {
		t.Fatalf("release %q cannot be recorded: a release needs a new name, and what is released does not change", name)
	}

	s := newShell(t).with(program)
	s.play("story.txt", "folders.txt")
	s.pushToHost()
	folders := s.pack(keptFolders...)

	check(os.Mkdir(filepath.Join(root, dir), 0o755))
	check(os.WriteFile(filepath.Join(root, dir, "folders.zip"), folders, 0o644))
	sums = fmt.Appendf(sums, "%x  %s/folders.zip\n", sha256.Sum256(folders), dir)
	check(os.WriteFile(stored("SHA256SUMS"), sums, 0o644))
}

// pushToHost leaves the ledger shop in the folder ledgers of a host.
func (s shell) pushToHost() {
	check(os.MkdirAll(s.path("ledgers/.aergo"), 0o700))
	s.write("ledgers/.aergo/config.toml", fmt.Appendf(nil, "[accounts]\nacme = %q\n", keys.Account(owner)))
	host := s.daemon("serve --root ledgers")
	defer host.stop()
	s.ok("-C shop push " + host.url + "/acme/shop")
}

// pack returns an archive of some files and folders of the shell.
func (s shell) pack(names ...string) []byte {
	files := map[string][]byte{}
	check(fs.WalkDir(os.DirFS(s.dir), ".", func(name string, d fs.DirEntry, err error) error {
		// The files remotes and place have paths of the machine.
		if top, _, _ := strings.Cut(name, "/"); err == nil && d.Type().IsRegular() && slices.Contains(names, top) && d.Name() != "remotes" && d.Name() != "place" {
			files[name] = s.read(name)
		}
		return err
	}))
	return zipped(files)
}

// makePrivate restores what an archive does not keep: that only their owner can read keys.
func (s shell) makePrivate() {
	check(filepath.WalkDir(s.dir, func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			err = os.Chmod(name, 0o600)
		}
		return err
	}))
}

func zipped(files map[string][]byte) []byte {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		must(must(z.Create(name)).Write(files[name]))
	}
	check(z.Close())
	return archive.Bytes()
}

// The first lines of testdata/SHA256SUMS are those of release 1.0. Later lines are only added.
const (
	firstReleaseLines = 21
	firstReleaseSum   = "cf3f8409c5be1656cfbe729fb317e93672186c420b1f50dc0e049952da9291eb"
)

// TestFrozenFilesAreUnchanged holds the golden vectors, and the folders and ledgers of the releases. The tests that read vectors
// can write them anew; nothing here does, whatever UPDATE says.
func TestFrozenFilesAreUnchanged(t *testing.T) {
	t.Parallel()
	sums := linesOf(stored("SHA256SUMS"))
	if sum := sha256.Sum256([]byte(strings.Join(sums[:min(len(sums), firstReleaseLines)], "\n") + "\n")); fmt.Sprintf("%x", sum) != firstReleaseSum {
		t.Errorf("the first %d lines of testdata/SHA256SUMS are released, and have changed", firstReleaseLines)
	}
	inside := map[string][]string{} // the files below internal by their last name, because packages may move
	check(fs.WalkDir(os.DirFS(root), "internal", func(name string, d fs.DirEntry, err error) error {
		inside[path.Base(name)] = append(inside[path.Base(name)], name)
		return err
	}))
	pinned := map[string]bool{}
	for _, line := range sums {
		want, name, _ := strings.Cut(line, "  ")
		pinned[name] = true
		places := []string{name}
		if strings.HasPrefix(name, "internal/") {
			places = inside[path.Base(name)]
		}
		if !slices.ContainsFunc(places, func(place string) bool {
			data, err := os.ReadFile(filepath.Join(root, place))
			return err == nil && fmt.Sprintf("%x", sha256.Sum256(data)) == want
		}) {
			t.Errorf("%s is frozen, and is gone or has changed. Restore it, and give the change a new number: docs/formats/later.md", name)
		}
	}
	for _, pattern := range []string{"testdata/vectors/*", "testdata/releases/*/*", "testdata/*.zip"} {
		for _, name := range must(fs.Glob(os.DirFS(root), pattern)) {
			if !pinned[name] {
				t.Errorf("%s has no line in testdata/SHA256SUMS", name)
			}
		}
	}
}

// keptFolders are the folders of the story that a release stores.
var keptFolders = []string{"shop", "club", "mine", "copy", "mill", "ledgers"}

// TestFoldersOfEveryRelease opens the folders that each release left after the story, with their caches, tokens, hooks, bans and links.
func TestFoldersOfEveryRelease(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, release := range releases(t) {
		s := unzip(t, filepath.Join(release, "folders.zip"))
		s.makePrivate()
		s.ok("-C shop query SELECT~sku,price~FROM~shop.item~ORDER~BY~sku --format csv", "mint,310\ntea,475\n")
		for _, dir := range []string{"shop", "copy", "mill", "ledgers/acme/shop"} {
			s.ok("-C " + dir + " verify --full")
		}
		s.ok("-C mine verify --full --accept-missing-files") // this private ledger has never fetched the files of its origin
		s.ok("-C club verify")
		s.ok("-C shop cat /paper.txt", "We pay 100.\n")
		s.ok("-C shop token list", "robot")
		s.ok("-C shop link list", "mill")
		s.ok("-C mill on list", "mailer")
		s.ok("-C mill ban --json", string(keys.Account(ledgertest.Key("ben"))))
		s.ok("-C mill request --json", "grant")
	}
}
