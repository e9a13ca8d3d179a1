package importer

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/export"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// reimport imports a file into the contract called file, and returns the result with the notes.
func reimport(t *testing.T, r *repo.Repository, load LoadOptions, o Options, name, content string) (Loaded, string) {
	t.Helper()
	o.Contract = "file"
	if err := o.Target(t.Context(), r, load.Branch, name); err != nil {
		t.Fatal(err)
	}
	f, err := Read(t.Context(), name, []byte(content), o)
	if err != nil {
		t.Fatalf("%v\n%.600q", err, content)
	}
	loaded, err := f.Load(t.Context(), r, load)
	if err != nil {
		t.Fatalf("%v\n%.600q", err, content)
	}
	return loaded, fmt.Sprint(f.Draft.Notes)
}

type unclosed struct{ io.Writer }

func (unclosed) Close() error { return nil }

// exportOf returns the export of the contract called file.
func exportOf(t *testing.T, r *repo.Repository, format export.Format, originalHeaders bool) string {
	t.Helper()
	c, _, err := r.Ledger().Contract("", "file")
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	job := export.Job{Repo: r, Contracts: []*sqlcontract.Contract{c}, Format: format, OriginalHeaders: originalHeaders}
	job.Create = func(string) (io.WriteCloser, error) { return unclosed{&out}, nil }
	if _, err := export.Run(t.Context(), job); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// downloadOf returns the table file.t as its page offers it in CSV.
func downloadOf(t *testing.T, r *repo.Repository) string {
	t.Helper()
	rows, err := r.Query(t.Context(), "", "SELECT * FROM file.t")
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	text := strings.Join(rows.Columns(), ",") + "\n"
	for rows.Next() {
		text += jsonview.PageDownload(false)(rows.Values())
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return text
}

// resaved returns a CSV as a program saves it that knows no NULL and one kind of line break.
func resaved(t *testing.T, text string) string {
	t.Helper()
	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := csv.NewWriter(&out).WriteAll(records); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

var (
	awkwardHeaders = []string{
		"Margin %", "Margin $", "margin", "margin_2", "緯度", "纬度", "Dup", "Dup", `a "b"`, "x\ny", "-- c", "=1+1", "'=1+1", "", "2024", "7", "2026-01-31", "a;b", "a, b", "Total",
	}
	awkwardTexts = []string{
		"NA", "NULL", "Total", "Source: the office", "=1+1", "- closed", "'quoted", "'=1+1", "@a", " lead", "trail ", "a\nb", "c\r\nd", "\tx", "007", "1234567890123456789",
		"1.200", "3/4/26", "true", `a"b`, "a;b", "é😀", "_x0041_", "%", "+1-2", "-1:2",
	}
	awkwardValues = map[string][]string{
		"INTEGER":       {"0", "1998", "-5", "9223372036854775807"},
		"DECIMAL(30,3)": {"1.200", "85", "-123456789012345678901234.567"},
		"DECIMAL":       {"1.200", "85", "-7.50"},
		"REAL":          {"1.234", "0.30000000000000004", "1e300", "-1.5e-7"},
		"BOOLEAN":       {"true", "false"},
		"DATE":          {"'2026-03-04'", "'1815-06-18'", "'9999-12-31'"},
		"TIMESTAMP":     {"'2026-03-04 00:00:00'", "'2026-03-04 10:11:12.123456'", "'9999-12-31 23:59:59'"},
		"TIMESTAMPTZ":   {"'2026-03-04 10:00+02'"},
		"TIME":          {"'10:11:12.5'", "'00:00'"},
		"INTERVAL":      {"'-1 day -02:00'", "'30:00'"},
		"JSON":          {`'{"a": [1.10, "x"]}'`, "'-1e5'", "'null'"},
		"BLOB":          {"x'00ff'", "x''"},
	}
)

func textLiteral(text string) string {
	return strings.ReplaceAll(literal(text), "\r", "' || char(13) || '")
}

// awkwardContract returns a contract whose table t has random headers and types, and the INSERT of its rows. One cell is 'before'.
func awkwardContract(rnd *rand.Rand) (source, insert string) {
	types := []string{"TEXT", "TEXT", "TEXT"}
	all := slices.Sorted(maps.Keys(awkwardValues))
	for range rnd.IntN(5) {
		types = append(types, all[rnd.IntN(len(all))])
	}

	var fields []string
	for _, i := range rnd.Perm(len(awkwardHeaders))[:len(types)] {
		fields = append(fields, awkwardHeaders[i])
	}
	names := rename("column", fields...)
	source = "DIALECT 2;\n-- Files for t are read with --decimal-mark comma --header-row 3\nCREATE TABLE t (\n"
	for i, name := range names {
		source += name + " " + types[i] + "," + headers.Comment(fields[i]) + "\n"
	}
	source += "size INTEGER GENERATED ALWAYS AS (length(" + names[0] + ")), PRIMARY KEY (" + names[0] + "));\n"

	var rows []string
	texts := append([]string{"", " ", `\N`, "a\rb"}, awkwardTexts...)
	for n, key := range rnd.Perm(len(awkwardTexts))[:1+rnd.IntN(8)] {
		row := []string{textLiteral(awkwardTexts[key])}
		for _, typ := range types[1:] {
			switch {
			case n == 0 && len(row) == 1:
				row = append(row, "'before'")
			case rnd.IntN(3) == 0:
				row = append(row, "NULL")
			case typ == "TEXT":
				row = append(row, textLiteral(texts[rnd.IntN(len(texts))]))
			default:
				row = append(row, awkwardValues[typ][rnd.IntN(len(awkwardValues[typ]))])
			}
		}
		rows = append(rows, "("+strings.Join(row, ", ")+")")
	}
	return source, "INSERT INTO file.t VALUES " + strings.Join(rows, ", ")
}

// Each way out comes back without a change, and with one edited cell it changes that cell.
func TestOutEditIn(t *testing.T) {
	tier.Slow(t)
	rnd := rand.New(rand.NewPCG(seed.New(t), 1))
	for range 6 {
		source, insert := awkwardContract(rnd)
		r, o := deployedBooks(t, source)
		if _, err := r.Exec(t.Context(), o.Key, "", insert); err != nil {
			t.Fatal(err)
		}
		o.Other = Replace
		want := query(t, r, "SELECT * FROM file.t")
		texts := []string{exportOf(t, r, export.CSV, false), exportOf(t, r, export.CSV, true), downloadOf(t, r), resaved(t, downloadOf(t, r))}
		for way, content := range append([]string{exportOf(t, r, export.Workbook, false), exportOf(t, r, export.Workbook, true)}, texts...) {
			loaded, notes := reimport(t, r, o, Options{}, "t", content)
			if got := query(t, r, "SELECT * FROM file.t"); got != want || loaded.Calls > 0 {
				t.Fatalf("way %d gives\n%q, want\n%q\n%s\n%s", way, got, want, notes, source)
			}
		}

		edited := strings.Replace(texts[rnd.IntN(len(texts))], "before", "after", 1)
		_, notes := reimport(t, r, o, Options{}, "t", edited)
		if got, want := query(t, r, "SELECT * FROM file.t"), strings.Replace(want, "before", "after", 1); got != want {
			t.Fatalf("%q gives\n%q, want\n%q\n%s\n%s", edited, got, want, notes, source)
		}
	}
}

func TestAlterationsAreUndoneOnlyIfTheFileShowsThem(t *testing.T) {
	for _, c := range []struct{ name, stored, file, want, note string }{
		{"an edited download", "1,- closed\n2,'=x\n", "1,'- open\n2,'=y\n3,'@new\n", "1 - open|2 '=y|3 @new", "is removed (2 cells"},
		{"an edited raw export", "1,- closed\n2,a\n", "1,- closed\n2,'=x\n", "1 - closed|2 '=x", "is stored"},
		{"no stored formula", "1,a\n", "1,'=x\n", "1 '=x", "is stored"},
		{"dropped zeros", "1,007\n2,1234567890123456789\n", "1,7\n2,1.23456789012346E+018\n", "1 007|2 1234567890123456789", "leading zeros"},
		{"one corrected code", "1,007\n2,008\n", "1,7\n2,008\n", "1 7|2 008", ""},
		{"one cleared text", "1,\"\"\n2,\"\"\n3,a\n", "1,\n2,\"\"\n3,a\n", "1 <nil>|2|3 a", ""},
	} {
		r, o := books(t)
		o.Other = Update
		reimport(t, r, o, Options{Key: []string{"id"}}, "t.csv", "id,v\n"+c.stored)
		_, notes := reimport(t, r, o, Options{}, "t.csv", "id,v\n"+c.file)
		if got := query(t, r, "SELECT * FROM file.t"); got != c.want || !strings.Contains(notes, c.note) {
			t.Errorf("%s gives %q, want %q; notes: %s", c.name, got, c.want, notes)
		}
	}
}
