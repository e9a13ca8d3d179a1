package webui

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// explored is a ledger with the contract music, whose pages alice reads.
type explored struct{ *shop }

func explore(t *testing.T, source string, statements ...string) explored {
	t.Helper()
	e := explored{open(t)}
	if _, err := e.Deploy(t.Context(), keyOf("alice"), "", "music", source); err != nil {
		t.Fatal(err)
	}
	for _, sql := range statements {
		e.exec(sql)
	}
	return e
}

// exploreSongs has 250 songs. Every fifth is by the first of two artists.
func exploreSongs(t *testing.T) explored {
	return explore(t, `DIALECT 1;
CREATE TABLE artist (id INTEGER PRIMARY KEY, name TEXT);
CREATE TABLE song (id INTEGER PRIMARY KEY, title TEXT, artist INTEGER REFERENCES artist, plays INTEGER);`,
		"INSERT INTO music.artist VALUES (1, '<i>Loud</i>'), (2, 'Quiet')",
		"INSERT INTO music.song "+series(1, 250)+" SELECT n, 'Song ' || n, iif(n % 5 = 0, 1, 2), 0 FROM series")
}

func series(first, last int) string {
	return fmt.Sprintf("WITH RECURSIVE series(n) AS (SELECT %d UNION ALL SELECT n + 1 FROM series WHERE n < %d)", first, last)
}

func (e explored) exec(sql string) {
	e.Helper()
	if _, err := e.Exec(e.Context(), keyOf("alice"), "", sql); err != nil {
		e.Fatal(err)
	}
}

// sees returns a page, which must have all the texts and no markup from the data.
func (e explored) sees(path string, texts ...string) string {
	e.Helper()
	status, page := e.get("alice", path)
	_, page, _ = strings.Cut(page, "<main")
	if status != http.StatusOK || strings.Contains(page, "<i>") {
		e.Fatalf("%s: status %d\n%s", path, status, page)
	}
	for _, text := range texts {
		if !strings.Contains(page, text) {
			e.Fatalf("%s lacks %q:\n%s", path, text, page)
		}
	}
	return page
}

var anchors = regexp.MustCompile(`(?s)<a [^>]*?href="([^"]*)(.*?)</a>`)

// follow opens the first link of a page that has the label.
func (e explored) follow(page, label string, texts ...string) string {
	e.Helper()
	for _, a := range anchors.FindAllStringSubmatch(page, -1) {
		if strings.Contains(a[2], label) {
			path, _, _ := strings.Cut(html.UnescapeString(a[1]), "#")
			return e.sees(path, texts...)
		}
	}
	e.Fatalf("no link %q:\n%s", label, page)
	return ""
}

func TestExploreByLinks(t *testing.T) {
	e := exploreSongs(t)
	songs := e.follow(e.sees("/shop/tables", "250 rows"), "song", "Page 1 of 3")
	e.follow(songs, "Last", "Page 3 of 3", "Song 201<", "Song 250<")
	artist := e.follow(songs, "Loud", ">artist</a>", `"count">50<`)
	filtered := e.follow(artist, "song", ">50 of 250 rows")
	e.follow(filtered, "Remove the filter", ">250 rows")

	early := e.sees("/shop/tables/music/song?facet=artist&column=id&sign=at+most&value=200", "200 of 250 rows", `"number">160</span>`)
	e.follow(early, "Quiet", "160 of 250 rows", "id at most 200", "artist is 2")
	e.follow(e.sees("/shop/search?q=24+SONG", "Song 124<"), "Show all matches", "13 of 250 rows")
	e.exec("UPDATE music.song SET plays = 1200 WHERE id = 3")
	e.sees("/shop/tables/music/song?column=plays&sign=at+least&value=1,200", ">1 of 250 rows", ">1200<")
	e.sees("/shop/search?q=%3Ci%3E", "Loud")
}

func TestExploreThePast(t *testing.T) {
	e := exploreSongs(t)
	e.sees("/shop/tables/music/song", ">250 rows")
	e.exec("DELETE FROM music.song WHERE id > 120")
	e.exec("UPDATE music.artist SET name = 'Silent' WHERE id = 2")
	e.sees("/shop/tables/music/song", ">120 rows", "Silent")
	e.follow(e.sees("/shop/tables/music/song?at=main~2", ">250 rows"), "Quiet", `"count">200<`)
}

func TestActivityFollowsTheBranch(t *testing.T) {
	e := exploreSongs(t)
	calls := func(at string) int {
		var a Activity
		_, text := e.get("alice", "/shop/activity.json?at="+at)
		if err := json.Unmarshal([]byte(text), &a); err != nil {
			t.Fatal(err)
		}
		return a.Calls
	}
	before := calls("main")
	e.exec("DELETE FROM music.song")
	if now, then := calls("main"), calls("main~1"); now != before+1 || then != before {
		t.Errorf("%d calls have become %d, and %d a block earlier", before, now, then)
	}
}

func TestExploreTheHistoryOfACell(t *testing.T) {
	e := exploreSongs(t)
	e.exec("UPDATE music.song SET title = 'Hit' WHERE id = 7")
	for range historyLines {
		e.exec("UPDATE music.song SET plays = plays + 1 WHERE id = 7")
	}
	row := e.sees("/shop/rows/music/song?key=7", "There are older changes")
	cell := e.follow(row, "History of title", "<del>Song 7</del> → <ins>Hit</ins>")
	if n := strings.Count(cell, `class="when"`); n != 2 {
		t.Errorf("the title has %d changes, want 2", n)
	}
}

// TestExploreEveryType uses each type as a key, a foreign key, a facet and a filter.
func TestExploreEveryType(t *testing.T) {
	tier.Slow(t)
	for kind, value := range map[string]string{
		"TEXT": "''", "INTEGER": "9007199254740993", "BLOB": "x'00ff'", "DECIMAL(30,2)": "123456789012345678901.50", "BOOLEAN": "true",
		"DATE": "'2026-03-01'", "TIMESTAMPTZ": "'2026-03-01 12:00:00+09'", "UUID": "'123e4567-e89b-12d3-a456-426614174000'",
	} {
		t.Run(kind, func(t *testing.T) {
			const source = `DIALECT 2;
CREATE TABLE "Parent" ("Key" %[1]s PRIMARY KEY, name TEXT);
CREATE TABLE child (id INTEGER PRIMARY KEY, "Of" %[1]s REFERENCES "Parent", weight REAL DEFAULT 0.1, notes JSON DEFAULT '{"a": 1}');`
			e := explore(t, fmt.Sprintf(source, kind), `INSERT INTO music."Parent" VALUES (`+value+", 'Mother')",
				`INSERT INTO music.child (id, "Of") VALUES (1, `+value+"), (2, "+value+"), (3, NULL)")
			facet := e.sees("/shop/tables/music/child?facet=Of&facet=weight&facet=notes")
			e.follow(facet, "Mother", "2 of 3 rows")
			e.follow(facet, "(no value)", "1 of 3 rows")
			e.follow(facet, "0.1", "3 of 3 rows")
			e.follow(facet, ": 1}", "3 of 3 rows")
			parent := e.follow(e.sees("/shop/rows/music/child?key=1"), "Mother")
			e.follow(parent, "child", "2 of 3 rows")
			e.sees("/shop/search?q=moth", "Mother")
			e.sees("/shop/search?q=0.1", ">child <")
		})
	}
}

func TestExploreSaysWhatItLeftOut(t *testing.T) {
	tier.Slow(t)
	e := explore(t, "DIALECT 1; CREATE TABLE play (id INTEGER PRIMARY KEY, place TEXT);")
	for n := 0; n < browse.ScanRows; n += 10_000 {
		e.exec("INSERT INTO music.play " + series(n+1, n+10_000) + " SELECT n, 'home' FROM series")
	}
	e.exec("INSERT INTO music.play VALUES (1000000, 'stage')")
	e.sees("/shop/search?q=stage", "only the first 50,000 rows", "None of the rows")
	e.sees("/shop/tables/music/play?search=stage", "1 of 50,001 rows")
	e.sees("/shop/tables/music/play?facet=place", "in the first 50,000 rows")
	e.sees("/shop/tables/music/play?search=home&count=all", ">50,000 of 50,001 rows", "Page 1 of 500")

	// A remembered order is not used after a change.
	e.sees("/shop/tables/music/play?sort=-place", "stage")
	e.exec("UPDATE music.play SET place = 'zoo' WHERE id = 40000")
	e.sees("/shop/tables/music/play?sort=-place", "zoo")
}

func TestExploreAsData(t *testing.T) {
	e := exploreSongs(t)
	const selection = "?search=24&column=artist&sign=is&value=1&column=id&sign=more+than&value=240"
	if _, got := e.get("alice", "/shop/tables/music/song.csv"+selection); got != "id,title,artist,plays\n245,Song 245,1,0\n" {
		t.Errorf("CSV: %q", got)
	}
	var got struct {
		Table           string
		Rows            [][]any
		Matching, Total int
	}
	_, text := e.get("alice", "/shop/tables/music/song.json"+selection)
	if err := json.Unmarshal([]byte(text), &got); err != nil || fmt.Sprint(got) != "{music.song [[245 Song 245 1 0]] 1 250}" {
		t.Errorf("JSON: %v %s", err, text)
	}
}

func TestExploreRefusals(t *testing.T) {
	e := exploreSongs(t)
	for query, want := range map[string]string{
		"column=artist&sign=at+most&value=Loud":               "which has numbers",
		"facet=mood":                                          "has no column mood",
		"column=id&sign=near&value=1":                         "is not a comparison",
		"column=id&sign=is&value=1&column=title":              "incomplete filter",
		strings.Repeat("facet=id&", 7):                        "at most 6 columns",
		strings.Repeat("column=id&sign=is&value=1&", 33):      "at most 32 filters",
		"search=" + url.QueryEscape(strings.Repeat("a ", 11)): "at most 10 words",
	} {
		if status, page := e.get("alice", "/shop/tables/music/song?"+query); status/100 != 4 || !strings.Contains(page, want) {
			t.Errorf("%s: status %d, want %q in\n%s", query, status, want, page)
		}
	}
}
