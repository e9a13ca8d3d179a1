package repo_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// lines is a ledger in which main has a published block and one more, reg is
// registered, eu is alice's own, and m/x has a block of mallory's.
func lines(t *testing.T) *story {
	t.Helper()
	s, _ := sites(t, 64)
	s.grant(dd.Writer, "m/*", "mallory")
	s.branch("reg")
	s.register("reg")
	sell := args{"sku": "coffee", "n": int64(1)}
	s.call("", "shop", "sell", sell)
	if _, err := s.ProveRow(ctx, s.key, "main", "shop", "item", []any{"tea"}); err != nil {
		t.Fatal(err)
	}
	s.call("", "shop", "sell", sell)
	s.call("reg", "shop", "sell", sell)
	mallory := keyOf("mallory")
	if _, err := s.CreateBranch("m/x", "", mallory, false); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Call(ctx, mallory, repo.Call{Branch: "m/x", Contract: "shop", Action: "sell", Args: sell}); err != nil {
		t.Fatal(err)
	}
	s.verify()
	return s
}

// move puts the head of a branch to a block; a quiet forger has that noted as this
// program does.
func (f *forger) move(name branch.Name, to objectstore.Hash) {
	f.t.Helper()
	rec, err := branch.Lookup(f.db, name)
	f.must(err)
	head, err := branch.Head(f.db, rec.ID)
	f.must(err)
	f.must(branch.Advance(f.batch, rec.ID, head, to))
	if f.quiet {
		f.db.Watch(func(name string, _ objectstore.Hash) (uint64, bool) { return 0, strings.HasPrefix(name, "head/") })
	}
}

// TestMovedHeads moves heads as undo and rebase do, past their conditions, by
// writing the store: Open sees it, and Verify where Open was deceived.
func TestMovedHeads(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := lines(t)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	const published = "which was published"
	for _, c := range []struct {
		what, refused string // "": allowed
		prove         string // a branch of which a statement is refused then
		move          func(c *cells)
	}{
		{"nothing", "", "", func(*cells) {}},
		{"an own block that nobody knows is undone", "", "", func(c *cells) { c.move("main", c.read("main", 1).ID) }},
		{"a published one", published, "main", func(c *cells) { c.move("main", c.read("main", 2).ID) }},
		{"a published one, and another in its place", published, "main", func(c *cells) {
			c.move("main", c.aside("main", c.read("main", 2), "alice"))
		}},
		{"main on mallory's block", "may not", "", func(c *cells) { c.move("main", c.read("m/x", 0).ID) }},
		{"mallory's block for main", "may not", "", func(c *cells) { c.move("main", c.aside("main", c.read("main", 0), "mallory")) }},
		{"mallory's block for eu", "may not", "", func(c *cells) { c.move("eu", c.aside("eu", c.read("eu", 0), "mallory")) }},
		{"eu rebased by mallory", "may not", "", func(c *cells) {
			from := c.read("main", 0)
			c.must(branch.SetFrom(c.batch, c.db, "eu", from.ID))
			c.move("eu", c.aside("eu", from, "mallory"))
		}},
		// A local branch begins where its owner says: this is a branch made at m/x.
		{"eu begins at mallory's block", "", "", func(c *cells) {
			from := c.read("m/x", 0).ID
			c.must(branch.SetFrom(c.batch, c.db, "eu", from))
			c.move("eu", from)
		}},
		{"eu begins where its line is not", "may not", "", func(c *cells) {
			c.must(branch.SetFrom(c.batch, c.db, "eu", c.read("main", 0).ID))
			c.move("eu", c.read("m/x", 0).ID)
		}},
		{"a registered branch says that it begins at mallory's", "may not", "", func(c *cells) {
			from := c.read("m/x", 0).ID
			c.must(branch.SetFrom(c.batch, c.db, "reg", from))
			c.move("reg", from)
		}},
	} {
		for _, quiet := range []bool{false, true} {
			t.Run(c.what, func(t *testing.T) {
				t.Parallel()
				dir := t.TempDir()
				if err := snapshot(dir, s.dir); err != nil {
					t.Fatal(err)
				}
				f := newForger(t, dir)
				f.quiet = quiet
				c.move(f.open("main"))
				f.must(f.batch.Commit())
				f.must(f.batch.Close())
				f.must(f.db.Close())
				o := fixed(65)
				later := time.Date(2026, 11, 1, 13, 0, 0, 0, time.UTC)
				o.Now = func() time.Time { return later }
				r, err := repo.Open(dir, o)
				if !quiet && c.refused != "" {
					if code(err) != "AG0556" || !strings.Contains(err.Error(), c.refused) {
						t.Fatalf("open: %v, want %q", err, c.refused)
					}
					o.Moved = true
					r, err = repo.Open(dir, o)
				}
				if err != nil {
					t.Fatal(err)
				}
				defer r.Close()
				for _, full := range []bool{false, true} {
					_, err := r.Verify(ctx, audit.Options{Full: full})
					if c.refused == "" && err != nil || c.refused != "" && (code(err) != "AG0603" || !strings.Contains(err.Error(), c.refused)) {
						t.Errorf("full %v: %v, want %q", full, err, c.refused)
					}
				}
				if c.prove == "" {
					return
				}
				if _, err := r.ProveRow(ctx, keyOf("alice"), c.prove, "shop", "item", []any{"tea"}); code(err) != "AG0512" {
					t.Errorf("a statement that contradicts the last one: %v", err)
				}
			})
		}
	}
}

// TestForgedRestarts: alice replaces the published head of a branch by a merge block whose second parent is that head. The sale that
// she has published would no longer count. Only an unprotected branch may restart like this.
func TestForgedRestarts(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range []struct {
		name    string
		allowed bool
	}{{"reg", true}, {"main", false}, {"safe", false}} {
		t.Run(c.name, func(t *testing.T) {
			s, _ := sitesWith(t, fixed(66))
			if c.name != "main" {
				s.branch(c.name)
				s.register(c.name)
			}
			if c.name == "safe" {
				s.protect(c.name, ledger.Protection{})
			}
			s.branch("x")
			s.branch("sale")
			s.call("x", "shop", "sell", args{"sku": "tea", "n": int64(5)})
			s.call("sale", "shop", "sell", args{"sku": "tea", "n": int64(6)})
			s.merge("sale", c.name, repo.MergeOptions{NoFF: true})
			if _, err := s.ProveRow(ctx, s.key, c.name, "shop", "item", []any{"tea"}); err != nil {
				t.Fatal(err)
			}
			if m := s.merge(c.name, "x", repo.MergeOptions{}); m.Excluded != 1 {
				t.Fatalf("%+v", m)
			}
			replica, _ := s.clone(s.key, liar{from: s.Node(nil), key: publicOf(s.key)}, full)
			s.reopen(func(dir string) {
				f := newForger(t, dir)
				restart := f.open("x")
				f.open(branch.Name(c.name))
				restart.h.Branch = f.main.ID
				f.must(branch.SetFrom(f.batch, f.db, f.main.Name, restart.parent.ID))
				f.publish(restart.h, s.key)
				f.must(f.batch.Commit())
				f.must(f.batch.Close())
				f.must(f.db.Close())
			})
			rec, err1 := s.Ledger().Record(c.name)
			forged, err2 := s.Ledger().History().ReadHead(s.Store(), rec.ID)
			if err := errors.Join(err1, err2); err != nil {
				t.Fatal(err)
			}
			if _, err := s.ProveRow(ctx, s.key, c.name, "shop", "item", []any{"tea"}); c.allowed && err != nil || !c.allowed && code(err) != "AG0512" {
				t.Errorf("a new statement: %v", err)
			}
			if err := s.Store().Update(func(b objectstore.Batch) error { // her own program signs one
				head := dd.Head{Branch: rec.ID, Block: forged.ID, Number: uint64(forged.Number), Begin: forged.Parents[0]}
				if c.name == "main" { // no statement can name a beginning of main
					head.Begin = objectstore.Hash{}
				}
				_, _, err := s.Ledger().DD().MakeStatement(b, head, s.o.Now().UnixMilli(), time.Hour.Milliseconds(), ledger.Question(dd.RightProduce, accountOf("alice"), rec), nil, s.key)
				return errors.Join(err, s.Ledger().Index(b, forged))
			}); err != nil {
				t.Fatal(err)
			}
			did, err := replica.Fetch(ctx, liar{from: s.Node(nil), key: publicOf(s.key)}, full)
			if taken := mustBlock(replica, c.name).ID == forged.ID; taken != c.allowed || (errors.Join(err, did.Err()) == nil) != c.allowed {
				t.Errorf("the replica has taken the block: %v, %v, %v", taken, err, did.Err())
			}
			replica.verify()
		})
	}
}

// TestARestartBeforeTheProtection: a replica that has missed both follows a branch that restarted and was protected afterwards.
func TestARestartBeforeTheProtection(t *testing.T) {
	s, _ := sites(t, 68)
	s.register("eu")
	from := liar{from: s.Node(s.key), key: publicOf(s.key)}
	replica, _ := s.clone(s.key, from, full)
	if res := s.rebase("main", "eu"); !res.Restarted {
		t.Fatalf("%+v", res)
	}
	s.protect("eu", ledger.Protection{})
	s.call("eu", "shop", "sell", args{"sku": "coffee", "n": int64(1)})
	if did, err := replica.Fetch(ctx, from, full); errors.Join(err, did.Err()) != nil || mustBlock(replica, "eu").ID != mustBlock(s, "eu").ID {
		t.Fatal(err, did.Err())
	}
	replica.verify()
}

// TestAPushedBranchIsItsCreators: mallory may write everywhere, but the server deletes or renames the branch of bob only for him.
func TestAPushedBranchIsItsCreators(t *testing.T) {
	s, _ := sites(t, 67)
	s.grant(dd.Writer, "*", "bob")
	s.grant(dd.Writer, "*", "mallory")
	server := s.serve()
	to := s.asks(server, keyOf("bob"))
	bob, _ := s.clone(keyOf("bob"), to, full)
	bob.branch("draft")
	bob.call("draft", "shop", "sell", args{"sku": "tea", "n": int64(1)})
	if _, did, err := bob.push(to, "draft"); err != nil || did.Err() != nil {
		t.Fatal(err, did.Err())
	}
	what, err := s.Node(s.key).Readable(publicOf(s.key))
	if err != nil {
		t.Fatal(err)
	}
	renamed := what.Heads[slices.IndexFunc(what.Heads, func(h sync.Head) bool { return h.Name == "draft" })]
	deleted := renamed
	renamed.Name, renamed.Rename, deleted.Delete = "hers", true, true
	for _, h := range []sync.Head{renamed, deleted} {
		for _, c := range [][2]string{{"mallory", "AG0501"}, {"bob", ""}} {
			before := s.heads()
			what.Heads = []sync.Head{h}
			verdicts, err := s.asks(server, keyOf(c[0])).Give(ctx, what, sync.Request{Blocks: []objectstore.Hash{h.Block}})
			if err != nil || code(verdicts[0].Err) != c[1] || (s.heads() == before) != (c[1] != "") {
				t.Errorf("%s, delete %v: %+v, %v; the heads are\n%s", c[0], h.Delete, verdicts, err, s.heads())
			}
		}
	}
}
