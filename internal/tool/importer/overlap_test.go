package importer

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/repo"
)

// A bank has many equal postings. Its statements cover random periods in either order, and the last one has all days.
func TestOverlappingStatementsGiveTheBanksPostings(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 3))
	for dialect := 1; dialect <= 2; dialect++ {
		var days [28][]string
		for day := range days {
			for range 1 + random.IntN(3) {
				days[day] = append(days[day], fmt.Sprintf("%02d.02.2026;Tea;-%d,50\n", day+1, 1+random.IntN(2)))
			}
		}
		r, o := books(t)
		covered := map[int]bool{}
		for round, want := 0, 0; round < 7; round++ {
			from := random.IntN(20)
			to := from + 1 + random.IntN(8)
			if round == 6 {
				from, to = 0, len(days)
			}
			lines := slices.Concat(days[from:to]...)
			if round%2 == 1 {
				slices.Reverse(lines)
			}
			for day := from; day < to; day++ {
				if !covered[day] {
					covered[day], want = true, want+len(days[day])
				}
			}
			_, err := open(t, csvOf(t, "day;text;amount\n"+strings.Join(lines, "")), Options{Dialect: dialect}).Load(t.Context(), r, o)
			if got := query(t, r, "SELECT count(*) FROM file.file"); err != nil || got != fmt.Sprint(want) {
				t.Fatalf("dialect %d, days %d to %d: %s postings, want %d; %v", dialect, from+1, to, got, want, err)
			}
		}
	}
}

func TestStatementsOfTwoBranchesMerge(t *testing.T) {
	r, o := books(t)
	loadTwice(t, r, o, csvOf(t, "day,amount\n2026-01-01,1.00\n"))
	if _, err := r.CreateBranch("site", "main", o.Key, false); err != nil {
		t.Fatal(err)
	}
	loadTwice(t, r, o, csvOf(t, "day,amount\n2026-02-01,2.00\n"))
	loadTwice(t, r, LoadOptions{Key: o.Key, Branch: "site"}, csvOf(t, "day,amount\n2026-03-01,4.00\n"))
	if _, err := r.Merge(t.Context(), o.Key, "site", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	loadTwice(t, r, o, csvOf(t, "day,amount\n2026-04-01,8.00\n"))
	if got := query(t, r, "SELECT sum(amount), count(*) FILTER (WHERE row_number <= 3) FROM file.file"); got != "15.00 3" {
		t.Error(got)
	}
}

func TestLaterFilesMeetTheirColumns(t *testing.T) {
	r, o := books(t)
	asText, _ := ParseType("ref=TEXT")
	for _, c := range []struct {
		file  string
		types []StatedType
	}{
		{file: "day;ref;memo;paid;fee ($);fee (%)\n2026-03-01;12;\"\";\"\";10;1\n"},
		{file: "day;ref;memo;paid;fee (%);fee ($)\n2026-03-01;12;;;1;10\n2026-03-02;13;;1.200,50;2;20\n"},
		{"day;ref;memo;paid;fee ($);fee (%)\n2026-03-02;13;;1200,5;20;2\n2026-03-03;014;x;;30;3\n", []StatedType{asText}},
		{file: `{"day": "2026-03-04", "paid": 0.25}`},
	} {
		if _, err := open(t, csvOf(t, c.file), Options{Types: c.types}).Load(t.Context(), r, o); err != nil {
			t.Fatalf("%q: %v", c.file, err)
		}
	}
	if got, want := query(t, r, "SELECT count(*), group_concat(ref), sum(paid), sum(fee) FROM file.file"), "4 12,13,014 1200.75 60"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAppendAnotherDatabase(t *testing.T) {
	r, o := books(t)
	o.Other = Append
	for _, month := range []string{"jan", "feb"} {
		if _, err := open(t, database(t, "CREATE TABLE t (m TEXT); INSERT INTO t VALUES ('"+month+"')"), Options{}).Load(t.Context(), r, o); err != nil {
			t.Fatal(err)
		}
	}
	if got := query(t, r, "SELECT * FROM file.t"); got != "1 jan|2 feb" {
		t.Error(got)
	}
}
