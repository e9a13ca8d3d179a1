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

// BriefCall returns a call for a line of the log. Arguments that would fill the line, such as imported rows, are left out.
func BriefCall(call string) string {
	fits := func(args string) bool { return len(args) <= 70 && !strings.Contains(args, "=[[") }
	name, args, _ := strings.Cut(call, "(")
	if strings.Contains(name, " ") || fits(args) {
		return call
	}
	if first, _, _ := strings.Cut(args, ", "); fits(first) {
		return name + "(" + first + ", …)"
	}
	return name + "(…)"
}
