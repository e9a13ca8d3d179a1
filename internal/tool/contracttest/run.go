package contracttest

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Suffix is the end of every test file's name: shop_test.sql tests shop.sql.
const Suffix = "_test.sql"

// start is the time at which every test begins.
var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

// Run runs a test file of a folder. Errors in the file or a contract are in the report, and so is
// the error if ctx ends the run early.
func Run(ctx context.Context, dir fs.FS, name string, o Options) File {
	f := File{Name: name, Contract: strings.TrimSuffix(name, Suffix)}
	f.Err = f.run(ctx, dir, o)
	return f
}

func (f *File) run(ctx context.Context, dir fs.FS, o Options) (err error) {
	text, err := read(dir, f.Name, maxFile)
	if err != nil {
		return err
	}
	s, err := parse(f.Name, f.Contract, text)
	if err != nil {
		return err
	}
	chosen := make([]int, 0, len(s.tests))
	for i, t := range s.tests {
		if o.Match == nil || o.Match.MatchString(t.name) {
			chosen = append(chosen, i)
		}
	}
	f.Skipped = len(s.tests) - len(chosen)
	f.Tests = make([]Test, len(chosen))
	var next atomic.Int64 // index in chosen of the next test to run
	var all group
	for range workers(len(chosen)) {
		all.Go(func() error {
			w, err := newWorld(ctx, dir, s)
			if err != nil {
				return err
			}
			defer w.repo.Close()
			for i := next.Add(1) - 1; i < int64(len(chosen)) && ctx.Err() == nil; i = next.Add(1) - 1 {
				f.Tests[i] = w.test(chosen[i])
			}
			all.mu.Lock()
			defer all.mu.Unlock()
			f.add(w.cover)
			return ctx.Err()
		})
	}
	if err := all.Wait(); err != nil {
		f.Tests = nil
		return err
	}
	return nil
}

// workers is how many ledgers share the tests of a file. Creating another ledger takes as long as a
// few tests.
func workers(tests int) int { return max(1, min(runtime.GOMAXPROCS(0), tests/testsPerWorker)) }

// group runs functions concurrently and keeps the first error or panic.
type group struct {
	wait  sync.WaitGroup
	mu    sync.Mutex // guards err and bug, and the data that the functions share
	err   error
	panic any
}

func (g *group) Go(fn func() error) {
	g.wait.Go(func() {
		defer func() {
			if p := recover(); p != nil {
				g.mu.Lock()
				defer g.mu.Unlock()
				g.panic = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
		}()
		if err := fn(); err != nil {
			g.mu.Lock()
			defer g.mu.Unlock()
			if g.err == nil {
				g.err = err
			}
		}
	})
}

// Wait waits for all functions. It repeats a panic in the caller, which may recover it.
func (g *group) Wait() error {
	g.wait.Wait()
	if g.panic != nil {
		panic(g.panic)
	}
	return g.err
}

// read reads a text file of the folder.
func read(dir fs.FS, name string, limit int64) (string, error) {
	file, err := dir.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fault.New(fault.FileAccess, "Put the test beside its contract: shop_test.sql beside shop.sql.", "there is no file %s", name)
	}
	if err != nil {
		return "", fault.New(fault.FileAccess, "", "%s cannot be read: %w", name, err)
	}
	defer func() { _ = file.Close() }() // read-only
	b, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return "", fault.New(fault.FileAccess, "", "%s cannot be read: %w", name, err)
	}
	if int64(len(b)) > limit {
		return "", fault.New(fault.FileTooLarge, "", "%s has more than %d bytes", name, limit)
	}
	return string(b), nil
}

// world is the ledger of one file, with the state of the running test.
type world struct {
	ctx    context.Context
	dir    fs.FS
	script *script
	repo   *repo.Repository
	owner  crypto.Signer

	random *rand.ChaCha8
	now    time.Time

	prefix string   // prefix of the test's branch names in the ledger
	branch string   // current branch, by its name in the test
	last   *receipt // of the last successful CALL
	why    string   // why the last CALL was refused, or ""
	step   step     // running statement

	cover *cover // nil until the contract is deployed
}

// receipt is the result of the last successful call.
type receipt struct {
	name   string
	events []sqlcontract.Event
}

// newWorld creates a ledger, deploys the contract and makes the personas writers.
func newWorld(ctx context.Context, dir fs.FS, s *script) (*world, error) {
	w := &world{ctx: ctx, dir: dir, script: s, owner: keyOf(owner), now: start, branch: "main"}
	w.seed("")
	var err error
	w.repo, err = repo.InMemory(w.owner, repo.Options{
		Now:    func() time.Time { return w.now },
		Random: readerFunc(func(p []byte) (int, error) { return w.random.Read(p) }),
		Sealer: w.owner,
	})
	if err != nil {
		return nil, err
	}
	w.repo.Observe(w.observe)
	if err := w.begin(); err != nil {
		_ = w.repo.Close() // return the first error, not this one
		return nil, err
	}
	c, _, err := w.repo.Ledger().Contract("main", s.contract)
	if err != nil {
		return nil, errors.Join(err, w.repo.Close())
	}
	w.cover = newCover(c)
	return w, nil
}

// observe is called for each statement of a contract.
func (w *world) observe(s sqlcontract.Step) {
	if s.Code != "" && w.why == "" {
		w.why = s.Refusal().String()
	}
	if w.cover != nil && s.Statement != nil && s.Contract != nil && s.Contract.Name == w.script.contract {
		w.cover.see(s)
	}
}

// begin creates the state in which every test begins.
func (w *world) begin() error {
	for _, p := range w.script.personas {
		if err := w.repo.Change(w.ctx, w.owner, dd.Grant{Role: dd.Writer, Pattern: "*", Account: accountOf(p)}); err != nil {
			return err
		}
	}
	// Deploy the contracts that the tested one calls before it, and its callers after it.
	uses, err := w.uses()
	if err != nil {
		return err
	}
	others := func(before bool) error {
		for _, d := range w.script.deploys {
			if slices.Contains(uses, d.do.(deploy).name) != before {
				continue
			}
			w.step = d
			if err := d.do.run(w); err != nil {
				return err
			}
		}
		return nil
	}
	if err := others(true); err != nil {
		return err
	}
	if err := w.deploy(w.script.contract); err != nil {
		return err
	}
	if err := others(false); err != nil {
		return err
	}
	return w.exemptPersonas()
}

// exemptPersonas frees the personas from the read rules of the ledger's main, which would let them call no action on the branches
// of the tests. queryAs applies the rules instead.
func (w *world) exemptPersonas() error {
	if ruled, err := w.repo.Ledger().HasReadRules(); !ruled {
		return err
	}
	for _, p := range w.script.personas {
		if err := w.repo.Change(w.ctx, w.owner, dd.Grant{Role: dd.Producer, Pattern: "main", Account: accountOf(p)}); err != nil {
			return err
		}
	}
	return nil
}

// uses lists the contracts that the tested one calls.
func (w *world) uses() (names []string, err error) {
	source, err := read(w.dir, w.script.contract+".sql", maxContract)
	if err != nil {
		return nil, err
	}
	c, err := sqlcontract.Compile(w.script.contract, source)
	if err != nil {
		return nil, err
	}
	for _, u := range c.Uses {
		names = append(names, u.Contract)
	}
	return names, nil
}

// readerFunc implements io.Reader with a function.
type readerFunc func(p []byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// seed resets the random source of a test. Salts, blinds and branch ids depend only on the test's name.
func (w *world) seed(name string) {
	w.random = rand.NewChaCha8(sha256.Sum256([]byte("aergo test " + name)))
}

// keyOf gives the key of a persona. It is not secret: it derives from the persona's name.
func keyOf(persona string) crypto.Signer {
	seed := sha256.Sum256([]byte("aergo test persona " + persona))
	return ed25519.NewKeyFromSeed(seed[:])
}

func accountOf(persona string) objectstore.Account { return keys.Account(keyOf(persona)) }

// names replaces accounts in a message by their names in the file: @bob.
func (s *script) names() *strings.Replacer {
	var pairs []string
	for _, p := range append([]string{owner}, s.personas...) {
		account := string(accountOf(p))
		pairs = append(pairs, "'"+account+"'", "@"+p, account, "@"+p)
	}
	return strings.NewReplacer(pairs...)
}

// test runs one test and gives its result.
func (w *world) test(i int) Test {
	t := w.script.tests[i]
	began := time.Now()
	err := w.play(i, t)
	if f := fault.Of(err); f != nil {
		f.What = w.script.names().Replace(f.What)
	}
	return Test{Name: t.name, Line: t.line, Err: err, Took: time.Since(began)}
}

// play runs one test on its own branches.
func (w *world) play(i int, t test) error {
	w.seed(t.name)
	w.now, w.prefix, w.branch, w.last = start, fmt.Sprintf("t%d-", i+1), "main", nil
	if _, err := w.repo.CreateBranch(w.real("main"), "main", w.owner, false); err != nil {
		return err
	}
	for _, s := range t.steps {
		w.step = s
		if err := s.do.run(w); err != nil {
			return err
		}
	}
	return nil
}

// real gives the name in the ledger of a test's branch.
func (w *world) real(name string) string { return w.prefix + name }

func (w *world) deploy(name string) error {
	source, err := read(w.dir, name+".sql", maxContract)
	if err != nil {
		return err
	}
	if _, err := sqlcontract.Check(name, source); err != nil {
		return err
	}
	source, modules, err := sqlcontract.PinModules(name, source, func(path string) ([]byte, error) {
		code, err := read(w.dir, path, sqlcontract.MaxModules)
		return []byte(code), err
	})
	if err != nil {
		return err
	}
	_, err = w.repo.Deploy(w.ctx, w.owner, w.real(w.branch), name, source, repo.DeployOptions{Modules: modules})
	return err
}

// failed gives the error of a failed expectation at off.
func (w *world) failed(off int, format string, args ...any) error {
	return w.script.failAt(off, fmt.Sprintf(format, args...), nil)
}

// atStatement adds the place of the running statement to an error.
func (w *world) atStatement(err error) error {
	if err == nil || w.ctx.Err() != nil {
		return err
	}
	what := err.Error()
	if f := fault.Of(err); f != nil && f.ID != "" {
		what = f.ID + " " + what
	}
	return w.script.failAt(w.step.off, what, err)
}
