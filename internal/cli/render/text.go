package render

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// EventText returns an event as one line.
func EventText(e sqlcontract.Event) string {
	parts := make([]string, 0, len(e.Fields))
	for i, f := range e.Fields {
		if i < len(e.Values) {
			parts = append(parts, f+"="+human.Cell(e.Values[i]))
		}
	}
	return "event " + e.Contract + "." + e.Name + "  " + strings.Join(parts, " ")
}

// FileSize writes the size of a file for people.
func FileSize(n int64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%d GB", n>>30)
	case n >= 10<<20:
		return fmt.Sprintf("%d MB", n>>20)
	case n >= 10<<10:
		return fmt.Sprintf("%d KB", n>>10)
	}
	return human.Plural(int(n), "byte")
}
