package auditreport

import (
	"bytes"
	"encoding/csv"
	"errors"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// reportOf returns a report whose one change sets cells to the values.
func reportOf(values ...any) *Report {
	const hostile = `"><img src=x>`
	ch := change{Number: 1, Time: timeOf(1e12), Kind: "ad-hoc SQL", Signer: hostile, Message: hostile, Text: hostile, Route: hostile}
	for i, v := range values {
		id := int64(i)
		ch.addRow(ledger.RowDiff{Contract: "c", Table: hostile, Key: []any{id}, Columns: []string{"id", hostile}, Old: []any{id, erased}, New: []any{id, valueOf(v)}})
	}
	r := &Report{Scope: hostile, Facts: [][2]string{{"Owner", hostile}}, NotProven: []string{hostile}, Changes: []change{ch}, lists: newLists()}
	r.Claims = Claims{Verdict: hostile, Outcome: hostile}
	r.contracts.add(ch.Time, int64(1), hostile, hostile, int64(1), hostile, objectstore.Hash{}, sourceDiff("+"+hostile+"\n"))
	return r
}

func encode(t testing.TB, f Format, r *Report) []byte {
	t.Helper()
	file, err := f.Encode(r)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

const newValueColumn = 9

func TestTextStaysTextInAPage(t *testing.T) {
	page := string(encode(t, htmlFormat, reportOf("<img>", "<img>\x00", "a\u202eb", nil, "NULL")))
	if strings.Contains(page, "<img") {
		t.Error("a text has become an element")
	}
	for _, want := range []string{"<td>&lt;img&gt;</td>", `a\u202eb`, "<td><i>NULL</i></td>", "<td>NULL</td>"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

func TestLibreOfficeReadsExactValues(t *testing.T) {
	if os.Getenv("AERGO_SPREADSHEET") == "" {
		t.Skip("it needs LibreOffice, which CI does not install: make spreadsheet")
	}
	values := map[string]any{
		"=1+1": "=1+1", "@SUM(A1)": "@SUM(A1)", "007": "007", "two\nlines": "two\nlines", "한글 😀": "한글 😀", "NULL": nil, "(empty text)": "",
		`"a\x00\xff"`: "a\x00\xff", `"\x5fx000D_"`: "_x000D_", `"a "`: "a ", "0x01ff": []byte{1, 255}, "0.30000000000000004": 0.30000000000000004,
		"9223372036854775807": int64(math.MaxInt64), "-9007199254740993": int64(-1<<53 - 1), "999999999999999": int64(1e15 - 1),
		"0.10": decimal.New(10, 2), "1234567890123456.78": decimal.New(123456789012345678, 2),
	}
	want, dir := slices.Sorted(maps.Keys(values)), t.TempDir()
	file := encode(t, workbookFormat, reportOf(slicesx.Map(want, func(text string) any { return values[text] })...))
	if err := os.WriteFile(filepath.Join(dir, "r.xlsx"), file, 0o600); err != nil {
		t.Fatal(err)
	}
	convert := exec.Command("soffice", "-env:UserInstallation=file://"+dir, "--headless", "--convert-to", "csv:Text - txt - csv (StarCalc):44,34,76,1,,0,false,true,true,false,false,-1", "r.xlsx")
	convert.Dir = dir
	out, err1 := convert.CombinedOutput()
	text, err2 := os.ReadFile(filepath.Join(dir, "r-Values.csv"))
	rows, err3 := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err := errors.Join(err1, err2, err3); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if got := slicesx.Map(rows[1:], func(row []string) string { return row[newValueColumn] }); !slices.Equal(got, want) {
		t.Errorf("LibreOffice shows\n%q, want\n%q", got, want)
	}
}

func TestAWorkbookContinuesAtItsLimits(t *testing.T) {
	long := strings.Repeat("😀", 40_000) // each counts twice, so it needs three cells
	var file bytes.Buffer
	if err := writeSheets(&file, reportOf("first", long, "last"), 3); err != nil {
		t.Fatal(err)
	}
	book, err := excelize.OpenReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	defer book.Close()
	var starts, text string
	for _, sheet := range []string{"Values", "Values 2", "Values 3"} {
		rows, err := book.GetRows(sheet)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range rows[1:] {
			starts, text = starts+row[0], text+row[newValueColumn]
		}
	}
	if starts != "11(continued)(continued)1" || text != "first"+long+"last" {
		t.Errorf("the rows begin with %s, and have %d bytes", starts, len(text))
	}
}

func TestAComparisonQuotesTheRowThatDiffers(t *testing.T) {
	for _, f := range []Format{htmlFormat, workbookFormat} {
		computed := encode(t, f, reportOf("true"))
		if err := f.compare(encode(t, f, reportOf("true")), computed); err != nil {
			t.Errorf("equal reports: %v", err)
		}
		if err := f.compare(encode(t, f, reportOf("forged")), computed); err == nil || !strings.Contains(err.Error(), "| forged") {
			t.Errorf("a forged value: %v", err)
		}
	}
}

func FuzzReadReport(f *testing.F) {
	page, book := encode(f, htmlFormat, reportOf("a")), encode(f, workbookFormat, reportOf("a"))
	f.Add(page)
	f.Add(book)
	f.Add(recipePattern().Find(page))
	f.Add(append(slices.Clone(page), '\n'))
	f.Fuzz(func(t *testing.T, file []byte) {
		if (comparePages(file, page) == nil) != bytes.Equal(file, page) {
			t.Error("pages must match exactly if they are equal")
		}
		if r, err := findRecipe(file); err == nil {
			if _, err := r.encode(); err != nil {
				t.Error(err)
			}
		}
		if _, err := workbookRecipe(file); err != nil && compareWorkbooks(file, book) == nil {
			t.Errorf("a workbook matches without a recipe: %v", err)
		}
	})
}
