package webimport

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
)

// controls has the changes that need no name in the words of pages/import.html.
var controls = map[importoption.Kind]string{
	importoption.Key:          "mark a column as the key",
	importoption.KeyAndUpdate: "mark it as the key, and choose “Update them”",
	importoption.Update:       "choose “Update them”",
	importoption.Skip:         "choose “Keep them”",
	importoption.Append:       "choose “Add all rows again”",
	importoption.SomeTables:   "import one sheet at a time",
	importoption.Draft:        "enter another name under “Table”",
	importoption.HeaderRow:    "set “Header line”",
	importoption.Separator:    "set “Separator”",
	importoption.Encoding:     "set “Encoding”",
	importoption.NoEncoding:   "clear “Encoding”",
	importoption.Sheet:        "set “Sheet”",
	importoption.NoSheet:      "clear “Sheet”",
	importoption.DropColumn:   "open the settings of the table",
}

// wordForPage returns an argument of the importer's advice in the words of the page.
func wordForPage(arg any) any {
	switch arg := arg.(type) {
	case importoption.TableName:
		return edit.TableName(arg.Contract, arg.Table)
	case importoption.Change:
		return controlFor(arg)
	}
	return arg
}

func controlFor(change importoption.Change) string {
	switch change.Kind {
	case importoption.Contract:
		return "enter " + cmp.Or(change.Name, "another name") + " under “Contract”"
	case importoption.Table:
		return "choose " + edit.TableName(change.Name, change.Table) + " under “Import into”"
	case importoption.TextColumn:
		return "choose the type “Text” for " + change.Name
	}
	return controls[change.Kind]
}

// errorForPage words the advice of a refusal for the page, and keeps the message, which names the line. Other errors stay as they are.
func errorForPage(err error) error {
	f := fault.Public(err)
	if f == nil || f != fault.Of(err) {
		return err
	}
	next := f.Advice().Worded(wordForPage)
	return fault.New(f.ID, fault.ForProtocol(next, nil), "%s", err.Error())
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
