package webui

import (
	"fmt"
	"html/template"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// chargeBytes counts the values that a page gets, and fails if they are too many for the memory of the server.
func (v *visit) chargeBytes(values ...[]any) error {
	for _, cell := range slices.Concat(values...) {
		switch x := cell.(type) {
		case string:
			v.bytes += len(x)
		case []byte:
			v.bytes += len(x)
		}
	}
	if v.bytes > maxPageBytes {
		return fault.New(fault.TooManyRequests, "Ask for fewer or shorter rows. The command aergo query gives all rows.", "this page would have more than %d MB", maxPageBytes>>20)
	}
	return v.memory.Resize(v.bytes * membudget.PerByte)
}

// hasRoomFor is chargeBytes for a list that can end early.
func (v *visit) hasRoomFor(values ...[]any) bool {
	return v.chargeBytes(values...) == nil
}

// templates has one for each page. Only a server needs them, and parsing them takes longer than most commands.
var templates = sync.OnceValue(func() map[string]*template.Template {
	base := template.Must(template.New("base").Funcs(template.FuncMap{
		"short": short, "base": path.Base, "size": func(n int64) string { return thousands(n) + " bytes" }, "when": when, "minute": func(t time.Time) string { return t.Local().Format(minute) }, "cellChanges": cellChanges, "proposalGroups": proposalGroups, "schema": schemaOf, "field": fieldOf, "plural": plural, "title": title, "qr": drawCode,
		"grouped": func(n uint64) string { return thousands(int64(n)) }, "brief": human.BriefCall, "subject": human.Subject, "lines": human.MessageLines, "disk": horde.Size, "coins": sqlcontract.Coins, "style": checkStyle, "script": checkScript,
		"list": func(v ...any) []any { return v }, "add": func(a, b int) int { return a + b }, "sub": func(a, b int) int { return a - b },
		"thousands": thousands, "right": rightAligned, "has": func(list []string, s string) bool { return slices.Contains(list, s) },
	}).ParseFS(files, "pages/base.html", "pages/partials/*.html"))
	all := map[string]*template.Template{}
	names, err := fs.Glob(files, "pages/*.html")
	if err != nil {
		panic(err) // the files are a part of the program
	}
	for _, name := range names {
		all[strings.TrimSuffix(path.Base(name), ".html")] = template.Must(template.Must(base.Clone()).ParseFS(files, name))
	}
	return all
})

// Name is the display name of the ledger.
func (v *visit) Name() string {
	name, err := url.PathUnescape(path.Base(v.Place))
	if err != nil {
		return v.Place
	}
	return name
}

// At is the revision that the visitor wants to see; empty: the newest.
func (v *visit) At() string { return v.r.FormValue("at") }

// From names the branch on which a merged block was made. If the visitor can see no such branch, it returns the short block id.
func (v *visit) From(block string) string {
	id, err := objectstore.ParseHash(block)
	if err != nil {
		return short(block)
	}
	b, err := v.History().Read(id)
	if err != nil {
		return short(block)
	}
	rec, err := v.BranchByID(b.Branch)
	if err == nil {
		_, err = v.Branch(string(rec.Name)) // fails if the visitor may not read it
	}
	if err != nil {
		return short(block)
	}
	return string(rec.Name)
}

// To returns the address of another page, as of the same revision.
func (v *visit) To(path ...string) string {
	return address(v.Place+"/"+strings.Join(path, "/"), url.Values{}, v.At())
}

// address returns a path with its query, as of a revision unless that is "".
func address(path string, q url.Values, at string) string {
	if at != "" {
		q.Set("at", at)
	}
	return (&url.URL{Path: path, RawQuery: q.Encode()}).String()
}

// Asked returns a URL parameter of the page.
func (v *visit) Asked(name string) string { return v.r.FormValue(name) }

// Number is the requested page number of a list, from 1.
func (v *visit) Number() int {
	n, err := strconv.Atoi(v.r.FormValue("page"))
	if err != nil || n > 1_000_000 {
		n = 1
	}
	return max(n, 1)
}

// With returns the address of the same page with other parameters. They are names and values; an empty value removes one.
func (v *visit) With(pairs ...any) string {
	q := v.r.URL.Query()
	for i := 0; i+1 < len(pairs); i += 2 {
		q.Set(fmt.Sprint(pairs[i]), fmt.Sprint(pairs[i+1]))
		if q.Get(fmt.Sprint(pairs[i])) == "" {
			q.Del(fmt.Sprint(pairs[i]))
		}
	}
	u := url.URL{Path: v.Place + v.Path, RawQuery: q.Encode()}
	return u.String()
}

// As returns the address of the page's data in a format.
func (v *visit) As(format string) string {
	u := url.URL{Path: v.Place + v.Path + format, RawQuery: v.r.URL.RawQuery}
	if q := v.r.URL.Query(); (format == ".csv" || format == ".xlsx") && q.Has("page") { // a download has all pages
		q.Del("page")
		u.RawQuery = q.Encode()
	}
	if v.Path == "/" {
		u.Path = v.Place + "/index" + format
	}
	return u.String()
}

// Who returns the name of an account, or the beginning of the account.
func (v *visit) Who(account string) string {
	if name := v.NameOf(objectstore.Account(account)); name != "" {
		return name
	}
	if len(account) > 10 && strings.HasPrefix(account, "ag1") {
		return account[:10] + "…"
	}
	return account
}

// Signer names who has signed a transaction: "ben for the-team" if a person has done so for an account that the team holds.
func (v *visit) Signer(account, person string) string {
	if person == "" {
		return v.Who(account)
	}
	return v.Who(person) + " for " + v.Who(account)
}

// Cell returns a value of a column for people: an account as its name, and a time as a time. A number has no commas between
// its thousands, because it may be a year or a postcode, and because 1,250 is a fraction in many countries.
func (v *visit) Cell(column string, value any) string {
	if t, ok := jsonview.TimeIn(column, value); ok {
		return t.Local().Format(minute)
	}
	switch x := value.(type) {
	case nil:
		return ""
	case string:
		if strings.HasPrefix(x, "ag1") {
			return v.Who(x)
		}
	}
	return sqlvalue.CellText(value)
}

// Show is Cell, with a link to a file.
func (v *visit) Show(column string, value any) any {
	text, _ := value.(string)
	f, ok := sqlcontract.ParseFile(text)
	if !ok {
		return v.Cell(column, value)
	}
	u := url.URL{Path: "/-/files" + v.Place + "/", RawQuery: url.Values{"file": {text}}.Encode()}
	return template.HTML(fmt.Sprintf(`<a href="%s">%s %s bytes</a>`, template.HTMLEscapeString(u.String()), f.Type, thousands(f.Size))) //nolint:gosec // all parts are escaped or plain
}

func thousands(n int64) string {
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Row returns the address of a row's page.
func (v *visit) Row(table string, key []any) string {
	contract, table, _ := strings.Cut(table, ".")
	q := url.Values{"key": slicesx.Map(key, sqlvalue.CellText)}
	return address(v.Place+"/rows/"+contract+"/"+table, q, v.At())
}

// RowOf returns the address of the page of a row in a table.
func (v *visit) RowOf(t Table, row []any) string {
	key := slicesx.Map(t.Key, func(name string) any { return row[slices.Index(t.Columns, name)] })
	return v.Row(t.Table, key)
}

// TableOf returns the address of a table's page.
func (v *visit) TableOf(name string) string {
	return v.To("tables", strings.Replace(name, ".", "/", 1))
}

// rightAligned tells for each column whether it has only numbers and is therefore right-aligned.
func rightAligned(columns []string, rows [][]any) []bool {
	list := make([]bool, len(columns))
	for _, row := range rows {
		for i, cell := range row {
			list[i] = list[i] || jsonview.IsNumber(cell)
		}
	}
	for _, row := range rows {
		for i, cell := range row {
			switch cell.(type) {
			case string, []byte:
				list[i] = false
			}
		}
	}
	return list
}

// Long tells whether a cell needs several lines.
func (v *visit) Long(cell any) bool { text, _ := cell.(string); return len(text) > 40 }

// HasList tells whether the page has a list, for .csv.
func (s templateData) HasList() bool { return s.list != nil }

// Zone names the time zone of the times on all pages.
func (v *visit) Zone() string { return time.Now().Format("MST (-07:00)") }

const minute = "2006-01-02 15:04"

// when returns a time of a record for people.
func when(text string) string {
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return text
	}
	return t.Local().Format(minute)
}

// short returns the beginning of an id, as the command prints it.
func short(id string) string { return id[:min(7, len(id))] }

// title returns the name of a page for people.
func title(name string) string {
	if name == "sql" {
		return "SQL"
	}
	return strings.ToUpper(name[:1]) + strings.ReplaceAll(name[1:], "-", " ")
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}
