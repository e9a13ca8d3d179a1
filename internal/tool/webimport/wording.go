package webimport

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// controls pairs the importer's advice about flags with the same advice about the controls of pages/import.html.
var controls = []string{
	"add --primary-key COL --update", "mark it as the key, and choose “Update them”",
	"add --primary-key COL", "mark a column as the key",
	"add --update", "choose “Update them”",
	"add --skip", "choose “Keep them”",
	"add --append", "choose “Add all rows again”",
	"add --as NAME", "enter another name under “Contract”",
	"with --as", "under “Contract”",
	"add --header-row N", "set “Header line”",
	"add --separator C", "set “Separator”",
	": --separator ';'", " under “Separator”.",
	"add --encoding NAME", "set “Encoding”",
	"Leave --encoding out", "Clear “Encoding”",
	"--encoding takes", "“Encoding” takes",
	"add --sheet NAME", "set “Sheet”",
	"Leave --sheet out", "Clear “Sheet”",
	"as --type says", "as you have chosen",
	"which --type names", "for which you have chosen a type",
	"To see the contract that the file needs, add --draft.", "To add a new table, enter another name under “Table”.",
	"Import some tables only, with --table.", "Import one sheet at a time.",
}

var (
	typeAdvice  = lazyregexp.New(`add --type (\w+)=TEXT`)
	tableAdvice = lazyregexp.New(`add --as (\w+) --table (\w+)`)
	namedTable  = lazyregexp.New(`\b(fits|choose) (\w+)\.(\w+)`)
	sheetAdvice = lazyregexp.New(`add --as ([a-z]\w*)$`)
	dropAdvice  = lazyregexp.New(`To remove the column: aergo sql '[^']*'\.`)
)

func adviceForPage(text string) string {
	text = tableAdvice().ReplaceAllString(text, "choose $1.$2 under “Import into”")
	text = namedTable().ReplaceAllStringFunc(text, shortenTable)
	text = sheetAdvice().ReplaceAllString(text, "enter $1 under “Contract”")
	text = dropAdvice().ReplaceAllString(text, "To remove the column, open the settings of the table.")
	return typeAdvice().ReplaceAllString(strings.NewReplacer(controls...).Replace(text), "choose the type “Text” for $1")
}

// shortenTable takes a match of namedTable, and names its table as the page does.
func shortenTable(match string) string {
	parts := namedTable().FindStringSubmatch(match)
	return parts[1] + " " + edit.TableName(parts[2], parts[3])
}

// errorForPage rewrites the advice of a refusal, and keeps the words around it, which name the line. Other errors stay as they are.
func errorForPage(err error) error {
	f := fault.Public(err)
	if f == nil || f != fault.Of(err) {
		return err
	}
	return fault.New(f.ID, fault.ForProtocol(adviceForPage(f.Next), nil), "%s", adviceForPage(err.Error()))
}

// effect says what the import will do with the rows of a table.
func effect(t *importer.Table) string {
	p := t.Plan
	return rows(p.Count(importer.Inserted)) + " to add" + also(p.Count(importer.Updated), "to update") + also(int64(len(p.Removed)), "to delete") +
		also(p.Count(importer.Repeated), "stored already") + also(p.Count(importer.Skipped), "with other values to skip")
}

// outcome says what an import has done.
func outcome(l importer.Loaded) string {
	return rows(l.Rows) + " imported" + also(l.Updated, "updated") + also(l.Deleted-l.Cascaded, "deleted") +
		also(l.Cascaded, "deleted in tables that refer to them") + also(l.Repeated, "stored already") +
		also(l.Skipped, "with other values skipped") + also(l.Ignored, "not stored because the contract ignored them")
}

func rows(n int64) string {
	if n == 1 {
		return "1 row"
	}
	return human.Grouped(int(n)) + " rows"
}

func also(n int64, what string) string {
	if n == 0 {
		return ""
	}
	return ", " + human.Grouped(int(n)) + " " + what
}
