package contracttest

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

func showRows(list [][]any) string {
	if len(list) == 0 {
		return "no row"
	}
	var b strings.Builder
	for i, row := range list {
		if i > 0 {
			b.WriteString(", ")
		}
		if i == shownRows {
			fmt.Fprintf(&b, "… (%d rows)", len(list))
			break
		}
		b.WriteString("(")
		for j, v := range row {
			if j > 0 {
				b.WriteString(", ")
			}
			b.WriteString(show(v))
		}
		b.WriteString(")")
	}
	return b.String()
}

// difference shows two lists of rows as one table: - marks a missing row, + an unexpected one, and some equal rows appear around them.
func difference(columns []string, want, came [][]any) string {
	table, rows := [][]string{columns}, slices.Concat(want, came)
	for _, row := range rows {
		cells := slicesx.Map(row, func(v any) string { return strings.ReplaceAll(show(v), "\n", " ") })
		table = append(table, cells)
	}
	width := map[int]int{}
	for _, cells := range table {
		for i, c := range cells {
			width[i] = max(width[i], utf8.RuneCountInString(c))
		}
	}
	lines := make([]string, len(table))
	for n, cells := range table {
		for i, c := range cells {
			lines[n] += "  " + c + strings.Repeat(" ", width[i]-utf8.RuneCountInString(c))
		}
		if n > 0 { // two rows with long texts can look alike and differ, so the whole row follows
			lines[n] += fmt.Sprintf("\x00%#v\n", rows[n-1])
		}
	}
	expected, got := strings.Join(lines[1:1+len(want)], ""), strings.Join(lines[1+len(want):], "")
	_, text, _ := strings.Cut(string(diff.Diff("", []byte(expected), "", []byte(got))), " @@\n")
	shown := []string{" " + lines[0]}
	for line := range strings.Lines(text) {
		if line, _, _ = strings.Cut(line, "\x00"); strings.HasPrefix(line, "@@") {
			line = "…"
		}
		shown = append(shown, line)
	}
	more := ""
	if most := 1 + 2*shownRows; len(shown) > most {
		shown, more = shown[:most], fmt.Sprintf("\n  … %d lines more", len(shown)-most)
	}
	for i := range shown {
		shown[i] = "\n  " + strings.TrimRight(shown[i], " ")
	}
	return strings.Join(shown, "") + more
}
