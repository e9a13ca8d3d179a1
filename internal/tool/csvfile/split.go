package csvfile

import "strings"

// A splitter cuts the lines of a Document from the beginning of a text.
type splitter struct {
	rest      string
	separator byte
	number    int      // of the line at which rest begins
	free      []string // memory for the cells of the next lines
}

// cutBlankLines cuts the lines that have nothing but blanks and separators.
func (s *splitter) cutBlankLines() string {
	end := 0
	for i := 0; i <= len(s.rest); i++ {
		if i == len(s.rest) {
			end = i
		} else if c := s.rest[i]; isBreak(c) {
			end = i + 1
		} else if c != ' ' && c != '\t' && c != s.separator {
			break
		}
	}

	blank := s.rest[:end]
	s.rest = s.rest[end:]
	s.number += countBreaks(blank)
	return blank
}

func (s *splitter) cutLine() Line {
	const cellsAtOnce = 4096
	line := Line{Number: s.number, Text: s.rest}
	cells := s.free
	if cap(cells) < cellsAtOnce/16 {
		cells = make([]string, 0, cellsAtOnce)
	}

	for {
		n, problem := cellLength(s.rest, s.separator)
		cell := s.rest[:n]
		cells = append(cells, cell)
		s.rest = s.rest[n:]
		if line.Problem == nil {
			line.Problem = problem
		}
		if strings.IndexByte(cell, '"') >= 0 {
			s.number += countBreaks(cell)
		}
		if s.rest == "" || s.rest[0] != s.separator {
			break
		}
		s.rest = s.rest[1:]
	}
	line.Text = line.Text[:len(line.Text)-len(s.rest)]
	line.Cells, s.free = cells[:len(cells):len(cells)], cells[len(cells):]

	line.End = s.rest[:min(len(s.rest), 1)]
	if strings.HasPrefix(s.rest, "\r\n") {
		line.End = s.rest[:2]
	}
	s.rest = s.rest[len(line.End):]
	s.number++
	return line
}

// cellLength returns the length of the first cell of a text. A cell with a problem ends as one without quotes does, so that the next lines
// can be checked too.
func cellLength(text string, separator byte) (n int, problem error) {
	start := paddingLength(text, separator)
	if start == len(text) || text[start] != '"' {
		return bareLength(text, separator), nil
	}

	quoted := quotedLength(text[start:])
	if quoted == 0 {
		return bareLength(text, separator), errQuote
	}
	end := start + quoted
	end += paddingLength(text[end:], separator)
	if end == len(text) || text[end] == separator || isBreak(text[end]) {
		return end, nil
	}

	n = bareLength(text, separator)
	if isText := separator == '\t' && end < n; isText { // many programs never quote between tabs: "Heroes" by David Bowie
		return n, nil
	}
	return n, errAfter
}

func bareLength(text string, separator byte) int {
	for i := range len(text) {
		if c := text[i]; c == separator || isBreak(c) {
			return i
		}
	}
	return len(text)
}

// quotedLength returns the length of the quoted text with which a text begins, or 0 if the quote is not closed.
func quotedLength(text string) int {
	for end := 1; ; end++ {
		i := strings.IndexByte(text[end:], '"')
		if i < 0 {
			return 0
		}
		end += i + 1
		if end == len(text) || text[end] != '"' {
			return end
		}
	}
}

func paddingLength(text string, separator byte) (n int) {
	for n < len(text) && isPadding(text[n]) && text[n] != separator {
		n++
	}
	return n
}

func isPadding(c byte) bool { return c == ' ' || c == '\t' }

func isBreak(c byte) bool { return c == '\n' || c == '\r' }

func countBreaks(text string) int {
	if text == "" {
		return 0
	}
	return strings.Count(text, "\n") + strings.Count(text, "\r") - strings.Count(text, "\r\n")
}
