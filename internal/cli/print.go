package cli

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// say prints a line for people; with --json it is silent.
func (a *app) say(format string, args ...any) {
	if !a.json {
		fmt.Fprintf(a.out, format+"\n", args...)
	}
}

// done prints a success, in green on a terminal.
func (a *app) done(format string, args ...any) {
	mark := "✓"
	if a.colour() {
		mark = "\x1b[32m✓\x1b[0m"
	}
	a.say(mark+" "+format, args...)
}

// next prints a suggestion for the next command, unless --quiet.
func (a *app) next(format string, args ...any) {
	a.toldNext = true
	if !a.cmd.Bool("quiet") {
		a.say("  Next: "+format, args...)
	}
}

// note prints a message on standard error, so that standard output has only results.
func (a *app) note(format string, args ...any) {
	if !a.json && !a.cmd.Bool("quiet") {
		fmt.Fprintf(a.err, format+"\n", args...)
	}
}

func (a *app) colour() bool {
	return a.outTerminal && !a.json && a.env("NO_COLOR") == "" && a.env("TERM") != "dumb"
}

// paint wraps text in an SGR code on a terminal.
func (a *app) paint(code, text string) string {
	if !a.colour() {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// emit prints the one JSON document of a command.
func (a *app) emit(v any) error {
	if a.held != nil {
		*a.held = append(*a.held, v)
		return nil
	}
	a.writeJSON(a.out, v)
	return nil
}

// extended calls fn, and appends the fields of its result to the records that fn emits. A nil result appends nothing.
func (a *app) extended(fn func() (more any, err error)) error {
	var held []any
	a.held = &held
	more, err := fn()
	a.held = nil
	for _, v := range held {
		if more != nil {
			extended, failed := jsonview.Extend(v, more)
			if failed != nil {
				return errors.Join(err, failed)
			}
			v = extended
		}
		a.writeJSON(a.out, v)
	}
	return err
}

// document prints the record of a command with --json. Otherwise it prints nothing, because the command has printed text.
func (a *app) document(v any) error {
	if a.json {
		return a.emit(v)
	}
	return nil
}

func (a *app) writeJSON(w io.Writer, v any) {
	if err := jsonview.Write(w, v); err != nil {
		fmt.Fprintf(a.err, "{\"error\":{\"what\":%q}}\n", err.Error())
	}
}

// emitLine prints one line of a JSON stream.
func (a *app) emitLine(v any) error {
	line, err := jsonview.Line(v)
	if err != nil {
		return err
	}
	_, err = a.out.WriteString(line + "\n")
	return err
}

// cell formats a value for a terminal. In texts it replaces control characters.
func cell(v any) string {
	switch x := v.(type) {
	case nil:
		return "NULL"
	case int64:
		return strconv.FormatInt(x, 10)
	case float64:
		return strconv.FormatFloat(x, 'g', -1, 64)
	case string:
		return clean(x)
	case []byte:
		return "0x" + hex.EncodeToString(x)
	}
	return clean(fmt.Sprint(v))
}

// clean replaces control characters, so that text from a ledger cannot control a terminal or look
// like another line.
func clean(s string) string {
	return strings.Map(func(r rune) rune {
		if jsonview.Steers(r) {
			return '\uFFFD'
		}
		return r
	}, s)
}

// password finds the password in a URL.
var password = regexp.MustCompile(`(://[^\s/:@]*):[^\s/]+@`)

// withoutPasswords hides the passwords of the URLs in a text, which may end up in a log.
func withoutPasswords(text string) string { return password.ReplaceAllString(text, "$1:xxxxx@") }

// cleanLines is like clean, but keeps line ends and tabs.
func cleanLines(s string) string {
	return strings.Join(slicesx.Map(strings.Split(strings.ReplaceAll(s, "\t", "    "), "\n"), clean), "\n")
}

// who returns the name of an account for this user (see nameOf), or its first characters.
func (a *app) who(account objectstore.Account) string {
	if account == "" {
		return "-"
	}
	if n, ok := a.nameOf(account); ok {
		return n
	}
	return shortAccount(account)
}

// whoDoes begins a sentence about an account with a verb: "bob has", and "You have".
func (a *app) whoDoes(account objectstore.Account, verb string) string {
	who := a.who(account)
	if who == "you" {
		who, verb = "You", map[string]string{"is": "are", "has": "have", "no longer has": "no longer have", "does not have": "do not have"}[verb]
	}
	return who + " " + verb
}

func shortAccount(account objectstore.Account) string {
	if len(account) <= 10 || !strings.HasPrefix(string(account), "ag1") { // a contract
		return string(account)
	}
	return string(account[:10]) + "…"
}

// date formats a time in the user's time zone.
func (a *app) date(t time.Time) string { return dateThere(t.In(cmp.Or(a.zone, time.Local))) }

// dateThere formats a time in its own time zone.
func dateThere(t time.Time) string {
	if _, offset := t.Zone(); offset == 0 {
		return t.Format("2006-01-02 15:04")
	}
	return t.Format("2006-01-02 15:04 -07:00")
}

func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	many := one + "s"
	switch {
	case strings.HasSuffix(one, "ch"):
		many = one + "es"
	case strings.HasSuffix(one, "y"):
		many = one[:len(one)-1] + "ies"
	}
	return strconv.Itoa(n) + " " + many
}

// were is the verb after a number of things.
func were(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}

// changed summarises changed rows: "+1 row in item, 2 rows changed in account".
func changed(rows []ledger.RowDiff) string {
	type count struct{ added, changed, removed int }
	counts := map[string]*count{}
	var order []string
	for _, r := range rows {
		if sqlcontract.IsFeeTable(r.Table) {
			continue
		}
		c := counts[r.Table]
		if c == nil {
			c = &count{}
			counts[r.Table] = c
			order = append(order, r.Table)
		}
		switch {
		case r.Old == nil:
			c.added++
		case r.New == nil:
			c.removed++
		default:
			c.changed++
		}
	}
	var parts []string
	for _, t := range order {
		c := counts[t]
		if c.added > 0 {
			parts = append(parts, fmt.Sprintf("+%s in %s", plural(c.added, "row"), t))
		}
		if c.changed > 0 {
			parts = append(parts, fmt.Sprintf("%s changed in %s", plural(c.changed, "row"), t))
		}
		if c.removed > 0 {
			parts = append(parts, fmt.Sprintf("-%s in %s", plural(c.removed, "row"), t))
		}
	}
	if len(parts) == 0 {
		return "no rows changed"
	}
	return strings.Join(parts, ", ")
}

// keyText is a row's key: "sku=tea" or "id=7 account=1".
func keyText(r ledger.RowDiff) string { return keyBy(r, cell) }

func keyBy(r ledger.RowDiff, show func(v any) string) string {
	parts := make([]string, len(r.Key))
	for i, v := range r.Key {
		name := "?"
		if i < len(r.Columns) {
			name = r.Columns[i]
		}
		parts[i] = name + "=" + show(v)
	}
	return strings.Join(parts, " ")
}

// rowText is one row that differs: "item  sku=tea   stock 10 → 2".
func (a *app) rowText(r ledger.RowDiff) string {
	mark, values := a.rowValues(r)
	return fmt.Sprintf("%s %s  %s  %s", mark, r.Table, keyBy(r, shortCell), values)
}

// rowValues describes how the values of a row changed: "price 9 → 7". mark is + for a new row, - for a
// deleted one, otherwise ~.
func (a *app) rowValues(r ledger.RowDiff) (mark, values string) {
	var parts []string
	value := func(row []any, i int) string {
		if text, ok := a.known(r.Columns[i], cellAt(row, i)); ok {
			return text
		}
		return shortCell(cellAt(row, i))
	}
	for i := len(r.Key); i < len(r.Columns); i++ {
		if wasErased(r, r.Old) || wasErased(r, r.New) {
			parts = append(parts, "values erased")
			break
		}
		switch {
		case r.Old == nil:
			parts = append(parts, r.Columns[i]+"="+value(r.New, i))
		case r.New == nil:
			parts = append(parts, r.Columns[i]+"="+value(r.Old, i))
		default:
			if !sameCell(r.Old, r.New, i) {
				before, after := value(r.Old, i), value(r.New, i)
				if before == after { // times in the same minute
					before, after = shortCell(r.Old[i]), shortCell(r.New[i])
				}
				parts = append(parts, r.Columns[i]+" "+before+" → "+after)
			}
		}
	}
	mark = "~"
	if r.Old == nil {
		mark = "+"
	} else if r.New == nil {
		mark = "-"
	}
	return mark, strings.Join(parts, ", ")
}

// known makes a stored value readable: an account as its name, and milliseconds in a column of times as a time.
func (a *app) known(column string, v any) (text string, ok bool) {
	if t, ok := jsonview.TimeIn(column, v); ok {
		return a.date(t), true
	}
	if s, isText := v.(string); isText && strings.HasPrefix(s, "ag1") {
		text, ok = a.nameOf(objectstore.Account(s))
	}
	return clean(text), ok
}

// wasErased tells whether the values of a row were erased, so that only its key is left.
func wasErased(r ledger.RowDiff, side []any) bool {
	return side != nil && len(side) == len(r.Key) && len(r.Key) < len(r.Columns)
}

// sameCell compares one cell of two rows. A missing cell counts as NULL.
func sameCell(a, b []any, i int) bool { return sideCell(cellAt(a, i)) == sideCell(cellAt(b, i)) }

// cellAt returns a cell of a row, or NULL if the row is shorter.
func cellAt(row []any, i int) any {
	if i < len(row) {
		return row[i]
	}
	return nil
}

// mostCell is the longest cell, in characters, that is printed in full in a line with other cells.
// For a BLOB it is half as many bytes. JSON and the results of queries contain the whole cell.
const mostCell = 80

// shortCell formats a cell like sideCell and shortens long ones: "first words… (3,000
// characters)".
func shortCell(v any) string {
	switch x := v.(type) {
	case string:
		if n := utf8.RuneCountInString(x); n > mostCell {
			return clean(string([]rune(x)[:mostCell*3/4])) + "… (" + grouped(n) + " characters)"
		}
	case []byte:
		if len(x) > mostCell/2 {
			return "0x" + hex.EncodeToString(x[:mostCell*3/8]) + "… (" + grouped(len(x)) + " bytes)"
		}
	}
	return sideCell(v)
}

// grouped formats a number with thousands separators: 3,000.
func grouped(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// shellWord is a word of a command line that can be copied into a shell.
func shellWord(s string) string {
	if s != "" && strings.IndexFunc(s, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-./~+,:@%=", r)
	}) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
