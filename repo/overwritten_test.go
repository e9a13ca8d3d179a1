package repo_test

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/repo"
)

const prices = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL, stock INTEGER NOT NULL, note TEXT, at INTEGER NOT NULL DEFAULT 0, paid INTEGER);
MERGE RULE ON item (stock) BY DELTA;
MERGE RULE ON item BY THEIRS;
CREATE ACTION add(:sku TEXT, :price INTEGER, :stock INTEGER) PUBLIC AS BEGIN INSERT INTO item (sku, price, stock) VALUES (:sku, :price, :stock); END;
CREATE ACTION put(:sku TEXT, :price INTEGER) PUBLIC AS BEGIN INSERT OR REPLACE INTO item (sku, price, stock) VALUES (:sku, :price, 1); END;
CREATE ACTION price(:sku TEXT, :price INTEGER) PUBLIC AS BEGIN UPDATE item SET price = :price WHERE sku = :sku; END;
CREATE ACTION note(:sku TEXT, :note TEXT) PUBLIC AS BEGIN UPDATE item SET note = :note, at = @time WHERE sku = :sku; END;
CREATE ACTION label(:sku TEXT, :note TEXT) PUBLIC AS BEGIN UPDATE item SET note = :note WHERE sku = :sku; END;
CREATE ACTION pay(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET paid = @time WHERE sku = :sku; END;
CREATE ACTION touch(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET at = @time WHERE sku = :sku; END;
CREATE ACTION sell(:sku TEXT, :n INTEGER) PUBLIC AS BEGIN UPDATE item SET stock = stock - :n WHERE sku = :sku; END;
CREATE ACTION last(:sku TEXT) PUBLIC AS BEGIN UPDATE item SET note = 'sold' WHERE sku = :sku AND note IS NULL; END;
CREATE ACTION gone(:sku TEXT) PUBLIC AS BEGIN DELETE FROM item WHERE sku = :sku; END;
`

// moments are times in milliseconds.
var moments = regexp.MustCompile(`\b[0-9]{12,}\b`)

// valueText is an overwritten value with who had set it: "tea price 9 → 7 bob".
func (s *story) valueText(m repo.MergeResult, d ledger.RowDiff) string {
	s.Helper()
	by, ok, err := history.LastSet(ctx, s.Ledger(), m.Target.String(), d)
	if err != nil || !ok {
		s.Fatalf("nobody has set %+v: %v", d, err)
	}
	side := func(row []any) string {
		if row == nil {
			return "absent"
		}
		return moments.ReplaceAllString(strings.Trim(fmt.Sprint(row[len(d.Key):]), "[]"), "T")
	}
	who := map[string]string{string(accountOf("bob")): "bob", string(s.Ledger().Owner()): "owner"}[string(by.Call.Account)]
	return fmt.Sprint(d.Key[0], " ", strings.Join(d.Columns[len(d.Key):], " "), " ", side(d.Old), " → ", side(d.New), " ", who)
}

// TestMergeNamesWhatItOverwrites: a value that the target has set since the branches
// parted is named if the merge replaces or removes it, with who had set it. Everything
// else is no news, and --strict lets it in.
func TestMergeNamesWhatItOverwrites(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	call := func(action, sku string, value any) repo.Call {
		c := repo.Call{Contract: "shop", Action: action, Args: args{"sku": sku}}
		if value != nil {
			c.Args[map[string]string{"price": "price", "put": "price", "sell": "n", "note": "note", "label": "note"}[action]] = value
		}
		return c
	}
	seven, nine, sale := call("price", "tea", int64(7)), call("price", "tea", int64(9)), call("sell", "tea", int64(2))
	for name, c := range map[string]struct {
		main, eu []repo.Call
		want     string // overwritten
		alike    bool   // the call of eu does here what it did there
	}{
		"another value":           {main: []repo.Call{nine}, eu: []repo.Call{seven}, want: "tea price 9 → 7 bob"},
		"set twice":               {main: []repo.Call{seven, nine}, eu: []repo.Call{nine, seven}, want: "tea price 9 → 7 bob"},
		"another column":          {main: []repo.Call{sale}, eu: []repo.Call{seven}, alike: true},
		"another row":             {main: []repo.Call{call("price", "cup", int64(9))}, eu: []repo.Call{seven}, alike: true},
		"the same value":          {main: []repo.Call{seven}, eu: []repo.Call{seven}, alike: true},
		"and back":                {main: []repo.Call{nine, call("price", "tea", int64(10))}, eu: []repo.Call{seven}, alike: true},
		"sales":                   {main: []repo.Call{sale}, eu: []repo.Call{sale}, alike: true},
		"times":                   {main: []repo.Call{call("touch", "tea", nil)}, eu: []repo.Call{call("note", "tea", "old")}, alike: true},
		"first times":             {main: []repo.Call{call("pay", "tea", nil)}, eu: []repo.Call{call("pay", "tea", nil)}, want: "tea paid T → T bob"},
		"a 0 on both":             {main: []repo.Call{call("put", "pot", int64(0))}, eu: []repo.Call{call("put", "pot", int64(7))}, want: "pot price 0 → 7 bob"},
		"deleted":                 {main: []repo.Call{nine}, eu: []repo.Call{call("gone", "tea", nil)}, want: "tea price 9 → absent bob"},
		"deleted as it was":       {eu: []repo.Call{call("gone", "tea", nil)}, main: []repo.Call{call("price", "cup", int64(9))}, alike: true},
		"back":                    {main: []repo.Call{call("gone", "tea", nil)}, eu: []repo.Call{call("put", "tea", int64(7))}, want: "tea price stock note at paid absent → 7 1 <nil> 0 <nil> bob"},
		"inserted on both":        {main: []repo.Call{call("put", "pot", int64(9))}, eu: []repo.Call{call("put", "pot", int64(7))}, want: "pot price 9 → 7 bob"},
		"without effect":          {main: []repo.Call{call("note", "tea", "sold")}, eu: []repo.Call{call("last", "tea", nil)}},
		"text set twice":          {main: []repo.Call{call("label", "tea", "x")}, eu: []repo.Call{call("label", "tea", "x"), call("label", "tea", "y")}, want: "tea note x → y bob"},
		"after one in vain":       {main: []repo.Call{call("note", "tea", "sold"), sale}, eu: []repo.Call{call("last", "tea", nil), sale}},
		"over one in vain":        {main: []repo.Call{call("label", "tea", "sold")}, eu: []repo.Call{call("last", "tea", nil), call("label", "tea", "y")}, want: "tea note sold → y bob"},
		"one value, and one sale": {main: []repo.Call{nine, sale}, eu: []repo.Call{seven, sale}, want: "tea price 9 → 7 bob"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := begin(t, fixed(90))
			s.grant(dd.Writer, "*", "bob")
			s.deploy("", "shop", prices)
			for _, sku := range []string{"tea", "cup"} {
				s.call("", "shop", "add", args{"sku": sku, "price": int64(10), "stock": int64(10)})
			}
			s.branch("eu")
			s.Repository = s.With(repo.Options{Sealer: s.key})
			send := func(who string, c repo.Call) {
				if _, err := s.Call(ctx, keyOf(who), c); err != nil {
					t.Fatal(err)
				}
			}
			for _, c := range c.eu {
				c.Branch = "eu"
				send("alice", c)
			}
			for _, c := range c.main {
				send("bob", c)
			}
			s.branch("strict")
			s.branch("cells")
			s.branch("picked")
			for _, kind := range []string{"preview", "main", "cells"} {
				if kind == "cells" && c.want == "" { // by cell it is a conflict, or another story
					continue
				}
				into := map[string]string{"preview": "main"}[kind]
				if into == "" {
					into = kind
				}
				m := s.merge("eu", into, repo.MergeOptions{Consistent: kind == "cells", DryRun: kind != "main"})
				if kind == "cells" && len(m.Conflicts) > 0 {
					continue
				}
				var got []string
				for _, d := range m.Overwritten {
					got = append(got, s.valueText(m, d))
				}
				if got := strings.Join(got, ", "); got != c.want {
					t.Errorf("%s: it overwrites %q, want %q", kind, got, c.want)
				}
				for _, v := range m.Verdicts {
					if c.alike && v.Different {
						t.Errorf("%s: %s is different", kind, v.Text)
					}
				}
			}
			if m := s.merge("eu", "strict", repo.MergeOptions{Strict: true}); c.alike != (m.Excluded == 0) {
				t.Errorf("strict: %s", verdicts(m))
			} else if len(m.Overwritten) > 0 {
				t.Errorf("strict: it overwrites %+v", m.Overwritten)
			}
			if p, err := s.CherryPick(ctx, s.key, "..eu", repo.PickOptions{Into: "picked", DryRun: true}); err != nil {
				t.Fatal(err)
			} else if (len(p.Overwritten) > 0) != (c.want != "") {
				t.Errorf("a cherry-pick overwrites %+v, want %q", p.Overwritten, c.want)
			}
			in, err := s.Ledger().Block("main")
			if err != nil {
				t.Fatal(err)
			}
			later, err := s.Ledger().OverwrittenIn(in.ID)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, d := range later {
				got = append(got, s.valueText(repo.MergeResult{Merged: *in.Merge}, d))
			}
			if got := strings.Join(got, ", "); got != c.want {
				t.Errorf("the block overwrote %q, want %q", got, c.want)
			}
			s.verify()
		})
	}
}

// TestStrictMergeOfErasedRows: a strict merge that would have to guess is refused. Others
// would come to another verdict.
func TestStrictMergeOfErasedRows(t *testing.T) {
	s := begin(t, fixed(91))
	s.deploy("", "people", people)
	joined := s.call("", "people", "add", args{"id": int64(2), "name": "Ann Example", "note": "x"}).Block.String()
	s.branch("eu")
	s.call("eu", "people", "rename", args{"id": int64(2), "name": "Anna"})
	s.call("", "people", "rename", args{"id": int64(2), "name": "Anne"})
	s.erase(joined)
	if _, err := s.Merge(ctx, s.key, "eu", repo.MergeOptions{Strict: true}); !errors.Is(err, prolly.ErrErased) {
		t.Errorf("a strict merge: %v", err)
	}
	if m := s.merge("eu", "main", repo.MergeOptions{}); m.Included != 1 {
		t.Errorf("a merge: %s", verdicts(m))
	}
	s.verify()
}
