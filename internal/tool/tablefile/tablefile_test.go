package tablefile

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

func tableOf(file string, o Options) (*Table, error) {
	sheets, err := Open(strings.NewReader(file), "file", o)
	if err != nil {
		return nil, err
	}
	return sheets[0].Read(context.Background(), o)
}

// rowsOf returns the rows of a file with | between fields and ~ for no value.
func rowsOf(file string, o Options) (string, error) {
	table, err := tableOf(file, o)
	if err != nil {
		return "", err
	}
	notations := make([]Notation, len(table.Columns))
	for i := range notations {
		if notations[i], err = table.Notation(i, Want{}); err != nil {
			return "", err
		}
	}
	var lines []string
	rows, err := table.Rows()
	for err == nil {
		var row Row
		if row, err = rows.Next(); err == io.EOF {
			return strings.Join(lines, " "), nil
		} else if row.Fault != "" {
			return "", fault.New(fault.ImportRefused, "", "%s", row.Fault)
		}
		var texts []string
		for i, f := range row.Fields {
			if f = notations[i].Read(f); f.Kind == Null {
				f.Text = "~"
			}
			texts = append(texts, f.Text)
		}
		lines = append(lines, strings.Join(texts, "|"))
	}
	return "", err
}

// expect compares the rows of a file, or a part of its error and advice if want begins with "!".
func expect(t *testing.T, file string, o Options, want string) {
	t.Helper()
	got, err := rowsOf(file, o)
	if cause, refused := strings.CutPrefix(want, "!"); refused {
		if f := fault.Of(err); f == nil || !strings.Contains(f.What+f.Next, cause) {
			t.Errorf("%.200q gives %s, %v; want a refusal with %q", file, got, err, cause)
		}
	} else if err != nil || got != want {
		t.Errorf("%.200q\ngives %s, %v\nwant  %s", file, got, err, want)
	}
}

// expectNote looks for a text in all that is said about a file.
func expectNote(t *testing.T, file, want string) {
	t.Helper()
	table, err := tableOf(file, Options{})
	if err != nil {
		t.Errorf("%.200q: %v", file, err)
		return
	}

	notes := table.Notes
	for _, l := range table.LeftOut {
		notes = append(notes, l.Describe(table.Unit))
	}
	for i := range table.Columns {
		n, err := table.Notation(i, Want{})
		if err != nil {
			t.Errorf("%.200q: %v", file, err)
		}
		notes = append(notes, n.Notes...)
	}
	if !strings.Contains(strings.Join(notes, "\n"), want) {
		t.Errorf("%.200q has the notes %q, want %q", file, notes, want)
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestSavedFilesGiveTheCleanRows(t *testing.T) {
	const (
		head, body = "day,town,zip,amount\n", "2026-01-31,Köln,01234,1234.50\n2026-02-03,Ulm,89073,-0.99\n"
		german     = "Tag;Ort;PLZ;Betrag\r\n31.01.2026;Köln;01234;1.234,50 €\r\n3.2.2026;Ulm;89073;0,99- €\r\n"
		one, two   = `{"day":"2026-01-31","town":"Köln","zip":"01234","amount":1234.50}`, `{"amount":-99e-2,"day":"2026-02-03","town":"Ulm","zip":"89073"}`
	)
	for _, file := range []string{
		head + body, body, "\ufeff" + head + body, german, strings.ReplaceAll(head+body, ",", ", "), head + strings.ReplaceAll(body, "\n", ",\n"),
		must(charmap.Windows1252.NewEncoder().String(german)),
		must(unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder().String(german)),
		"Konto:;DE02 1203\r\nVon:;01.01.2026\r\nBis:;28.02.2026\r\nKontostand:;5,00 EUR\r\n\r\n" + german + "Summe;;;1.233,51 €\r\n",
		"Sales\n" + head + body, "Sales,,,\n,,,\n" + head + body + ",,,\n,Total,,1233.51\n\nPrinted by the office\n", "When,Where,,\n" + head + body,
		head + strings.Replace(body, "\n", "\n  \n,,,\n"+head, 1) + ",,,1233.51\n",
		head + "-,,-,$\n" + body,
		head + ",,,(EUR)\n" + strings.Replace(body, "1234.50", "１２３４．５０", 1),
		head + "1/31/2026,Köln,01234,\"$1,234.50\"\n2/3/2026,Ulm,89073,($.99)\n",
		head + "\"Jan 31st, 2026\",Köln,01234,+1'234.50\n3-FEB-26,Ulm,89073,−0.99\n",
		head + "2026/1/31,Köln,01234,EUR 1 234.50\n2026년 2월 3일,Ulm,89073, EUR -0.99 \n",
		"[" + one + ",\n" + two + "]", one + "\r\n\n" + two, `{"count":2,"data":[` + one + "," + two + "]}", `{"postings":{"booked":[` + one + "," + two + "]}}",
	} {
		expect(t, file, Options{}, "2026-01-31|Köln|01234|1234.50 2026-02-03|Ulm|89073|-0.99")
	}
}

func TestAmbiguitiesAreAsked(t *testing.T) {
	for _, c := range []struct{ file, flag, value, want string }{
		{"a;n\nx;1.200\ny;85\n", "decimal-mark", "comma", "x|1200 y|85"},
		{"a,n\nx,1.200\ny,85\n", "decimal-mark", "point", "x|1.200 y|85"},
		{"a\tn\nx\t2,400\n", "decimal-mark", "point", "x|2400"},
		{"a,n\nx,\"2,400\"\n", "decimal-mark", "comma", "x|2.400"},
		{"a,d\nx,03/04/2026\ny,01/01/2026 2:05 PM\n", "date-order", "mdy", "x|2026-03-04 00:00:00 y|2026-01-01 14:05"},
		{"a,n\nx,1\ny,2\nTotal,4\n", "totals", "keep", "x|1 y|2 Total|4"},
		{"d,a,n\n2026-01-02,x,1\n,Closing balance,41\n", "totals", "skip", "2026-01-02|x|1"},
		{"a,b,n\nx,u,2\ny,v,3\nTotal Oil,w,5\nz,u,1\n", "totals", "keep", "x|u|2 y|v|3 Total Oil|w|5 z|u|1"},
		{"a,n\nx,9\nTotal x,9\ny,1\nz,2\nTotal y,3\nTotal,12\n\nPrepared by us,\n", "totals", "skip", "x|9 y|1 z|2"},
		{"id;a;n\n40;x;1\n41;y;2\n49;Summe 4;3\n60;z;5\n", "totals", "skip", "40|x|1 41|y|2 60|z|5"},
		{"a,n\nx,3.33\ny,3.33\nTotal costs,6.67\n", "totals", "skip", "x|3.33 y|3.33"},
		{"a,n\nx,1\n\na,n,m\ny,2,3\n", "header-row", "4", "y|2|3"},
		{"d,n\n26.03.01,$ -\n26.03.15,$85.–\n", "date-order", "ymd", "2026-03-01|0 2026-03-15|85.00"},
		{"x,2000\ny,500\n", "header-row", "0", "x|2000 y|500"},
		{must(korean.EUCKR.NewEncoder().String("a,n\n서울,1\n")), "encoding", "cp949", "서울|1"},
		{must(charmap.Windows1250.NewEncoder().String("a,n\nWrocław,1\n")), "encoding", "windows-1250", "Wrocław|1"},
	} {
		expect(t, c.file, Options{}, "!--"+c.flag)
		var f Format
		if err := f.Set(c.flag, c.value); err != nil {
			t.Fatal(err)
		}
		expect(t, c.file, Options{Format: f}, c.want)
		expect(t, c.file, Options{Earlier: f}, c.want)
	}
}

func TestAFileOutweighsWhatWasSaidOfAnother(t *testing.T) {
	f := Format{DecimalMark: ',', DateOrder: "dmy", Encoding: "windows-1250"}
	expect(t, "a,n,d\né,12.50,1/31/2026\n", Options{Earlier: f}, "é|12.50|2026-01-31")
	expect(t, "a,n\nx,1.250\n", Options{Earlier: f}, "!--decimal-mark")
	expect(t, "a,n\nx,12.50\n", Options{Format: f}, `!"12.50" in line 2 is no number with a decimal comma`)
	expect(t, "a,d\nx,1/31/2026\n", Options{Format: f}, "!is no date in the order dmy")
}

func TestWhatOnlyLooksSpecialStays(t *testing.T) {
	for file, want := range map[string]string{
		"id,payee,n\n1,Fuel,20\n2,Total,20\n3,Total,7\n":          "1|Fuel|20 2|Total|20 3|Total|7",
		"payee,n\nFuel,20\nTotal,35\nFood,55\n":                   "Fuel|20 Total|35 Food|55",
		"land,2024,2025\nx,1,2\n":                                 "x|1|2",
		",a\n0,x\n1,y\n":                                          "0|x 1|y",
		"a,b,c,d,e\n+4930123,192.168.100.200,1e5,1.2.10,CAD-10\n": "+4930123|192.168.100.200|1e5|1.2.10|CAD-10",
		"a,b,c\n$5,NA,NA\n€5,x,1\n":                               "$5|NA|~ €5|x|1",
		"note\na;b\nc;d\n":                                        "a;b c;d",
		"n\n12,50\n3,20\n":                                        "!has 2 fields",
		"a,b\nx,y,z\nu,v,w\n":                                     "!has 3 fields",
		"a,b,c\n1,x,\n2,x,y,\n":                                   "!has 4 fields",
		`[{"a":12345678901234567890.5,"b":{"c": [1]}},{"d":"7"}]`: `12345678901234567890.5|{"c":[1]}|~ ~|~|7`,
		`[{"a":1,"a":2}]`:                                         "!twice",
		`[{"a":1}`:                                                "!end of the array",
		`[{"a":1}] [{"a":2}]`:                                     "!text follows",
		`[{"a":1},`:                                               "!end of the array",
		`[{"a":1} {"a":2}]`:                                       "!not valid JSON",
		`[{"a":1},]`:                                              "!not valid JSON",
		`{"a":1}{"a":`:                                            "!not valid JSON",
		`[{"a" : "\u00e4\"", "b":{"c":1,"c":2}}]`:                 `ä"|{"c":1,"c":2}`,
		`[{"a":"\ud83c"}]`:                                        "!surrogate",
		`[[1,2]]`:                                                 "!not an object",
	} {
		expect(t, file, Options{}, want)
	}
}

// The judge is the locale data of golang.org/x/text.
func TestAmountsOfManyLocales(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 1))
	for _, locale := range strings.Fields("en de de-CH fr es it pt-BR pl sv ru ko en-IN") {
		p, file, want := message.NewPrinter(language.MustParse(locale)), "a\tn\n", ""
		for range 200 {
			d := decimal.New((random.Int64N(1<<44)-1<<43)>>random.IntN(44), 2)
			file, want = file+p.Sprintf("x\t%.2f\n", d.Float64()), want+" x|"+d.String()
		}
		expect(t, file, Options{}, want[1:])
	}
}

func TestCellsOfAWorkbook(t *testing.T) {
	book := excelize.NewFile()
	var want []string
	for i, c := range []struct {
		value        any
		format, want string
	}{
		{1234.5, `#,##0.00 [$€-407];[Red]-#,##0.00`, "1234.50"}, {1.005, "0.0", "1.005"}, {0.30000000000000004, "General", "0.3"}, {0.19, "0%", "0.19"},
		{46085, "d/m/yy", "2026-03-04"}, {46085.5, "mmm yy", "2026-03-04 12:00:00"}, {0.75, "h:mm AM/PM", "18:00:00"}, {1.5, "[h]:mm", "36:00:00"},
		{1234, "00000", "01234"}, {"1.200", "@", "1.200"}, {true, "General", "true"}, {3, `0 "days"`, "3"},
	} {
		column := must(excelize.ColumnNumberToName(i + 1))
		must(0, book.SetSheetCol("Sheet1", column+"3", &[]any{fmt.Sprint("c", i), c.value}))
		must(0, book.SetCellStyle("Sheet1", column+"4", column+"4", must(book.NewStyle(&excelize.Style{CustomNumFmt: &c.format}))))
		want = append(want, c.want)
	}
	must(0, book.SetCellValue("Sheet1", "A1", "A title"))
	must(0, book.MergeCell("Sheet1", "A1", "L1"))
	file := must(book.WriteToBuffer()).String()
	expect(t, file, Options{}, strings.Join(want, "|"))
	expect(t, file, Options{Format: Format{Sheet: "other"}}, "!Its sheets: Sheet1")
	expect(t, file[:len(file)/2], Options{}, "!cannot be read as an xlsx workbook")
	must(0, book.SetCellFormula("Sheet1", "A5", "A4*2"))
	expect(t, must(book.WriteToBuffer()).String(), Options{}, "!cell A5: the file does not store the result")
}

func FuzzTable(f *testing.F) {
	for _, file := range []string{"T;\n\na;b\n1.2.2026;(1.200,5 €)\nSumme;1\n", "a,b\n3 Jan 26 1:05 pm,1e-3\n", `[{"a":1.5},{"b":[]}]`, "\xff\xfea\x00", "a\nK\xf6ln"} {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file string) {
		if _, err := rowsOf(file, Options{}); err != nil && (fault.Of(err) == nil || strings.Contains(err.Error(), "has changed while")) {
			t.Fatal(err)
		}
	})
}
