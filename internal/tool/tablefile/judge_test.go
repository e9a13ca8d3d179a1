package tablefile

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// alwaysCompute is the setting with which LibreOffice computes all formulas when it opens a workbook, as Ctrl+Shift+F9 does.
const alwaysCompute = `<oor:items xmlns:oor="http://openoffice.org/2001/registry"><item oor:path="/org.openoffice.Office.Calc/Formula/Load">` +
	`<prop oor:name="OOXMLRecalcMode"><value>0</value></prop></item></oor:items>`

func run(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
}

// saveWithLibreOffice opens the workbooks and saves them in a new folder, which it returns.
func saveWithLibreOffice(t *testing.T, books []string, settings string) string {
	profile, folder := t.TempDir(), t.TempDir()
	if settings != "" {
		must(0, os.Mkdir(filepath.Join(profile, "user"), 0o700))
		must(0, os.WriteFile(filepath.Join(profile, "user", "registrymodifications.xcu"), []byte(settings), 0o600))
	}
	run(t, "soffice", append([]string{"-env:UserInstallation=file://" + profile, "--headless", "--convert-to", "xlsx", "--outdir", folder}, books...)...)
	return folder
}

// TestWorkbooksOfOtherPrograms reads what XlsxWriter and openpyxl write, and what LibreOffice makes of that with and without computing it.
func TestWorkbooksOfOtherPrograms(t *testing.T) {
	if os.Getenv("AERGO_SPREADSHEET") == "" {
		t.Skip("it needs LibreOffice, XlsxWriter and openpyxl, which CI does not install: make spreadsheet")
	}
	books := map[string]struct {
		rows, note string
		uncomputed string // the first cell with a formula that a row needs
	}{
		"products":          {rows: "a|12.5|4|50 b|3.5|0|0", uncomputed: "D2"},
		"lookups":           {rows: "a|1 b|0", uncomputed: "B2"},
		"total":             {rows: "a|2 b|3", note: "row 4 is left out (a total)"},
		"shifts":            {rows: "a|18:00:00 b|24:00:00 c|30:00:00 d|-03:00:00", note: "cell B3"},
		"durations":         {rows: "a|30:00:00 b|-02:00:00 c|36:00:00 d|48:00:00"},
		"dates":             {rows: "a|2026-03-04 b|1850-01-02"},
		"dates_1904":        {rows: "a|2026-03-04 b|1904-01-20"},
		"shifts_1904":       {rows: "a|18:00:00 b|30:00:00 c|-03:00:00", note: "cell B3"},
		"day_zero":          {rows: "a|2026-03-04 b|0 c|20260304", note: "cell B3"},
		"day_zero_1904":     {rows: "a|2026-03-04 b|0", note: "cell B3"},
		"error":             {rows: "a|1 b|#DIV/0!", note: "cell B3", uncomputed: "B3"},
		"one_currency":      {rows: "a|1234.50 b|-3.00", note: "without its €"},
		"two_currencies":    {rows: "a|1234.50 € b|3.00 $", note: "cell B3"},
		"percent":           {rows: "a|0.19 b|0.075", note: "19% in cell B2"},
		"percent_or_amount": {rows: "a|10% b|5.00 $", note: "cell B3"},
		"lists":             {rows: "a|3 b|2,4", note: "row 3"},
		"footnote":          {rows: "a|1 b|2", note: "row 5 is left out"},
		"declared":          {rows: "a|1 b|2", note: "D1"},
	}

	written := t.TempDir()
	run(t, "/usr/bin/python3", "testdata/workbooks.py", written)
	files := must(filepath.Glob(filepath.Join(written, "*.xlsx")))
	if len(files) != 2*len(books) {
		t.Fatalf("%d files for %d workbooks", len(files), len(books))
	}
	folders := map[string]string{"written": written, "saved": saveWithLibreOffice(t, files, ""), "computed": saveWithLibreOffice(t, files, alwaysCompute)}

	for state, folder := range folders {
		for _, path := range files {
			name := filepath.Base(path)
			t.Run(state+"/"+name, func(t *testing.T) {
				file := string(must(os.ReadFile(filepath.Join(folder, name))))
				book, writer, _ := strings.Cut(strings.TrimSuffix(name, ".xlsx"), ".")
				want := books[book]

				// Unless it is told to compute, LibreOffice keeps the zeros of XlsxWriter. Only arithmetic disproves them.
				keepsZeros := state == "saved" && writer == "xlsxwriter"
				switch {
				case want.uncomputed == "", state != "written" && !keepsZeros:
					expect(t, file, Options{}, want.rows)
					expectNote(t, file, want.note)
				case state == "written" || book == "products":
					expect(t, file, Options{}, "!cell "+want.uncomputed+": the file does not store the result")
				default:
					expectNote(t, file, "every formula has the result 0, first in cell "+want.uncomputed)
				}
			})
		}
	}
}
