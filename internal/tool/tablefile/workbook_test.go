package tablefile

import (
	"archive/zip"
	"fmt"
	"html"
	"regexp"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const (
	computeOnLoad = `<calcPr fullCalcOnLoad="1"/>`
	from1904      = `<workbookPr date1904="1"/>`
)

// rawBook is a workbook as any program may write it.
type rawBook struct {
	// rows has a line for each row, with | between its cells. A cell is a text, a number, NUMBER@FORMAT, =FORMULA>RESULT, or its XML.
	// A format is a code or the number of a built-in one.
	rows        string
	settings    string   // elements of the workbook
	application string   // that has saved it
	tables      []string // the attributes of each declared table
}

func (b rawBook) String() string {
	const (
		relations = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
		main      = ` xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" xmlns:r="` + relations + `"`
	)
	relation := func(id int, kind, target string) string {
		return fmt.Sprintf(`<Relationship Id="rId%d" Type="%s/%s" Target="%s"/>`, id, relations, kind, target)
	}
	list := func(items string) string {
		return `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">` + items + `</Relationships>`
	}

	parts, tableParts, tableRelations := map[string]string{}, "", ""
	for i, attributes := range b.tables {
		parts[fmt.Sprintf("xl/tables/table%d.xml", i)] = "<table" + main + " " + attributes + "/>"
		tableParts += fmt.Sprintf(`<tablePart r:id="rId%d"/>`, i)
		tableRelations += relation(i, "table", fmt.Sprintf("../tables/table%d.xml", i))
	}
	rows, styles := b.sheetData()
	parts["_rels/.rels"] = list(relation(1, "officeDocument", "xl/workbook.xml"))
	parts["docProps/app.xml"] = `<Properties xmlns="http://schemas.openxmlformats.org/officeDocument/2006/extended-properties"><Application>` + b.application + "</Application></Properties>"
	parts["xl/_rels/workbook.xml.rels"] = list(relation(1, "worksheet", "worksheets/sheet1.xml"))
	parts["xl/workbook.xml"] = "<workbook" + main + `><sheets><sheet name="s" sheetId="1" r:id="rId1"/></sheets>` + b.settings + "</workbook>"
	parts["xl/styles.xml"] = "<styleSheet" + main + ">" + styles + "</styleSheet>"
	parts["xl/worksheets/_rels/sheet1.xml.rels"] = list(tableRelations)
	parts["xl/worksheets/sheet1.xml"] = "<worksheet" + main + "><sheetData>" + rows + "</sheetData><tableParts>" + tableParts + "</tableParts></worksheet>"

	var file strings.Builder
	archive := zip.NewWriter(&file)
	for name, content := range parts {
		must(must(archive.CreateHeader(&zip.FileHeader{Name: name})).Write([]byte(content)))
	}
	must(0, archive.Close())
	return file.String()
}

func (b rawBook) sheetData() (rows, styles string) {
	codes, formats, count := "", `<xf numFmtId="0"/>`, 0
	for y, line := range strings.Split(b.rows, "\n") {
		rows += fmt.Sprintf(`<row r="%d">`, y+1)
		for x, cell := range strings.Split(line, "|") {
			cell, format, styled := strings.Cut(cell, "@")
			style := 0
			if styled {
				count++
				style = count
				if !allDigits(format) {
					codes += fmt.Sprintf(`<numFmt numFmtId="%d" formatCode="%s"/>`, 200+count, html.EscapeString(format))
					format = fmt.Sprint(200 + count)
				}
				formats += `<xf numFmtId="` + format + `"/>`
			}
			rows += fmt.Sprintf(`<c r="%s" s="%d" %s</c>`, cellName(x, int64(y+1)), style, cellXML(cell))
		}
		rows += "</row>"
	}
	return rows, "<numFmts>" + codes + "</numFmts><cellXfs>" + formats + "</cellXfs>"
}

// cellXML returns the last attributes and the content of a cell.
func cellXML(cell string) string {
	switch {
	case cell == "":
		return ">"
	case strings.HasPrefix(cell, `t="`):
		return cell
	case cell[0] == '=':
		formula, result, _ := strings.Cut(cell[1:], ">")
		return "><f>" + formula + "</f><v>" + result + "</v>"
	case regexp.MustCompile(`^-?\d+(\.\d+)?$`).MatchString(cell):
		return "><v>" + cell + "</v>"
	}
	return `t="inlineStr"><is><t>` + cell + "</t></is>"
}

// oneColumn returns the rows a, b and so on, each with one of the cells.
func oneColumn(cells ...string) string {
	rows := "name|value"
	for i, cell := range cells {
		rows += fmt.Sprintf("\n%c|%s", 'a'+i, cell)
	}
	return rows
}

func TestFormulasThatNobodyComputed(t *testing.T) {
	const (
		head    = "name|p|n|amount\n"
		refused = "!cell D2: the file does not store the result of the formula ="
	)
	for _, c := range []struct{ settings, application, rows, want string }{
		{computeOnLoad, "", "a|2|3|=B2*C2>0", refused + "B2*C2"},
		{computeOnLoad, "", "a|2|3|=MAX(B2,C2)>0", refused},
		{computeOnLoad, "", `a|2|3|t="str"><f>UPPER(A2)</f><v></v>`, refused},
		{computeOnLoad, "", `a|2|3|t="e"><f>MAX(B2,C2)</f><v>#N/A</v>`, refused},
		{computeOnLoad, "", `a|2|3|t="b"><f>ISTEXT(A2)</f><v>0</v>`, refused},
		{computeOnLoad, "", "a|2|3|=TODAY()>0@14", refused},
		{computeOnLoad, "", "a|2|3|=B2*C2>-1", refused},
		{computeOnLoad, "", "a|2|3|=B2*C2>0\nb|2|4|=B3*C3>8", refused},
		{`<calcPr calcMode="manual"/>`, "", "a|2|3|=B2*C2>4", refused},
		{`<calcPr calcCompleted="0"/>`, "", "a|2|3|=MAX(B2,C2)>0", refused},
		{"", "Apache POI", "a|2|3|=MAX(B2,C2)>0.0", refused},
		{"", "", "a|2|3|=MAX(B2,C2)>", refused},
		{"", "LibreOffice", "a|2|3|=ROUND(SUM($B2:C2)*(1+19%)/-2, 2)>0", refused},
		{"", "LibreOffice", "a|2|3|=MAX(B2,C2)>0\nb|2|3|=B3+C3>0", refused},

		{"", "", "a|2|0|=B2*C2>0\nb|2|3|=MIN(B3,0)>0", "a|2|0|0 b|2|3|0"},
		{"", "", "a|0.1|0.2|=B2+C2-0.3>0\nb|0.004|1|=ROUND(B3*C3,2)>0", "a|0.1|0.2|0 b|0.004|1|0"},
		{"", "", `a|2|3|t="str"><f>IF(B2=2,"","x")</f><v></v>`, "a|2|3|~"},
		{`<calcPr fullPrecision="0"/>`, "", "a|0.1|3|=B2*C2>0", "a|0.1|3|0"},
		{computeOnLoad, "", "a|2|0|=B2*C2>0", "a|2|0|0"},
		{computeOnLoad, "", "a|2|3|=MAX(B2,C2)>3\nb|0|0|=MAX(B3,C3)>0", "a|2|3|3 b|0|0|0"},
		{computeOnLoad, "", "a|2|3|6\nb|1|1|1\nTotal|||=SUM(D2:D3)>0", "a|2|3|6 b|1|1|1"},
	} {
		expect(t, rawBook{rows: head + c.rows, settings: c.settings, application: c.application}.String(), Options{}, c.want)
	}

	header := rawBook{rows: "name|=A9&amp;A8>0\na|1", settings: computeOnLoad}.String()
	expect(t, header, Options{Format: Format{HeaderRow: 1}}, "!cell B1: the file does not store")
	expectNote(t, rawBook{rows: oneColumn("=LEN(A2)>0"), application: "LibreOffice"}.String(), "every formula has the result 0, first in cell B2")
}

func TestFormatsKeepTheMeaning(t *testing.T) {
	const raisedOne = `t="inlineStr"><is><r><t>120</t></r><r><rPr><vertAlign val="superscript"/></rPr><t>1</t></r></is>`
	for _, c := range []struct{ settings, rows, want, note string }{
		{"", oneColumn("0.75@20", "1@20", "1.25@18", "-0.125@21"), "a|18:00:00 b|24:00:00 c|30:00:00 d|-03:00:00", "cell B3 is not a time of day"},
		{"", oneColumn("100.5@45", "1.5@dd:hh:mm:ss", "70@[ss].00"), "a|2412:00:00 b|36:00:00 c|1680:00:00", ""},
		{"", oneColumn("46085.5@20", "46085.5@ddd hh:mm"), "a|2026-03-04 12:00:00 b|2026-03-04 12:00:00", ""},
		{from1904, oneColumn("1.25@20", "-1.25@46"), "a|30:00:00 b|-30:00:00", ""},
		{from1904, oneColumn("19@14", "0@14"), "a|1904-01-20 b|0", "cell B3 has the format of a date"},
		{"", oneColumn("-18260@14", "0@14", "-5@14", "0.5@22", "99999999@14"), "a|1850-01-01 b|0 c|-5 d|0.5 e|99999999", "3 more cells"},
		{"", oneColumn("1", `t="e"><v>#REF!</v>`, `t="n"><v>NaN</v>`), "a|1 b|#REF! c|NaN", "cell B3 has the error #REF!"},
		{"", oneColumn("12.5@#,##0.00 CHF", "3@0.00 CHF"), "a|12.50 b|3.00", "without its CHF"},
		{"", oneColumn(`1@0.00\ "€"`, "2@[$EUR] 0.00", `3@0.00\ _$`, "4@0.00E+00"), "a|1.00 b|2.00 c|3.00 d|4.00", "without its €"},
		{"", oneColumn("1@44", "2@[$£-809]0.00;[Red]-[$£-809]0.00", "3"), "a|1.00 $ b|2.00 £ c|3", "several currencies"},
		{"", oneColumn(`1@0 "kg"`, `2@0 "lb"`), "a|1 kg b|2 lb", "cell B3"},
		{"", oneColumn(`1000@0,"K"`, `2000000@0.0,,"M"`), "a|1000 b|2000000.0", ""},
		{"", oneColumn("1@$0", "5 €"), "a|1 $ b|5 €", "cell B3"},
		{"", oneColumn("0.19@9", "5@5"), "a|19% b|5 $", "cell B3"},
		{"", "value|currency\n1@$0|USD\n2@0 €|EUR", "1|USD 2|EUR", ""},
		{"", oneColumn("45", raisedOne), "a|45 b|120¹", "row 3"},
		{"", oneColumn("3", "2,4"), "a|3 b|2,4", "may be a list"},
	} {
		file := rawBook{rows: c.rows, settings: c.settings}.String()
		expect(t, file, Options{}, c.want)
		expectNote(t, file, c.note)
	}
}

func TestATypeNamesTheCellThatItCannotHold(t *testing.T) {
	table := must(tableOf(rawBook{rows: "day|n\n46085@14|1\n0@14|" + `t="e"><v>#N/A</v>`}.String(), Options{}))
	for _, c := range []struct {
		column int
		kind   sqlvalue.Kind
		want   string
	}{
		{0, sqlvalue.Date, "cell A3"}, {1, sqlvalue.Integer, "cell B3"}, {0, sqlvalue.Text, ""}, {1, sqlvalue.Text, ""},
	} {
		err := table.CheckCells(c.column, Want{Kind: c.kind})
		named := fault.Is(err, fault.ImportMismatch) && strings.Contains(err.Error(), c.want)
		if named != (c.want != "") {
			t.Errorf("column %d as %s: %v", c.column, c.kind, err)
		}
	}
}

func TestDeclaredTables(t *testing.T) {
	const first, second = `name="First" ref="A1:B3"`, `name="Second" ref="D1:E3"`
	for _, c := range []struct {
		tables           []string
		rows, want, note string
	}{
		{[]string{first}, "k|v||ask Ann\na|1\nb|2\nUtah\n\nc|3", "a|1 b|2", `D1: "ask Ann"`},
		{[]string{first}, "k|v|w\na|1|x\nb|2|y\nc|3|z", "a|1|x b|2|y c|3|z", "row 4 of sheet \"s\" of file is read as a row"},
		{[]string{`name="First" ref="B2:C5" totalsRowCount="1"`}, "|by|us\n|2025|2026\n|1|2\n|3|4\n|2|3", "1|2 3|4", "row 5 is left out (a total)"},
		{[]string{`name="First" ref="B1:C3"`}, "|k|v\n|a|1\n|b|0@14", "a|1 b|0", "cell C3"},
		{[]string{first, `name="Second" ref="A5:B6"`}, "k|v\na|1\nb|2\n\nk|v\nc|3", "a|1 b|2 c|3", "the header again"},
		{[]string{first, `name="Second" ref="A5:B6"`}, "k|v\na|1\nb|2\n\nx|y\nc|3", "a|1 b|2", "add --sheet Second"},
		{[]string{`name="Small" ref="D1:D2"`}, "k|v||u\na|1||x\nb|2", "a|1|~|x b|2|~|~", ""},
	} {
		file := rawBook{rows: c.rows, tables: c.tables}.String()
		expect(t, file, Options{}, c.want)
		expectNote(t, file, c.note)
	}

	both := rawBook{rows: "k|v||x|y\na|1||c|3\nb|2||d|4", tables: []string{first, second}}.String()
	expect(t, both, Options{}, "!add --sheet Second")
	expect(t, both, Options{Format: Format{Sheet: "second"}}, "c|3 d|4")
	expect(t, both, Options{Earlier: Format{Sheet: "First"}}, "a|1 b|2")
}

// FuzzWorkbook: any cells give rows, or a refusal with a code that does not call the file damaged.
func FuzzWorkbook(f *testing.F) {
	f.Add("k|v\na|=ROUND(SUM(A1:B3)/-(2%),1)>0\nb|1.5@[h]:mm;\"x\"", "A1:B2")
	f.Add("k|v|w\na|0@14|1@[$€-407]0\n\n* note", "B1:Z9")
	f.Fuzz(func(t *testing.T, rows, ref string) {
		book := rawBook{rows: rows, settings: computeOnLoad, tables: []string{`name="T" ref="` + html.EscapeString(ref) + `"`}}
		_, err := rowsOf(book.String(), Options{})
		if err != nil && (fault.Of(err) == nil || strings.Contains(err.Error(), "has changed while") || strings.Contains(err.Error(), "it is damaged")) {
			t.Fatal(err)
		}
	})
}
