package auditreport

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// A mark stands for a value that cannot be shown as it is. Both formats set it apart from a text with the same letters.
type mark string

const (
	null   mark = "NULL"
	erased mark = "(erased)"
	empty  mark = "(empty text)"
)

const marksAbout = `Grey italics stand for NULL, an empty text or an erased value, or quote a text with invisible characters, such as "a\x00".`

// A sourceDiff is a unified diff.
type sourceDiff string

// valueOf returns the cell for a value of a row.
func valueOf(v any) any {
	if v == nil {
		return null
	}
	if text, ok := v.(string); ok && text == "" {
		return empty
	} else if ok && text != strings.TrimSpace(text) {
		return quote(text)
	}
	return v
}

// spreadsheetEscape matches what spreadsheet programs replace by another character. They disagree on how to prevent that.
var spreadsheetEscape = lazyregexp.New(`_x[[:xdigit:]]{1,4}_`)

// legible returns a text, or its quotation if a browser or a spreadsheet would hide, change or obey a part of it.
func legible(text string) any {
	hidden := func(r rune) bool {
		return jsonview.Steers(r) && r != '\n' && r != '\t' || strings.ContainsRune("\u200b\u2060\ufeff\ufffd\ufffe\uffff", r)
	}
	if strings.ContainsFunc(text, hidden) || strings.Contains(text, "_x") && spreadsheetEscape().MatchString(text) {
		return quote(text)
	}
	return text
}

func quote(text string) mark { return mark(strings.ReplaceAll(strconv.Quote(text), "_x", `\x5fx`)) }

// quoteIfText sets a text apart from a number with the same digits.
func quoteIfText(v any) any {
	if text, ok := v.(string); ok {
		return quote(text)
	}
	return v
}

// keyText names a row: id=7, or sku="tea", size=2.
func keyText(columns []string, key []any) string {
	parts := make([]string, len(key))
	for i := range key {
		parts[i] = columns[i] + "=" + keyLiterals(key[i:i+1])
	}
	return strings.Join(parts, ", ")
}

// typeName tells apart the values that look alike in a cell.
func typeName(v any) string {
	switch v := v.(type) {
	case mark:
		return cmp.Or(map[mark]string{null: "null", erased: "erased", empty: "text"}[v], "quoted text")
	case string:
		if quoted, ok := legible(v).(mark); ok {
			return typeName(quoted)
		}
		return "text"
	case nil:
		return ""
	case int64:
		return "integer"
	case float64:
		return "real"
	case bool:
		return "boolean"
	case []byte:
		return "blob"
	case decimal.Decimal:
		return "decimal"
	}
	return "other"
}
