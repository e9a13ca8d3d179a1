package csvfile

import "strings"

// Quoting says when a cell has quotes.
type Quoting byte

const (
	QuoteSpecial Quoting = iota // if its text has a quote, a separator or a line break, as RFC 4180 demands
	QuoteRarely                 // only if it would be read differently without them
	QuoteFilled                 // unless it is empty
	QuoteAlways
)

// A Spelling says how the text of a cell is written. Every spelling fits every text: ReadCell returns that text again.
type Spelling struct {
	Before  string // blanks and tabs
	After   string
	Quoting Quoting
}

// ReadCell returns the text of a cell of a Document, and the simplest spelling that gives this cell.
func ReadCell(cell string, separator byte) (text string, s Spelling) {
	start := paddingLength(cell, separator)
	end := len(cell)
	for end > start && isPadding(cell[end-1]) {
		end--
	}
	s.Before, text, s.After = cell[:start], cell[start:end], cell[end:]
	if strings.IndexByte(text, '"') < 0 {
		return text, s
	}
	if text[0] != '"' || quotedLength(text) != len(text) {
		s.Quoting = QuoteRarely
		return text, s
	}

	text = strings.ReplaceAll(text[1:len(text)-1], `""`, `"`)
	switch {
	case text == "":
		s.Quoting = QuoteAlways
	case !s.hasQuotes(text, separator):
		s.Quoting = QuoteFilled
	}
	return text, s
}

// Append appends the cell for a text.
func (s Spelling) Append(line []byte, text string, separator byte) []byte {
	line = appendPadding(line, s.Before, separator)
	if s.hasQuotes(text, separator) {
		line = append(line, '"')
		line = append(line, strings.ReplaceAll(text, `"`, `""`)...)
		line = append(line, '"')
	} else {
		line = append(line, text...)
	}
	return appendPadding(line, s.After, separator)
}

func appendPadding(line []byte, padding string, separator byte) []byte {
	for i := range len(padding) {
		if padding[i] != separator {
			line = append(line, padding[i])
		}
	}
	return line
}

func (s Spelling) hasQuotes(text string, separator byte) bool {
	switch {
	case s.Quoting == QuoteAlways:
		return true
	case text == "":
		return false
	case s.Quoting == QuoteFilled, isPadding(text[0]), isPadding(text[len(text)-1]), bareLength(text, separator) < len(text):
		return true
	case s.Quoting == QuoteSpecial:
		return strings.IndexByte(text, '"') >= 0
	case text[0] != '"':
		return false
	}
	_, problem := cellLength(text, separator)
	return problem != nil || quotedLength(text) == len(text)
}
