package shell

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// statement is an SQL statement with its semicolon, or a command of the shell, and the number of
// its first line.
type statement struct {
	text string
	line int
}

// padded adds line ends before the statement, so that errors show the line number of the script.
func (st statement) padded() string { return strings.Repeat("\n", st.line-1) + st.text }

// statements splits lines into statements.
type statements struct {
	script bool // errors show the line number
	// read returns the next line without its line end. more tells it that a statement is
	// unfinished. errDropped cancels the unfinished statement.
	read func(more bool) (string, error)

	line    int         // number of the last line
	pending []byte      // text of the unfinished statement
	begun   bool        // pending has more than blanks and comments
	from    int         // the line of pending's first byte
	ready   []statement // complete statements
}

var errDropped = errors.New("the statement was cancelled")

// next returns the next statement, and io.EOF after the last one. The last statement needs no
// semicolon.
func (s *statements) next() (statement, error) {
	for len(s.ready) == 0 {
		s.begun = s.begun || len(aergosql.Split(string(s.pending))) > 0
		line, err := s.read(s.begun)
		switch {
		case errors.Is(err, errDropped):
			s.pending, s.begun, s.line = nil, false, 0
			continue
		case errors.Is(err, io.EOF) && s.begun:
			last := statement{string(s.pending), s.from}
			s.pending, s.begun = nil, false
			return last.trimmed(), nil
		case err != nil:
			return statement{}, err
		}
		s.line++
		if !s.begun {
			s.pending, s.from = nil, s.line
			if _, ok := shellCommand(line); ok {
				return statement{line, s.line}, nil
			}
		}
		if s.pending = append(append(s.pending, line...), '\n'); len(s.pending) > maxStatement {
			return statement{}, fault.New(fault.FileTooLarge, "Each statement must end with a semicolon.", "a statement is longer than %d bytes", maxStatement)
		}
		if strings.Contains(line, ";") {
			s.cut()
		}
	}
	st := s.ready[0]
	s.ready = s.ready[1:]
	return st, nil
}

// cut moves the complete statements of pending to ready; empty ones are dropped.
func (s *statements) cut() {
	text := string(s.pending)
	spans, rest := sqlsession.Split(text)
	at := 0
	for _, span := range spans {
		s.from += strings.Count(text[at:span.Start], "\n")
		s.ready, at = append(s.ready, statement{text[span.Start:span.End], s.from}), span.Start
	}
	s.from += strings.Count(text[at:rest], "\n")
	s.pending, s.begun = s.pending[rest:], false
}

// trimmed removes blanks and comments before the first token.
func (st statement) trimmed() statement {
	if toks := aergosql.Split(st.text); len(toks) > 0 {
		st.line += strings.Count(st.text[:toks[0].Start], "\n")
		st.text = st.text[toks[0].Start:]
	}
	return st
}

// newScript reads the statements of a script.
func newScript(ctx context.Context, in io.Reader) *statements {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxStatement)
	read := func(bool) (string, error) {
		more := false
		if err := notify.Await(ctx, func() error { more = lines.Scan(); return nil }, func() {}); err != nil {
			return "", err
		}
		switch err := lines.Err(); {
		case errors.Is(err, bufio.ErrTooLong):
			return "", fault.New(fault.FileTooLarge, "", "a line is longer than %d bytes", maxStatement)
		case err != nil:
			return "", err
		case !more:
			return "", io.EOF
		}
		return lines.Text(), nil
	}
	return &statements{script: true, read: read}
}
