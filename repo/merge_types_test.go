package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const typedRules = `DIALECT 2;
CREATE TABLE day (
  at DATE PRIMARY KEY, sales DECIMAL(5,2) NOT NULL, worked INTERVAL NOT NULL, top DECIMAL(5,2), wait INTERVAL, last TIMESTAMPTZ,
  late BOOLEAN, cold REAL, price DECIMAL(5,2)
);
MERGE RULE ON day (sales, worked) BY DELTA FROM 0;
MERGE RULE ON day (top, wait, last, late) BY MAX;
MERGE RULE ON day (cold) BY MIN;
CREATE ACTION sell(:n DECIMAL(5,2)) PUBLIC AS BEGIN UPDATE day SET sales = sales + :n; END;
`

func typedDay(t *testing.T) *story {
	s := begin(t, repo.Options{})
	s.does("", typedRules, "INSERT INTO day (at, sales, worked) VALUES ('2026-03-01', 10.10, '1 hour')")
	s.branch("try")
	return s
}

// TestMergeRulesOnTypes: each larger value here is the smaller one as a text.
func TestMergeRulesOnTypes(t *testing.T) {
	t.Parallel()
	s := typedDay(t)
	s.does("main", "UPDATE day SET sales = 10.30, worked = '90 minutes', top = 100, wait = '9 days', last = '2026-03-01 09:00-05', late = true, cold = 10, price = 1",
		"INSERT INTO day (at, sales, worked) VALUES ('2026-03-02', 0.1, '1 day')")
	s.does("try", "UPDATE day SET sales = 10.20, worked = '3 hours', top = 99.5, wait = '1 mon', last = '2026-03-01 12:00+00', late = false, cold = 9.5, price = 2",
		"INSERT INTO day (at, sales, worked, price) VALUES ('2026-03-02', 0.2, '1 day', 3)")
	m := s.merge("try", "main", repo.MergeOptions{Consistent: true})
	s.gives(fmt.Sprint(len(m.Conflicts), m.Conflicts[0].Key, m.Conflicts[0].Ours, m.Conflicts[0].Theirs), "2 [2026-03-01] [1.00] [2.00]")
	for text, want := range map[string]string{"1000": "AG0403", "dear": "AG0403"} {
		_, err := request.SetPath(s.Ledger(), "main", "app.day[2026-03-01].price", &text)
		s.wants(want, err)
	}
	text := "1.5"
	typed, err := request.SetPath(s.Ledger(), "main", "app.day[2026-03-01].price", &text)
	if err == nil {
		_, err = s.Settle(ctx, s.key, "main", typed, request.Choice{Column: "price", Take: merge.Value, Value: int64(4)})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.gives(s.query("main", "SELECT * FROM day"), "2026-03-01|10.40|03:30:00|100.00|1 mon|2026-03-01 14:00:00+00|true|9.5|1.50\n"+
		"2026-03-02|0.30|2 days|<nil>|<nil>|<nil>|<nil>|<nil>|4.00\n")
	s.verify()
}

// TestDecimalDifferences: a strict merge and a revert add exact differences, within the precision of the column.
func TestDecimalDifferences(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := typedDay(t)
	s.does("main", "CALL app.sell(500.01)")
	sold := s.head("main").Head.String()
	s.does("try", "CALL app.sell(0.07)")
	s.mergesAll("try", "main", repo.MergeOptions{Strict: true})
	s.branch("more")
	s.does("try", "CALL app.sell(600)")
	s.gives(s.merge("try", "more", repo.MergeOptions{Consistent: true}).Conflicts[0].Kind, "overflow")
	s.revert(sold, repo.RevertOptions{})
	s.does("main", "UPDATE day SET late = true, cold = 0.5", "DELETE FROM day")
	s.revert("main", repo.RevertOptions{})
	s.gives(s.query("main", "SELECT sales, late, cold FROM day"), "10.17|true|0.5\n")
	s.verify()
}

// TestAlterStatementsMerge: a rename, a drop and a change of type each merge with what the other branch did to other parts. The
// calls that used the changed column are excluded.
func TestAlterStatementsMerge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const (
		retype = "ALTER TABLE book ALTER COLUMN price TYPE DECIMAL(8,2) USING price / 100.0"
		rename = "ALTER TABLE book RENAME COLUMN price TO cost"
		year   = "ALTER TABLE book ADD COLUMN year INTEGER"
		cents  = "UPDATE book SET price = 1250"
		title  = "UPDATE book SET title = 'Kim'"
	)
	steps := func(list ...string) []string { return list }
	for name, c := range map[string]struct {
		main, try    []string
		stops        bool
		want, byCell string // byCell is empty if that merge is refused
	}{
		"cents and a DECIMAL":      {steps(retype), steps(cents, title), false, "1|Kim|12.50\n", ""},
		"a type and a new column":  {steps(year, "UPDATE book SET year = 1815"), steps(retype, "UPDATE book SET price = price + 1"), false, "1|Emma|1.12|1815\n", ""},
		"a rename and an index":    {steps(rename), steps("CREATE INDEX by_price ON book (price)", cents, title), false, "1|Kim|1250\n", "1|Kim|1250\n"},
		"a reused name":            {steps(rename, "ALTER TABLE book ADD COLUMN price INTEGER"), steps(cents), false, "1|Emma|1250|<nil>\n", "1|Emma|1250|<nil>\n"},
		"a table and its referrer": {steps("CREATE TABLE loan (book INTEGER PRIMARY KEY REFERENCES book)", title), steps("ALTER TABLE book RENAME TO tome", "UPDATE tome SET price = 3", "ALTER TABLE tome RENAME TO book"), false, "1|Kim|3\n", "1|Kim|3\n"},
		"a drop and a new column":  {steps("ALTER TABLE book DROP COLUMN price"), steps(year, "UPDATE book SET year = 1815"), false, "1|Emma|1815\n", "1|Emma|1815\n"},
		"a drop and a value":       {steps("ALTER TABLE book DROP COLUMN price"), steps(cents), true, "1|Emma\n", ""},
		"a longer text":            {steps("ALTER TABLE book ALTER COLUMN title TYPE VARCHAR(20)"), steps(title), false, "1|Kim|12\n", "1|Kim|12\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := bookstores(t, "DIALECT 2;\nCREATE TABLE book (id INTEGER PRIMARY KEY, title VARCHAR(9), price INTEGER);\n")
			s.does("main", c.main...)
			s.does("try", c.try...)
			s.branch("cells")
			if c.stops {
				s.wants(fault.ReplayDiffers, second(s.Merge(ctx, s.key, "try", repo.MergeOptions{})))
			} else {
				s.mergesAll("try", "main", repo.MergeOptions{})
			}
			s.gives(s.query("main", "SELECT * FROM book"), c.want)
			if c.byCell == "" {
				s.wants(fault.NotMergeableByCell, second(s.Merge(ctx, s.key, "try", repo.MergeOptions{Into: "cells", Consistent: true})))
			} else {
				s.mergesAll("try", "cells", repo.MergeOptions{Consistent: true})
				s.gives(s.query("cells", "SELECT * FROM book"), c.byCell)
			}
			s.verify()
		})
	}
}

// TestRefusalsShowTypedValues: the explanation has the statement as it was written, and values as a query shows them.
func TestRefusalsShowTypedValues(t *testing.T) {
	t.Parallel()
	s := begin(t, repo.Options{})
	s.does("", `DIALECT 2;
CREATE TABLE acc (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), due DATE UNIQUE, open BOOLEAN DEFAULT true, sum DECIMAL(6,2) CHECK (sum >= 0.5));
CREATE ACTION add(:due DATE, :n DECIMAL(6,2)) PUBLIC AS BEGIN
  REQUIRE (SELECT coalesce(sum(sum), 0) FROM acc WHERE due < :due + 1) + :n < 100;
  INSERT INTO acc (due, sum) VALUES (:due, :n / 2);
END;`, "CALL app.add('2026-03-01', 19)")
	for sql, want := range map[string][]string{
		"CALL app.add('2026-03-02', 0.5)": {":n = 0.50", "acc would have: due='2026-03-02' open=true sum=0.25", "VALUES (:due, :n / 2)"},
		"CALL app.add('2026-03-01', 2)":   {"due='2026-03-01' open=true sum=9.50"},
		"CALL app.add('2026-03-02', 95)":  {"coalesce(sum(sum), 0) = 9.50", "open=true sum=9.50"},
	} {
		var report sqlcontract.Report
		s.Observe(report.Observe)
		if _, err := s.Exec(ctx, s.key, "", sql); err == nil || report.Refusal == nil {
			t.Fatal(sql, err)
		}
		for _, text := range want {
			if got := report.Refusal.String(); !strings.Contains(got, text) || strings.Contains(got, "aergo_") {
				t.Errorf("%s: no %q in\n%s", sql, text, got)
			}
		}
	}
}

// TestKeysWithSeveralForms: 1.5 and 1.50 are one key, so the history and the proof of either are those of the row.
func TestKeysWithSeveralForms(t *testing.T) {
	t.Parallel()
	s := begin(t, repo.Options{})
	s.does("", "DIALECT 2; CREATE TABLE rate (n NUMERIC, per INTERVAL, PRIMARY KEY (n, per));", "INSERT INTO rate VALUES (1.50, '1 day')")
	s.gives(s.query("", "SELECT count(*) FROM history('app.rate', '1.5', '24 hours')"), "1\n")
	if _, err := s.ProveRow(ctx, s.key, "", "app", "rate", []any{"1.5", "24 hours"}); err != nil {
		t.Error(err)
	}
	if _, err := s.ProveRow(ctx, s.key, "", "app", "rate", []any{"2", "1 day"}); err == nil || !strings.Contains(err.Error(), "cannot be proven") {
		t.Errorf("the proof of absence gives %v", err)
	}
}
