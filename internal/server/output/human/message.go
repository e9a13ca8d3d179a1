package human

import "strings"

// Subject returns the first line of a signer's message, safe to print and short enough for a list.
func Subject(message string) string {
	first, _, more := strings.Cut(MessageLines(message), "\n")
	if more {
		first += " …"
	}
	return Shorten(first, 100)
}

// MessageLines returns a signer's message, safe to print and without white space at its ends.
func MessageLines(message string) string {
	return CleanLines(strings.ReplaceAll(strings.TrimSpace(message), "\r\n", "\n"))
}
