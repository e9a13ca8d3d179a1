package gitbridge

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The texts in this file become part of Git objects. They must not depend on the Go release, whose Unicode tables grow, nor on
// other output of aergo-git. Changing a text changes all commit ids, and requires a new [Version].

// escapeText escapes characters that could hide or change what a terminal shows, and shortens the text.
func escapeText(s string, most int) string {
	var b strings.Builder
	n := 0
	for _, c := range s {
		if n++; most > 0 && n > most {
			b.WriteString("…")
			break
		}
		switch {
		case c == '\n':
			b.WriteString(`\n`)
		case c < ' ', c >= 0x7f && c < 0xa0, c == 0xad, c >= 0x200b && c <= 0x200f, c >= 0x2028 && c <= 0x202e, c >= 0x2060 && c <= 0x206f, c == 0xfeff, c == 0xfffd:
			fmt.Fprintf(&b, `\u{%x}`, c)
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}

// valueText writes a value as SQL does. most is the longest text; 0: any.
func valueText(v any, most int) string {
	switch v := v.(type) {
	case string:
		return "'" + strings.ReplaceAll(escapeText(v, most), "'", "''") + "'"
	case []byte:
		s := hex.EncodeToString(v)
		if most > 0 && len(s) > most {
			s = s[:most] + "…"
		}
		return "x'" + s + "'"
	}
	return sqlvalue.CellText(v)
}

// callText describes a transaction in one line.
// The arguments are in the order of the action, which may be nil.
func callText(b ledger.Body, a *sqlcontract.Action, most int) string {
	h := b.Header
	place := func(name string) int {
		if a == nil {
			return 0
		}
		return slices.IndexFunc(a.Params, func(p sqlcontract.Param) bool { return p.Name == name })
	}
	names := slices.SortedFunc(maps.Keys(b.Args), func(x, y string) int { return cmp.Or(cmp.Compare(place(x), place(y)), cmp.Compare(x, y)) })
	args := slicesx.Map(names, func(name string) string { return escapeText(name, most) + " => " + valueText(b.Args[name], most) })
	if b.Args == nil {
		args = []string{"erased"}
	}
	list := "(" + strings.Join(args, ", ") + ")"
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		if origin, ok := b.Args[sqlcontract.OriginArg].(string); ok {
			return "deploy " + h.Contract + " from " + escapeText(origin, 0)
		}
		return "deploy " + h.Contract
	case h.IsRevert():
		text := "revert"
		for _, id := range h.TakenBack() {
			text += " " + id.Short()
		}
		return text
	case h.Kind == sqlcontract.KindPatch:
		return "settle the rows of a merge"
	case sqlcontract.IsTyped(h.Action):
		text := h.Contract + ": " + escapeText(strings.TrimSuffix(h.Action, ";"), most)
		if len(args) > 0 {
			text += " " + list
		}
		return text
	}
	return h.Contract + "." + h.Action + list
}

// resultText describes the result of a transaction.
func resultText(r sqlcontract.Receipt, most int) string {
	switch r.Status {
	case sqlcontract.StatusOK:
		if len(r.Rows) == 1 && len(r.Rows[0]) == 1 {
			return valueText(r.Rows[0][0], most)
		}
		if len(r.Rows) > 0 {
			return fmt.Sprintf("%d rows", len(r.Rows))
		}
		return "ok"
	case sqlcontract.StatusFailed:
		return strings.TrimSpace("refused " + r.Code + " " + escapeText(r.Text, most))
	}
	return "left out " + r.Code
}

const readme = `# Ledger %[1]s

This is the history of a ledger, as Git shows it. Each commit is a block, which its producer has signed. Each table is a CSV
file; a large one is a folder of them. Beside the tables of a contract stands its source.

    git log --stat                       who called what, and which tables have changed
    git log -p -- CONTRACT/TABLE.csv     the life of a table; git blame tells which call wrote each row

Git's ids prove nothing here. The proof stands in the folder ledger: the block as it was signed. This checks every
signature, right and row of the clone, and needs nothing but the clone and the id of the ledger:

    aergo git verify . --ledger %[1]s

Without aergo: the SHA-256 of the byte 31 (hex) and ledger/header.cbor is the id of the block, which the commit names.

    (printf '\x31'; cat ledger/header.cbor) | sha256sum

Where a call or a row says "erased", an admin has erased its values. From there on, the commits have other ids than before
the erasure. Otherwise each copy of the ledger gives the same commits, by version %[2]d of this view.

Nobody can push here. To call an action or to get the ledger itself, clone it with aergo clone.
`

const attributes = `* -text
ledger/*.cbor -diff linguist-generated
ledger/directory.d/** -diff linguist-generated
`
