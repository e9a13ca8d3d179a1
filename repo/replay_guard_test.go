package repo_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A replayCase is work that a site does while the office does other work. Each step is an SQL statement, or the source of
// a new version of the contract app.
type replayCase struct {
	name         string
	site, office []string
	stops        string // the code with which the site's last step is stopped; "": nothing is stopped
	cause        string // a part of the message
	query, want  string // the office's rows afterwards
}

const replayApp = `DIALECT 1;
ROLE (clerk) MAY WRITE;
CREATE TABLE customer (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE);
CREATE TABLE invoice (id INTEGER PRIMARY KEY, payer INTEGER REFERENCES customer, amount INTEGER NOT NULL);
CREATE TABLE note (text TEXT PRIMARY KEY, customer_id INTEGER);
CREATE TABLE letter (address TEXT PRIMARY KEY);
CREATE TABLE item (sku TEXT PRIMARY KEY, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE TABLE sale (id INTEGER PRIMARY KEY, n INTEGER NOT NULL);
CREATE TABLE pay (who TEXT PRIMARY KEY, amount INTEGER NOT NULL);
CREATE VIEW rate AS SELECT 1 AS factor;
CREATE ACTION open() CONSTRUCTOR AS BEGIN INSERT INTO item VALUES ('tea', 10); END;
CREATE ACTION enroll(:name TEXT) PUBLIC AS BEGIN INSERT INTO customer SELECT coalesce(max(id), 0) + 1, :name FROM customer; END;
CREATE ACTION remove(:who INTEGER) PUBLIC AS BEGIN DELETE FROM customer WHERE id = :who; END;
CREATE ACTION remove_named(:name TEXT) PUBLIC AS BEGIN DELETE FROM customer WHERE name = :name; END;
CREATE ACTION bill(:to INTEGER) PUBLIC AS BEGIN INSERT INTO invoice SELECT coalesce(max(id), 0) + 1, :to, 5 FROM invoice; END;
CREATE ACTION bill_named(:name TEXT) PUBLIC AS BEGIN INSERT INTO invoice SELECT 1, id, 5 FROM customer WHERE name = :name; END;
CREATE ACTION remark(:about INTEGER) PUBLIC AS BEGIN INSERT INTO note VALUES ('late', :about); END;
CREATE ACTION write_to(:who INTEGER) PUBLIC AS BEGIN INSERT INTO letter SELECT c.name FROM customer c WHERE c.id = :who; END;
CREATE ACTION sell(:n INTEGER) PUBLIC AS
BEGIN
  UPDATE item SET stock = stock - :n;
  INSERT INTO sale SELECT coalesce(max(id), 0) + 1, :n FROM sale;
END;
CREATE ACTION refund(:sale INTEGER) PUBLIC AS BEGIN DELETE FROM sale WHERE id = :sale; END;
CREATE ACTION book(:who TEXT, :amount INTEGER DEFAULT 1) PUBLIC AS
BEGIN
  INSERT INTO pay (who, amount) SELECT :who, :amount * factor FROM rate;
END;
CREATE ACTION tip(:who TEXT) PUBLIC AS BEGIN CALL book(:who, 2); END;
`

func appWith(old, new string) string {
	if !strings.Contains(replayApp, old) {
		panic("the contract has no " + old)
	}
	return strings.Replace(replayApp, old, new, 1)
}

var (
	toCents = replayApp + "MIGRATION FROM 1 AS BEGIN UPDATE pay SET amount = amount * 100; END;"
	doubled = appWith(":amount * factor", "2 * :amount * factor")
)

func replayCases() []replayCase {
	const (
		meaning, key = sqlcontract.CodeMeaningChanged, sqlcontract.CodeKeyChanged
		book         = "CALL app.book('ann', 7)"
		ann, ben     = "CALL app.enroll('ann')", "CALL app.enroll('ben')"
		moved        = "with the key 1, but here that row has the key 2"
		pay          = "SELECT who, amount FROM app.pay"
		customers    = "SELECT * FROM app.customer"
		both         = "1|ben\n2|ann\n"
	)
	steps := func(list ...string) []string { return list }
	return []replayCase{
		{"a migration to cents", steps(book), steps(toCents), meaning, "before MIGRATION FROM 1 changed table app.pay", pay, ""},
		{"a statement and a migration", steps("INSERT INTO app.pay VALUES ('ann', 7)"), steps(toCents), meaning, "MIGRATION FROM 1", pay, ""},
		{"a migration and then the old source", steps(book), steps(toCents, replayApp), meaning, "MIGRATION FROM 1", pay, ""},
		{"a changed action", steps(book), steps(doubled), meaning, "action app.book has changed", pay, ""},
		{"a changed inner action", steps("CALL app.tip('ann')"), steps(doubled), meaning, "action app.book has changed", pay, ""},
		{"a changed default", steps("CALL app.book('ann')"), steps(appWith("DEFAULT 1", "DEFAULT 9")), meaning, "the default of :amount", pay, ""},
		{"a changed view", steps(book), steps(appWith("1 AS factor", "3 AS factor")), meaning, "view app.rate has changed", pay, ""},
		{"a new trigger", steps(book), steps(replayApp + "CREATE TRIGGER fee AFTER INSERT ON pay BEGIN UPDATE pay SET amount = amount - 1; END;"), meaning, "trigger app.fee did not exist", pay, ""},
		{"a new cascade", steps("DELETE FROM app.customer"), steps(appWith("REFERENCES customer", "REFERENCES customer ON DELETE CASCADE"), ben), meaning, "foreign key (payer)", customers, "1|ben\n"},

		{"harmless changes", steps(book), steps(
			strings.NewReplacer("who TEXT PRIMARY KEY, amount INTEGER NOT NULL", "who TEXT PRIMARY KEY, amount INTEGER NOT NULL, memo TEXT",
				"  INSERT INTO pay", "  REQUIRE :amount > 0;\n  -- in euros\n  insert  into pay", "DEFAULT 1", "DEFAULT 9", "stock - :n", "stock - 2 * :n").Replace(replayApp) +
				`CREATE TABLE more (id INTEGER PRIMARY KEY); CREATE ACTION other() PUBLIC AS BEGIN DELETE FROM more; END;
				CREATE TRIGGER gone AFTER DELETE ON pay BEGIN DELETE FROM more; END;`), "", "", pay, "ann|7\n"},
		{"a migration that only copies the rows", steps(book), steps(appWith("who TEXT PRIMARY KEY,", "who TEXT PRIMARY KEY, memo TEXT,") +
			"MIGRATION FROM 1 AS BEGIN INSERT INTO pay (who, amount) SELECT who, amount FROM old.pay; END;"), "", "", pay, "ann|7\n"},
		{"a migration of another table", steps(book), steps(replayApp + "MIGRATION FROM 1 AS BEGIN UPDATE item SET stock = 0; END;"), "", "", pay, "ann|7\n"},
		{"the site's own migration", steps(book, toCents, "CALL app.book('cy', 300)"), steps("CALL app.book('ben', 5)"), "", "", pay, "ann|700\nben|500\ncy|300\n"},

		{"a deletion by key", steps(ann, "CALL app.remove(1)"), steps(ben), key, moved, customers, both},
		{"a statement with a key", steps(ann, "UPDATE app.customer SET name = 'Ann' WHERE id = 1"), steps(ben), key, moved, customers, both},
		{"a key in a change of all rows", steps(ann, "UPDATE app.customer SET name = name || (id = 1)"), steps(ben), key, moved, customers, both},
		{"a foreign key", steps(ann, "CALL app.bill(1)"), steps(ben), key, moved, "SELECT * FROM app.invoice", ""},
		{"an undeclared foreign key", steps(ann, "CALL app.remark(1)"), steps(ben), key, moved, "SELECT * FROM app.note", ""},
		{"a row that is only read", steps(ann, "CALL app.write_to(1)"), steps(ben), key, moved, "SELECT * FROM app.letter", ""},
		{"a key that nobody has", steps(ann, "CALL app.remove(1)"), steps("INSERT INTO app.customer VALUES (7, 'ben')"), key, "has the key 8", customers, "7|ben\n8|ann\n"},
		{"the key of a failed sale", steps("CALL app.sell(7)", "CALL app.refund(1)"), steps("CALL app.sell(5)"), key, "has not inserted this row", "SELECT * FROM app.sale", "1|5\n"},
		{"a chosen key that the office has used", steps("INSERT INTO app.customer VALUES (1, 'ann')", "CALL app.remove(1)"), steps(ben), key, "has not inserted this row", customers, "1|ben\n"},

		{"a key that stays", steps(ann, "CALL app.remove(1)"), steps(book), "", "", customers, ""},
		{"a deletion by name", steps(ann, "CALL app.remove_named('ann')"), steps(ben), "", "", customers, "1|ben\n"},
		{"a foreign key by name", steps(ann, "CALL app.bill_named('ann')"), steps(ben), "", "", "SELECT payer FROM app.invoice", "2\n"},
		{"amounts that equal keys", steps("CALL app.sell(1)", "CALL app.sell(1)", "CALL app.sell(6)", "CALL app.sell(2)"), steps("CALL app.sell(3)"), "", "", "SELECT * FROM app.sale", "1|3\n2|1\n3|1\n4|2\n"},
		{"a key that the caller chose", steps("INSERT INTO app.customer VALUES (1, 'ben')", "CALL app.bill(1)"), steps(ben), "", "", "SELECT payer FROM app.invoice", "1\n"},
	}
}

func isSource(step string) bool { return strings.HasPrefix(step, "DIALECT") }

func (s *story) does(branch string, steps ...string) {
	s.Helper()
	for _, step := range steps {
		if isSource(step) {
			s.deploy(branch, "app", step)
		} else if _, err := s.Exec(ctx, s.key, branch, step); err != nil {
			s.Fatalf("%s: %v", step, err)
		}
	}
}

// ended checks the error of the site's work, and the rows of main.
func (c replayCase) ended(s *story, err error) {
	s.Helper()
	if c.stops == "" && err != nil || c.stops != "" && (code(err) != c.stops || !strings.Contains(err.Error(), c.cause)) {
		s.Fatalf("want %s %s, got %v", c.stops, c.cause, err)
	}
	if got := s.query("main", c.query); got != c.want {
		s.Errorf("%s gives %q, want %q", c.query, got, c.want)
	}
}

func branched(t *testing.T) *story {
	s := begin(t, repo.Options{})
	s.deploy("", "app", replayApp)
	if _, err := s.CreateBranch("site", "main", s.key, false); err != nil {
		t.Fatal(err)
	}
	return s
}

// casesWithConflicts are the replayCases in which a merge would lose a statement, so it asks instead of giving a verdict.
var casesWithConflicts = []string{
	"a statement and a migration", "a statement with a key", "a key in a change of all rows", "a chosen key that the office has used",
}

// TestChangedCallsGetVerdicts: a merge, a cherry-pick and a rebase exclude a call whose meaning has changed, and say why.
// A call with a moved key still stops them.
func TestChangedCallsGetVerdicts(t *testing.T) {
	t.Parallel()
	for i, c := range replayCases() {
		t.Run(c.name, func(t *testing.T) {
			if i > 0 {
				tier.Slow(t)
			}
			t.Parallel()
			s := branched(t)
			s.does("site", c.site...)
			s.does("main", c.office...)
			if slices.Contains(casesWithConflicts, c.name) {
				s.wants(fault.ReplayDiffers, second(s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"})))
				return
			}
			if c.stops != sqlcontract.CodeMeaningChanged {
				if _, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"}); c.stops == "" {
					c.ended(s, err)
				} else {
					s.wants(c.stops, err)
				}
				return
			}
			picked, err1 := s.CherryPick(ctx, s.key, "..site", repo.PickOptions{Into: "main"})
			skipped, err2 := s.CherryPick(ctx, s.key, "..site", repo.PickOptions{Into: "main", SkipChanged: true})
			if err1 != nil || err2 != nil || len(skipped.Skipped) != 1 || len(skipped.Verdicts) != 0 {
				t.Fatal(err1, err2, skipped)
			}
			rebased := s.rebase("main", "site")
			merged := s.merge(rebased.From.String(), "main", repo.MergeOptions{})
			for _, m := range []repo.MergeResult{picked, rebased.MergeResult, merged} {
				if v := m.Verdicts[0]; v.Included || v.Code != c.stops || !strings.Contains(v.Reason, c.cause) {
					t.Errorf("%s: %+v", m.Kind, v)
				}
			}
			s.gives(s.query("main", c.query), c.want)
			s.verify()
		})
	}
}

// siteOf returns a replica of the office whose calls wait for the office.
func siteOf(s *story) (*story, repo.Target) {
	s.deploy("", "app", replayApp)
	s.grant(dd.Writer, "main", "bob")
	bob := accountsOf("bob")[0]
	s.call("", "aergo_role", "grant", args{"contract": "app", "role": "clerk", "account": string(bob)})
	to := s.asks(s.serve(), keyOf("bob"))
	site, _ := s.clone(keyOf("bob"), to, full)
	return site, to
}

func (s *story) typedCall(sql string) repo.Call {
	s.Helper()
	call, err := s.Typed(ctx, "main", sql)
	if err != nil {
		s.Fatal(err)
	}
	return call
}

// TestWaitingCallsKeepMeaning: the producer refuses the same calls when they have waited at a site, whether they come by a
// push or one by one in files.
func TestWaitingCallsKeepMeaning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, c := range replayCases() {
		if c.name == "the site's own migration" { // only the owner may deploy
			continue
		}
		t.Run(c.name+", submitted one by one", func(t *testing.T) {
			t.Parallel()
			s := begin(t, repo.Options{})
			site, _ := siteOf(s)
			s.does("main", c.office...)
			var last error
			for _, step := range c.site {
				st, _, err := site.CallAhead(ctx, site.key, site.typedCall(step))
				if err != nil || last != nil {
					t.Fatal(err, last)
				}
				answers, err := s.Repository.Run(ctx, s.key, st.Request)
				if err != nil {
					t.Fatal(err)
				}
				last = answers[0].Err
			}
			c.ended(s, last)
			s.verify()
		})
		t.Run(c.name+", pushed as a batch", func(t *testing.T) {
			t.Parallel()
			s := begin(t, repo.Options{})
			site, to := siteOf(s)
			w, err := site.Ahead().NewWriter(site.key, "main", 0, func(_ int, _ repo.Result, err error) {
				if err != nil {
					t.Error(err)
				}
			})
			for i := 0; i < len(c.site) && err == nil; i++ {
				err = w.Add(ctx, i, site.typedCall(c.site[i]))
			}
			if err != nil || w.Close(ctx) != nil {
				t.Fatal(err)
			}
			s.does("main", c.office...)
			site.fetch(to)
			preview, err := site.Waiting(ctx, "main")
			if err != nil {
				t.Fatal(err)
			}
			answers, _, err := site.push(to)
			if err != nil || len(answers) != len(c.site) {
				t.Fatal(answers, err)
			}
			c.ended(s, answers[len(answers)-1].Err)
			c.ended(s, preview[len(preview)-1].Err)
			if kept := site.waiting() == 1; kept != (c.stops != "") {
				t.Errorf("%d calls stay at the site", site.waiting())
			}
		})
	}
}

// TestReplayInBothDirections: a key that moved in a merge into main is not used on the branch.
func TestReplayInBothDirections(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := branched(t)
	s.does("site", "CALL app.enroll('ann')")
	s.does("main", "CALL app.enroll('ben')")
	if _, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"}); err != nil {
		t.Fatal(err)
	}
	s.does("main", "CALL app.remove(2)")
	if _, err := s.Merge(ctx, s.key, "main", repo.MergeOptions{Into: "site"}); code(err) != sqlcontract.CodeKeyChanged {
		t.Errorf("ann has the key 1 on the branch: %v", err)
	}
}

// TestReusedKey: the office deletes a customer, and a new one gets the same number. The site's call was meant for the old one.
func TestReusedKey(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const ann, remove = "CALL app.enroll('ann')", "CALL app.remove(1)"
	for _, c := range []replayCase{
		{"a generated key", []string{remove}, []string{remove, "CALL app.enroll('ben')"}, sqlcontract.CodeKeyChanged, "has given the key to a new row", "SELECT * FROM app.customer", "1|ben\n"},
		{"the same row again", []string{remove}, []string{remove, "INSERT INTO app.customer VALUES (1, 'Ann')"}, "", "", "SELECT * FROM app.customer", ""},
		{"an updated row", []string{remove}, []string{"UPDATE app.customer SET name = 'Ann'"}, "", "", "SELECT * FROM app.customer", ""},
	} {
		t.Run(c.name+", merged", func(t *testing.T) {
			s := begin(t, repo.Options{})
			s.does("", replayApp, ann)
			if _, err := s.CreateBranch("site", "main", s.key, false); err != nil {
				t.Fatal(err)
			}
			s.does("site", c.site...)
			s.does("main", c.office...)
			want := c
			if c.name == "the same row again" { // unlike the producer of a call, a merge also doubts a key that somebody has chosen
				want.stops, want.cause, want.want = sqlcontract.CodeKeyChanged, "has given the key to a new row", "1|Ann\n"
			}
			want.ended(s, second(s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"})))
		})
		t.Run(c.name+", waiting", func(t *testing.T) {
			s := begin(t, repo.Options{})
			site, to := siteOf(s)
			s.does("main", ann)
			site.fetch(to)
			if _, _, err := site.CallAhead(ctx, site.key, site.typedCall(c.site[0])); err != nil {
				t.Fatal(err)
			}
			s.does("main", c.office...)
			answers, _, err := site.push(to)
			if err != nil || len(answers) != 1 {
				t.Fatal(answers, err)
			}
			c.ended(s, answers[0].Err)
		})
	}

	// The site's own customer came to the office in an earlier merge.
	s := branched(t)
	s.does("site", ann)
	if _, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main", NoFF: true}); err != nil {
		t.Fatal(err)
	}
	s.does("main", remove, "CALL app.enroll('ben')")
	s.does("site", remove)
	if _, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"}); code(err) != sqlcontract.CodeKeyChanged {
		t.Errorf("ben has the number of ann: %v", err)
	}
}

// TestKeysInALongMerge: after many calls the guard has read the blocks of both branches instead of the index. It still finds a moved
// and a reused key.
func TestKeysInALongMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const ann, ben, remove = "CALL app.enroll('ann')", "CALL app.enroll('ben')", "CALL app.remove(1)"
	for cause, c := range map[string]struct{ shared, site, office []string }{
		"here that row has the key 2":    {nil, []string{ann}, []string{ben}},
		"has given the key to a new row": {[]string{ann}, nil, []string{remove, ben}},
	} {
		s := begin(t, repo.Options{})
		s.does("", append([]string{replayApp}, c.shared...)...)
		s.branch("site")
		s.does("main", c.office...)
		s.does("site", c.site...)
		s.does("site", "UPDATE app.item SET stock = 1 WHERE NOT EXISTS (SELECT 1 FROM sale WHERE id IN (7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18))", remove)
		if _, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"}); code(err) != sqlcontract.CodeKeyChanged || !strings.Contains(err.Error(), cause) {
			t.Errorf("want %s, got %v", cause, err)
		}
	}
}

// TestKeyWithinATransaction: one transaction enrolls a customer, and then uses the number that it has seen.
func TestKeyWithinATransaction(t *testing.T) {
	t.Parallel()
	s := branched(t)
	tx, err := s.Begin("site", keys.Account(s.key))
	if err != nil {
		t.Fatal(err)
	}
	for _, sql := range []string{"CALL app.enroll('ann')", "UPDATE app.customer SET name = 'Ann' WHERE id = 1"} {
		rows, err := tx.Query(ctx, s.Repository, sql)
		if err != nil || rows.Close() != nil {
			t.Fatal(err)
		}
	}
	if _, err := tx.Commit(ctx, s.Repository, s.key); err != nil {
		t.Fatal(err)
	}
	s.does("main", "CALL app.enroll('ben')")
	c := replayCase{stops: "AG0752", cause: "(misplaced)", query: "SELECT * FROM app.customer", want: "1|ben\n"}
	c.ended(s, second(s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"})))
}

// TestCallBeforeADeployInItsBlock: a merge block has a call and then a migration. The call was made for the old version.
func TestCallBeforeADeployInItsBlock(t *testing.T) {
	t.Parallel()
	s := branched(t)
	if _, err := s.CreateBranch("third", "main", s.key, false); err != nil {
		t.Fatal(err)
	}
	s.does("site", "CALL app.book('ann', 7)", toCents)
	s.does("third", "CALL app.sell(1)")
	for _, step := range [][2]string{{"site", "main"}, {"main", "third"}} {
		if _, err := s.Merge(ctx, s.key, step[0], repo.MergeOptions{Into: step[1], NoFF: true}); err != nil {
			t.Fatal(err)
		}
	}
	if got := s.query("third", "SELECT amount FROM app.pay"); got != "700\n" {
		t.Errorf("7 euros are %s cents", got)
	}
}

// TestValidatorsKeepMeaning: the leader of a BFT validator set refuses a waiting call that was made before a change, and excludes
// such a call from a requested merge. The sender learns why.
func TestValidatorsKeepMeaning(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	virtually(t, func(t *testing.T) {
		s, c, machines := gather(t, repo.Options{}, "acme", "bolt", "cargo", "dock")
		acme := machines["acme"]
		acme.works(s, "eu", "main", 10)
		merge, err := acme.Ask(ctx, s.key, repo.Merge{Source: "eu", MergeOptions: repo.MergeOptions{Into: "main", Disclose: true}}, "")
		if err != nil {
			t.Fatal(err)
		}
		call, err := acme.Ahead().Ask(ctx, s.key, sells(5), "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := acme.Deploy(ctx, s.key, "main", "shop", strings.Replace(shop, "stock - :n", "stock - 6 * :n", 1)); err != nil {
			t.Fatal(err)
		}
		for _, q := range []request.Request{call.Request, merge.Request} {
			answers, err := acme.Node(keyOf("acme")).Accept(ctx, "", []request.Request{q})
			if err != nil {
				t.Fatal(err)
			}
			if said := fmt.Sprintf("%v %+v", answers[0].Err, answers[0].Merge); !strings.Contains(said, "action shop.sell has changed") {
				t.Error(said)
			}
		}
		c.stands(machines, "100")
	})
}

// TestExcludedStatementsNameTheCause: the receipt has only a code, and the verdict explains it.
func TestExcludedStatementsNameTheCause(t *testing.T) {
	t.Parallel()
	s := branched(t)
	s.does("site", "UPDATE app.note SET customer_id = 3")
	s.does("main", strings.NewReplacer(", customer_id INTEGER", "", "('late', :about)", "('late')").Replace(replayApp)+
		"MIGRATION FROM 1 AS BEGIN INSERT INTO note SELECT text FROM old.note; END;")
	res, err := s.Merge(ctx, s.key, "site", repo.MergeOptions{Into: "main"})
	if err != nil || res.Excluded != 1 || !strings.Contains(res.Verdicts[0].Reason, "customer_id") {
		t.Errorf("%+v, %v", res, err)
	}
	if got := sqlcontract.Explain(sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: "AG0444"}); !strings.Contains(got, "other rows") {
		t.Error(got)
	}
}
