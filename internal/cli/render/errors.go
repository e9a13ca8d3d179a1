package render

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"
)

// programs are the first words of the commands that errors advise.
var programs = []string{"aergo", "cd", "chmod", "curl", "export", "git", "go", "psql", "sqlite3", "ssh-add", "systemctl"}

// WrapError breaks the lines of an error between words, if standard error is a terminal. A command stays whole, so that it can be copied.
func (p *Printer) WrapError(text string) string {
	if !p.ErrTerminal {
		return text
	}
	columns := p.errColumns()
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.TrimLeft(line, " ")
		margin := strings.TrimSuffix(line, words)
		lines[i] = fill(wordsAndCommands(words), margin, cmp.Or(margin, "  "), columns)
	}
	return strings.Join(lines, "\n")
}

// errColumns returns the width of the terminal on standard error, or Width if that is unknown, as in a daemon.
func (p *Printer) errColumns() int {
	if f, isFile := p.Err.(*os.File); isFile {
		if columns, _, err := term.GetSize(int(f.Fd())); err == nil && columns > 0 {
			return columns
		}
	}
	return Width
}

// wordsAndCommands splits a line at the spaces that are in no command.
func wordsAndCommands(line string) (parts []string) {
	inCommand := false
	for word := range strings.SplitSeq(line, " ") {
		if inCommand {
			parts[len(parts)-1] += " " + word
		} else {
			parts = append(parts, word)
		}
		inCommand = (inCommand || slices.Contains(programs, word)) && !endsCommand(parts[len(parts)-1])
	}
	return parts
}

// endsCommand reports whether a text ends with punctuation that is outside of a shell's quotes.
func endsCommand(text string) bool {
	var quote, last rune
	for _, c := range text {
		switch {
		case last == '\\' && quote != '\'':
		case c == quote:
			quote = 0
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		}
		last = c
	}
	isFolder := strings.HasSuffix(text, " .") || strings.HasSuffix(text, "..")
	return quote == 0 && strings.ContainsRune(".,·", last) && !isFolder
}
