package cli

import (
	"bytes"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// Each marker is the value in one kind of place. The hyphen keeps it from occurring in an id by chance.
const (
	publicMarker  = "public-marker"
	draftMarker   = "draft-marker"
	scratchMarker = "scratch-marker"
	refusedMarker = "refused-marker"
	waitingMarker = "waiting-marker" // in Dan's clone, which he never pushes
	hiddenMarker  = "hidden-marker"
	keyMarker     = "PRIVATE KEY"
	tokenMarker   = gitPassword
)

// TestNothingPrivateLeaves plants a marker in each private place, runs random commands with default flags, and searches all that has left.
func TestNothingPrivateLeaves(t *testing.T) {
	tier.Needs(t, "git")
	t.Parallel()
	w := newPrivateWorld(t)
	random := rand.New(rand.NewPCG(seed.New(t), 0))

	w.play(random)
	w.hideSalary()
	w.play(random)
	w.ben.stop(os.Interrupt)
	w.ann.stop(os.Interrupt)
	w.host.stop(os.Interrupt)

	secrets := []string{keyMarker, tokenMarker, refusedMarker, waitingMarker}
	unshared := append([]string{draftMarker, scratchMarker}, secrets...)
	private := append([]string{hiddenMarker}, unshared...)
	w.search("the Git remote", w.gitObjects(w.remote.dir), private)
	w.search("the Git mirror", w.gitObjects(w.mirror.dir), private)
	w.search("the index of Ann's work tree", w.staged(), private)
	w.search("the host", w.ledgerIn(w.host.path("ledgers", "ann", "shop")), unshared) // it enforces the read rules
	w.search("the replica that Ben serves", w.ledgerIn(w.ben.path("shop")), private)
	w.search("Cem's clone of the folder", w.ledgerIn(w.cem.path("shop")), private)
	w.search("what a reader sees", w.seen.Bytes(), private)
	w.search("the backup", w.restoredBackup(), append([]string{scratchMarker}, secrets...))
	w.search("Ann's own ledger", w.ledgerIn(w.ann.path("shop")), secrets)

	w.lacks("the output of the commands", w.output.Bytes(), keyMarker, tokenMarker)
	w.lacks("the files in Ann's .aergo", w.filesIn(w.ann.path("shop", ".aergo")), tokenMarker)
	for _, p := range []*networkPeer{w.ann, w.ben, w.host} {
		w.lacks("the log of "+p.name, must(os.ReadFile(p.path("server.log"))), private...)
	}
}

// A privateWorld has Ann's ledger in a Git work tree, and the places to which it can go.
type privateWorld struct {
	*peerNetwork
	ann, ben, cem, dan, host *networkPeer
	remote, mirror           gitHost

	rows   int
	output bytes.Buffer // of Ann's commands
	seen   bytes.Buffer // the results of Ben's queries at Ann's server
}

func newPrivateWorld(t *testing.T) *privateWorld {
	w := &privateWorld{peerNetwork: newPeerNetwork(t), remote: newGitHost(t), mirror: newGitHost(t)}
	w.ann, w.ben, w.cem, w.dan, w.host = w.add(), w.add(), w.add(), w.add(), w.add()
	ann := w.ann

	w.git("-C", ann.path(), "init", "--quiet") // the key folder is in the work tree too
	ann.must("init", "shop")
	w.write(ann.path("shop", "city.csv"), "name\n"+publicMarker+"\n")
	ann.must("track", "city.csv")
	ann.must("sql", "ALTER TABLE city ADD CONSTRAINT allowed CHECK (name NOT LIKE 'refused%')")
	ann.must("sql", "--yes", "CREATE TABLE shop.item (name TEXT PRIMARY KEY, stock INTEGER CHECK (stock >= 0))")
	ann.must("sql", w.insert(publicMarker, 1))
	for _, p := range []*networkPeer{w.ben, w.cem, w.dan} {
		p.must("key", "new", "default")
		ann.must("identity", "add", p.name, strings.TrimSpace(p.must("key", "show", "default", "--public")))
		ann.must("grant", "editor", "--to", p.name)
	}

	address, _ := w.remote.serveHTTP()
	w.do("remote", "add", "code", strings.Replace(address, "://", "://team:"+tokenMarker+"@", 1))
	ann.must("branch", "draft")
	ann.must("branch", "trial", "--scratch")
	ann.must("sql", "--branch", "draft", w.insert(draftMarker, 1))
	ann.must("sql", "--branch", "trial", w.insert(scratchMarker, 1))

	ann.start()
	w.ben.must("clone", ann.Clone, "shop")
	w.cem.must("clone", ann.path("shop"), "shop")
	w.dan.must("clone", ann.Clone, "shop")
	w.dan.must("sql", w.insert(waitingMarker, 1))
	w.ben.start()
	ann.must("remote", "add", "ben", w.ben.Clone)

	w.mkdir(w.host.path("shop")) // where its server starts
	w.host.start("--root", w.host.path("ledgers"))
	ann.must("join", w.host.Admin, "--name", "ann")
	hostAddress, _, _ := strings.Cut(w.host.Admin, "/-/join/")
	ann.must("remote", "add", "host", hostAddress+"/ann/shop")
	return w
}

// play runs each step twice, in a random order. Many are refused, which is one way to leak nothing.
func (w *privateWorld) play(random *rand.Rand) {
	steps := []func(){
		func() { w.do("sql", w.insert(publicMarker, 1)) },
		func() { w.do("sql", "--branch", "draft", w.insert(draftMarker, 1)) },
		func() { w.do("sql", "--branch", "trial", w.insert(scratchMarker, 1)) },
		func() { w.mustBeRefused("sql", w.insert(refusedMarker, -1)) },
		w.commitRefusedLine,
		w.importRefusedLine,
		func() { w.do("push", "code") },
		func() { w.do("push", "code", "trial") },
		func() { w.do("git", "push", w.mirror.dir) },
		func() { w.do("push", "ben") },
		func() { w.do("push", "host") },
		func() { w.do("peers", "add", "ben", w.ben.name) },
		func() { w.do("remote") },
		func() { w.do("status", "--json") },
		func() { w.do("bundle", "create", fmt.Sprint(w.next(), ".bundle"), "--no-local") },
		func() { w.ben.run("fetch") },
		func() { w.dan.run("tag", fmt.Sprint("v", w.next())) },
		func() { w.cem.run("fetch") },
		func() { w.dan.run("pull") },
		func() { w.do("clone", w.ann.Clone, filepath.Join(w.dir, fmt.Sprint("laptop", w.next()))) },
		w.readAsBen,
	}
	steps = slices.Repeat(steps, 2)
	random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		step()
	}
}

// hideSalary deploys the first read rule, and stores a cell that it hides.
func (w *privateWorld) hideSalary() {
	w.ann.must("peers", "remove", "ben") // he became one while there was nothing to hide
	w.write(w.ann.path("hr.sql"), "DIALECT 2;\nCREATE TABLE pay (name TEXT PRIMARY KEY, salary TEXT);\nREAD RULE ON pay (name) FOR PUBLIC;\n")
	w.ann.must("deploy", w.ann.path("hr.sql"), "--yes")
	w.ann.must("sql", "INSERT INTO pay VALUES ('Ann', '"+hiddenMarker+"')")
}

func (w *privateWorld) commitRefusedLine() {
	file := w.ann.path("shop", "city.csv")
	before := string(must(os.ReadFile(file)))
	w.write(file, before+refusedMarker+"\n")
	w.mustBeRefused("commit", "-m", "Oops")
	w.write(file, before)
}

func (w *privateWorld) importRefusedLine() {
	file := filepath.Join(w.dir, "item.csv")
	w.write(file, "name,stock\n"+refusedMarker+",-1\n")
	w.mustBeRefused("import", file, "--as", "shop", "--table", "item", "--yes")
}

func (w *privateWorld) readAsBen() {
	for _, table := range []string{"item", "pay"} {
		w.seen.WriteString(w.ben.ask("query", "--server", w.ann.Clone, "--format", "csv", "SELECT * FROM "+table).stdout)
	}
}

func (w *privateWorld) next() int {
	w.rows++
	return w.rows
}

func (w *privateWorld) insert(marker string, stock int) string {
	return fmt.Sprintf("INSERT INTO item VALUES ('%s %d', %d)", marker, w.next(), stock)
}

// do runs a command of Ann, and keeps its output.
func (w *privateWorld) do(args ...string) commandResult {
	r := w.ann.run(args...)
	w.output.WriteString(r.stdout + r.stderr)
	return r
}

func (w *privateWorld) mustBeRefused(args ...string) {
	if r := w.do(args...); !strings.Contains(r.stdout+r.stderr, "CHECK") || r.status == 0 {
		w.t.Fatalf("no CHECK has refused aergo %s:\n%s%s", strings.Join(args, " "), r.stdout, r.stderr)
	}
}

func (w *privateWorld) write(path, text string) {
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

func (w *privateWorld) mkdir(path string) {
	if err := os.Mkdir(path, 0o700); err != nil {
		w.t.Fatal(err)
	}
}

func (w *privateWorld) git(args ...string) []byte {
	output, err := exec.Command("git", args...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, output)
	}
	return output
}

// search fails if a place has one of some markers. It must find the public one, or else it could not have found the others.
func (w *privateWorld) search(place string, content []byte, markers []string) {
	if !bytes.Contains(content, []byte(publicMarker)) {
		w.t.Errorf("the search finds no public value in %s", place)
	}
	w.lacks(place, content, markers...)
}

func (w *privateWorld) lacks(place string, content []byte, markers ...string) {
	for _, marker := range markers {
		if bytes.Contains(content, []byte(marker)) {
			w.t.Errorf("%q is in %s", marker, place)
		}
	}
}

// gitObjects returns all objects of a Git repository without their compression, also the unreachable ones.
func (w *privateWorld) gitObjects(dir string) []byte {
	return w.git("--git-dir="+dir, "cat-file", "--batch-all-objects", "--batch")
}

// staged returns the objects that git add -A makes. A database or a bundle could hide a marker by compression, so their names count too.
func (w *privateWorld) staged() []byte {
	w.git("-C", w.ann.path(), "add", "-A")
	w.lacks("the names of the staged files", w.git("-C", w.ann.path(), "ls-files"), ".aergo/", ".bundle", "keys/")
	return w.gitObjects(w.ann.path(".git"))
}

func (w *privateWorld) filesIn(dir string) (content []byte) {
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		data, err := os.ReadFile(path)
		content = append(content, data...)
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return content
}

func (w *privateWorld) restoredBackup() []byte {
	w.ann.must("bundle", "create", "last.bundle", "--no-local")
	restored := filepath.Join(w.dir, "restored")
	w.ann.must("clone", "last.bundle", restored)
	return w.ledgerIn(restored)
}

// ledgerIn returns all objects and refs of a repository, whether a branch reaches them or not.
func (w *privateWorld) ledgerIn(dir string) (content []byte) {
	r := must(repo.Open(dir, repo.Options{ReadOnly: true}))
	defer r.Close()
	store := r.Ledger().Store()

	for _, id := range must(store.Prefix("", 1<<20)) {
		_, data, err := store.Get(id)
		if err != nil {
			w.t.Fatal(err)
		}
		content = append(content, data...)
	}
	err := store.Refs("", func(_ string, value []byte) error {
		content = append(content, value...)
		return nil
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return content
}
