package repo_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// onDisk names the files of the repository that hold a text.
func (s *story) onDisk(text string) (files []string) {
	s.Helper()
	s.reopen(func(dir string) {
		if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			data, err := os.ReadFile(path)
			if bytes.Contains(data, []byte(text)) {
				files = append(files, path)
			}
			return err
		}); err != nil {
			s.Fatal(err)
		}
	})
	return files
}

// eraseRow has the directory erase a row of people.person, even if a branch still has it, as a branch of another replica may.
func (s *story) eraseRow(id int64) change.Erasure {
	s.Helper()
	key, err := change.StateKey("people", "person", []any{id})
	if err != nil {
		s.Fatal(err)
	}
	e, err := change.EraseRow(s.Ledger(), dd.ReasonSecret, key)
	if err != nil {
		s.Fatal(err)
	}
	for _, c := range e.Changes {
		if err := s.Direct(s.key, c); err != nil {
			s.Fatal(err)
		}
	}
	return e
}

// The value of a row stays as long as the head of a branch has it, and so does all that a clone needs to have
// it. Then it goes everywhere: from lists, old states, working trees, and the files below them.
func TestErasedRowStaysUntilItChanges(t *testing.T) {
	tier.Slow(t)
	const secret = "Xaverl Ypsilon"
	s := begin(t, fixed(92))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": ""})
	s.call("", "people", "add", args{"id": int64(2), "name": secret, "note": "x"})
	s.branch("eu")
	if len(s.onDisk(secret)) == 0 {
		t.Fatal("no file has the name: the test says nothing")
	}
	plan := sure(change.EraseRow(s.Ledger(), dd.ReasonSecret, sure(change.StateKey("people", "person", []any{int64(2)}))))
	s.wants("AG0767", plan.Check(s.Ledger()))
	s.wants("AG0767", s.Change(ctx, s.key, plan.Changes[0]))
	e := s.eraseRow(2)
	if e.Values != 1 || e.Transactions != 1 {
		t.Errorf("%+v", e)
	}
	if is, err := s.Status(); err != nil || len(is.Erasing) != 1 || is.Erasing[0].Text() != "people.person 2" {
		t.Errorf("%v, %v", is.Erasing, err)
	}
	name := "SELECT name FROM people.person WHERE id = 2"
	for _, on := range []string{"main", "eu"} {
		if got := s.query(on, name); got != secret+"\n" {
			t.Errorf("%s: %q", on, got)
		}
		s.verify()
		if !s.stored(secret) {
			t.Errorf("before %s changes the row, it is gone", on)
		}
		s.call(on, "people", "rename", args{"id": int64(2), "name": "gone"})
	}
	if s.stored(secret) {
		t.Error("the store has the name")
	}
	if files := s.onDisk(secret); len(files) > 0 {
		t.Errorf("%v have the name", files)
	}
	if is, err := s.Status(); err != nil || len(is.Erasing) != 0 {
		t.Errorf("%v, %v", is.Erasing, err)
	}
	if report := s.verify(); report.Unexecuted != e.Unexecuted+2 { // the two later calls ran beside the row
		t.Errorf("%d blocks were not executed, the plan said %d", report.Unexecuted, e.Unexecuted)
	}
	if got := s.query("main~1", "SELECT name FROM people.person WHERE id = 1"); got != "Bob Builder\n" {
		t.Errorf("%q", got)
	}
}

// A revert lists the values that it expects and sets, and a merge by cell those that somebody chose: their
// arguments go with the values, and what they took back still counts.
func TestEraseRevertsAndChoices(t *testing.T) {
	const secret = "Xaverl Ypsilon"
	s := begin(t, fixed(93))
	s.deploy("", "people", people)
	s.call("", "people", "add", args{"id": int64(1), "name": "Bob Builder", "note": ""})
	named := s.call("", "people", "rename", args{"id": int64(1), "name": secret})
	if _, err := s.Revert(ctx, s.key, "main", repo.RevertOptions{}); err != nil {
		t.Fatal(err)
	}
	e, err := change.EraseTransaction(s.Ledger(), dd.ReasonMistake, named.Transaction)
	if err != nil || e.Transactions != 2 || e.Check(s.Ledger()) != nil {
		t.Fatalf("%+v, %v", e, err)
	}
	for _, c := range e.Changes {
		if err := s.Change(ctx, s.key, c); err != nil {
			t.Fatal(err)
		}
	}
	if s.stored(secret) {
		t.Error("the store has the name")
	}
	if report := s.verify(); report.Unexecuted != e.Unexecuted {
		t.Errorf("%d blocks were not executed, the plan said %d", report.Unexecuted, e.Unexecuted)
	}
}

// A copy takes the erasure with the directory. One that comes later lacks what is gone, and is whole; what else is
// missing makes it false. What a source has not deleted yet is deleted by who takes it.
func TestCopiesErase(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const secret, kept = "Xaverl Ypsilon", "Zenzi Quirin"
	s := begin(t, fixed(94))
	s.deploy("", "people", people)
	added := s.call("", "people", "add", args{"id": int64(2), "name": secret, "note": "x"})
	s.call("", "people", "add", args{"id": int64(3), "name": kept, "note": ""})
	s.call("", "people", "rename", args{"id": int64(2), "name": "gone"})
	from := s.asks(s.serve(), s.key)
	before, _ := s.clone(s.key, from, full)
	transactions := s.kept(added.Block.String())
	s.eraseRow(2)
	s.eraseRow(3) // stays: the head has it
	if _, err := before.Fetch(ctx, from, full); err != nil {
		t.Fatal(err)
	}
	after, did := s.clone(s.key, from, full)
	if did.Unexecuted == 0 {
		t.Errorf("%+v", did.Report)
	}
	transactions() // the source forgets that it has erased them
	late, _ := s.clone(s.key, s.asks(s.serve(), s.key), full)
	for name, c := range map[string]*story{"a copy from before": before, "a copy from after": after, "one from a lazy source": late} {
		if c.stored(secret) {
			t.Errorf("%s has the name", name)
		}
		if got := c.query("", "SELECT name FROM people.person ORDER BY id"); got != "gone\n"+kept+"\n" {
			t.Errorf("%s: %q", name, got)
		}
		c.verify()
	}

	// Nothing else may be missing.
	other := begin(t, fixed(95))
	other.deploy("", "people", people)
	bare := other.call("", "people", "add", args{"id": int64(2), "name": secret, "note": "x"})
	other.strip(bare.Block.String())
	if _, _, err := repo.Clone(ctx, t.TempDir(), other.Ledger().ID(), other.asks(other.serve(), other.key), full, other.o); err == nil || !strings.Contains(err.Error(), "did not erase") {
		t.Errorf("a copy that withholds arguments: %v", err)
	}
}

// strip takes the arguments of a block's transactions out of the store, though nothing erases them.
func (s *story) strip(rev string) {
	s.Helper()
	info, err := s.Ledger().Block(rev)
	if err != nil {
		s.Fatal(err)
	}
	b, err := s.Ledger().History().Read(info.ID)
	if err != nil {
		s.Fatal(err)
	}
	leaves, err := branch.ReadList(s.Ledger().Store(), objectstore.KindTransactionList, b.Transactions)
	if err != nil {
		s.Fatal(err)
	}
	for i, l := range leaves {
		if leaves[i], err = sqlcontract.Erase(objectstore.KindTransactionList, l, func(objectstore.Hash) bool { return true }); err != nil {
			s.Fatal(err)
		}
	}
	data, err := objectstore.EncodeList(leaves)
	if err != nil {
		s.Fatal(err)
	}
	batch := s.Ledger().Store().NewBatch()
	defer batch.Close()
	if _, err := batch.ReplaceBeside(objectstore.KindTransactionList, data); err != nil {
		s.Fatal(err)
	}
	if err := batch.Commit(); err != nil {
		s.Fatal(err)
	}
}

// A shallow copy has no list of the block that wrote the value, and gets none of the block that changes it. All the
// same the value goes, whatever the copy asks for after it was erased.
func TestShallowCopiesErase(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const secret = "Xaverl Ypsilon"
	s := steady(begin(t, fixed(97)))
	s.deploy("", "people", people)
	s.deploy("", "others", people)
	for i := range 300 {
		s.call("", "others", "add", args{"id": int64(i), "name": "somebody", "note": strings.Repeat("x", 50)})
	}
	s.call("", "people", "add", args{"id": int64(2), "name": secret, "note": "x"})
	from := liar{from: s.Node(s.key), key: publicOf(s.key)}
	state := repo.FetchOptions{Depth: repo.StateOnly}
	one, other := state, state
	one.Contract, other.Contract = "people", "others"
	copies := map[string]*story{}
	for name, f := range map[string]repo.FetchOptions{"one contract": one, "a state": state, "one block": {Depth: 1}, "then another contract": one, "then headers": state} {
		copies[name], _ = s.clone(s.key, from, f)
	}
	s.eraseRow(2)
	fetch := func(name string, f repo.FetchOptions) {
		t.Helper()
		if _, err := copies[name].Fetch(ctx, from, f); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name := range copies {
		fetch(name, full)
		if is, err := copies[name].Status(); err != nil || len(is.Erasing) != 1 {
			t.Errorf("%s: %d rows wait, %v", name, len(is.Erasing), err)
		}
	}
	fetch("then another contract", other)
	s.call("", "people", "rename", args{"id": int64(2), "name": "gone"})
	fetch("then headers", repo.FetchOptions{Headers: true})
	for name, c := range copies {
		fetch(name, full)
		if is, err := c.Status(); err != nil || len(is.Erasing) != 0 {
			t.Errorf("%s: %d rows wait, %v", name, len(is.Erasing), err)
		}
		if stored, files := c.stored(secret), c.onDisk(secret); stored || len(files) > 0 {
			t.Errorf("%s: %v have the name, stored: %v", name, files, stored)
		}
		c.verify()
	}
}
