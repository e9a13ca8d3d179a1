package human

import (
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Cell formats a value for a terminal. In texts it replaces control characters.
func Cell(v any) string { return Clean(sqlvalue.CellText(v)) }

// Clean replaces control characters, so that text from a ledger cannot control a terminal or look
// like another line.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		if jsonview.Steers(r) {
			return '\uFFFD'
		}
		return r
	}, s)
}

// password finds the password in a URL.
var password = regexp.MustCompile(`(://[^\s/:@]*):[^\s/]+@`)

// loneUser finds the user of an HTTP address that has no password, which is how Git hosts take a token.
var loneUser = regexp.MustCompile(`(https?://)[^\s/:@]+@`)

// WithoutPasswords hides the passwords and tokens of the URLs in a text, which may end up in a log.
func WithoutPasswords(text string) string {
	return loneUser.ReplaceAllString(password.ReplaceAllString(text, "$1:xxxxx@"), "${1}xxxxx@")
}

// CleanLines is like clean, but keeps line ends and tabs.
func CleanLines(s string) string {
	return strings.Join(slicesx.Map(strings.Split(strings.ReplaceAll(s, "\t", "    "), "\n"), Clean), "\n")
}

func ShortAccount(account objectstore.Account) string {
	if len(account) <= 10 || !strings.HasPrefix(string(account), "ag1") { // a contract
		return string(account)
	}
	return string(account[:10]) + "…"
}

// LocalDate formats a time in its own time zone.
func LocalDate(t time.Time) string {
	if _, offset := t.Zone(); offset == 0 {
		return t.Format("2006-01-02 15:04")
	}
	return t.Format("2006-01-02 15:04 -07:00")
}

func Plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	many := one + "s"
	switch {
	case strings.HasSuffix(one, "ch"):
		many = one + "es"
	case strings.HasSuffix(one, "ay"), strings.HasSuffix(one, "ey"): // days and keys
	case strings.HasSuffix(one, "y"):
		many = one[:len(one)-1] + "ies"
	}
	return strconv.Itoa(n) + " " + many
}

// Were is the verb after a number of things.
func Were(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}

// mostCell is the longest cell, in characters, that is printed in full in a line with other cells.
// For a BLOB it is half as many bytes. JSON and the results of queries contain the whole cell.
const mostCell = 80

// ShortCell formats a cell like literal and shortens long ones: "first words… (3,000
// characters)".
func ShortCell(v any) string {
	switch x := v.(type) {
	case string:
		if n := utf8.RuneCountInString(x); n > mostCell {
			return Clean(string([]rune(x)[:mostCell*3/4])) + "… (" + Grouped(n) + " characters)"
		}
	case []byte:
		if len(x) > mostCell/2 {
			return "0x" + hex.EncodeToString(x[:mostCell*3/8]) + "… (" + Grouped(len(x)) + " bytes)"
		}
	}
	return literal(v)
}

// Grouped formats a number with thousands separators: 3,000.
func Grouped(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Aligned makes a line of each row, with aligned columns.
func Aligned(rows [][]string) []string {
	var widths []int
	for _, r := range rows {
		for i, c := range r {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], runewidth.StringWidth(c))
		}
	}
	lines := make([]string, len(rows))
	for n, r := range rows {
		var b strings.Builder
		for i, c := range r {
			b.WriteString(runewidth.FillRight(c, widths[i]+2))
		}
		lines[n] = strings.TrimRight(b.String(), " ")
	}
	return lines
}

// Size writes a number of bytes for people.
func Size(n int64) string {
	switch {
	case n >= 10<<20:
		return fmt.Sprintf("%d MB", n>>20)
	case n > 0:
		return fmt.Sprintf("%d KB", (n+1023)>>10)
	}
	return "0"
}

// literal prints a cell so that NULL, the text 'NULL' and the empty text look different.
func literal(v any) string {
	if text, ok := v.(string); ok && (text == "" || text == "NULL") {
		return "'" + text + "'"
	}
	return Cell(v)
}

// Shorten shortens a text to n characters.
func Shorten(s string, n int) string {
	if r := []rune(s); len(r) > n {
		return string(r[:n-1]) + "…"
	}
	return s
}

// Branches names the branches that the pattern of a role covers.
func Branches(pattern string) string {
	switch {
	case pattern == "*":
		return "all branches"
	case strings.HasPrefix(pattern, "contract "): // see dd.RoleRecord.Shown
		return pattern
	case strings.Contains(pattern, "*"):
		return "the branches " + pattern
	}
	return "branch " + pattern
}
