package human

import (
	"strings"

	"github.com/rogpeppe/go-internal/diff"
)

// Diff returns the unified diff of two texts, or "" if they are equal.
func Diff(oldTitle, oldText, newTitle, newText string) string {
	_, lines, _ := strings.Cut(string(diff.Diff(oldTitle, []byte(oldText), newTitle, []byte(newText))), "\n") // its first line is "diff A B"
	return lines
}
