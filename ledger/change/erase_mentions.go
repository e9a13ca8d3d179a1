package change

import (
	"context"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A call can have a value of a row without changing the row: it failed, wrote the same value again, or had the value in a WHERE. The
// erasure finds such calls by the values that identify the row: those that no other row of its tables has ever had.

// addMentions erases the transactions that have an identifying value of the erased rows, and notes where such a value stays. It returns
// the transactions that have any value of these rows.
func (e *eraser) addMentions(ctx context.Context) (mentions map[objectstore.Hash]bool, err error) {
	values, tables := e.erasedTexts()
	found, shared := map[string][]ledger.Value{}, map[string]bool{}
	mentions = map[objectstore.Hash]bool{}
	_, err = e.r.EachValue(ctx, func(v ledger.Value) {
		if v.Place == ledger.InRow && e.has(v.Row) {
			return
		}
		text := strings.ToLower(v.Text)
		for _, value := range values {
			if !Mentions(text, value) {
				continue
			}
			shared[value] = shared[value] || v.Place == ledger.InRow && text == value && tables[tableOf(v.Row.Key)]
			mentions[v.Transaction] = mentions[v.Transaction] || v.Place == ledger.InArguments || v.Place == ledger.InResult
			if v.Text = value; !shared[value] && distinctive(value) {
				found[value] = append(found[value], v)
			}
		}
	})
	copied := map[objectstore.Hash]bool{} // transactions that wrote such a value to another row, and belong to that row
	for _, value := range values {
		if shared[value] || !distinctive(value) {
			continue
		}
		e.identifying = append(e.identifying, value)
		for _, v := range found[value] {
			if v.Place != ledger.InArguments && v.Place != ledger.InResult {
				e.elsewhere, copied[v.Transaction] = append(e.elsewhere, v), copied[v.Transaction] || v.Place == ledger.InRow || v.Place == ledger.InSource
			}
		}
	}
	for _, value := range e.identifying {
		for _, v := range found[value] {
			if (v.Place == ledger.InArguments || v.Place == ledger.InResult) && !copied[v.Transaction] {
				e.transactions[v.Transaction] = true
			}
		}
	}
	return mentions, err
}

// erasedTexts returns the values of the erased rows in lower case, and the set of their tables.
func (e *eraser) erasedTexts() (values []string, tables map[string]bool) {
	texts, tables := map[string]bool{}, map[string]bool{}
	for _, writes := range e.writes {
		for _, w := range writes {
			for _, value := range [][]byte{w.Old, w.New} {
				if !e.erases(w.Key, value) {
					continue
				}
				tables[tableOf(w.Key)] = true
				cells, _ := wire.DecodeRow(value) // a value that is erased already has none
				for _, cell := range cells {
					if text, ok := cell.(string); ok && text != "" || !ok && cell != nil && distinctive(sqlvalue.CellText(cell)) {
						texts[strings.ToLower(sqlvalue.CellText(cell))] = true
					}
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(texts)), tables
}

func tableOf(key []byte) string {
	contract, table, _, _ := sqlcontract.RowKey(key) // the block was verified
	return contract + "." + table
}

// distinctive tells whether a value is unlikely to recur by chance. Short words, small numbers, truth values and dates do.
func distinctive(value string) bool {
	letters, digits := 0, 0
	for _, r := range value {
		if unicode.IsLetter(r) {
			letters += utf8.RuneLen(r) // two Chinese characters make a name
		} else if unicode.IsDigit(r) {
			digits++
		}
	}
	_, err := sqlvalue.Assign(value, sqlvalue.Text, sqlvalue.Type{Kind: sqlvalue.TimestampTZ})
	return err != nil && value != "true" && value != "false" && (letters > 0 && letters+digits >= 3 || digits >= 7)
}

// Mentions tells whether a text has a value, and not just as a part of a longer word or number. Both are in lower case.
func Mentions(text, value string) bool {
	inWord := func(r rune) bool { return r < utf8.RuneSelf && (unicode.IsLetter(r) || unicode.IsDigit(r)) }
	for from := 0; ; from++ {
		i := strings.Index(text[from:], value)
		if i < 0 {
			return false
		}
		from += i
		before, _ := utf8.DecodeLastRuneInString(text[:from])
		after, _ := utf8.DecodeRuneInString(text[from+len(value):])
		if !inWord(before) && !inWord(after) {
			return true
		}
	}
}
