package shell

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"unicode"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// editor reads lines from a terminal, with history and Tab if the terminal supports them.
type editor struct {
	s     *Shell
	line  LineEditor // nil if the terminal does not support editing
	plain *bufio.Reader
	typed []string // lines of the unfinished statement
}

// LineEditor edits lines on the user's terminal, which may be that of another process.
type LineEditor interface {
	Prompt(prompt string, w Words) (string, error)
	Remember(lines []string)
	Close() error
}

// terminalLine edits lines on the terminal of this process.
type terminalLine struct {
	state   *liner.State
	words   Words // for Tab
	history string
}

// NewLineEditor returns an editor for the terminal of this process, or nil if that does not support editing.
func NewLineEditor(stdin io.Reader, outTerminal bool, env func(string) string) LineEditor {
	if stdin != io.Reader(os.Stdin) || !outTerminal || env("TERM") == "dumb" || !liner.TerminalSupported() {
		return nil
	}
	t := &terminalLine{state: liner.NewLiner(), history: historyFile(env)}
	t.state.SetCtrlCAborts(true)
	t.state.SetTabCompletionStyle(liner.TabPrints)
	t.state.SetWordCompleter(func(line string, pos int) (string, []string, string) { return t.words.complete(line, pos) })
	if t.history != "" {
		if f, err := os.Open(t.history); err == nil {
			_, _ = t.state.ReadHistory(f) // if the history cannot be read, start with an empty one
			_ = f.Close()
		}
	}
	return t
}

// Prompt reads a line.
func (t *terminalLine) Prompt(prompt string, w Words) (string, error) {
	t.words = w
	return t.state.Prompt(prompt)
}

// Close restores the terminal's mode.
func (t *terminalLine) Close() error { return t.state.Close() }

// Remember adds a statement to the history.
func (t *terminalLine) Remember(lines []string) {
	for _, h := range lines {
		t.state.AppendHistory(h)
	}
	t.save()
}

// close restores the terminal's mode.
func (e *editor) close() {
	if e.line != nil {
		_ = e.line.Close()
	}
}

// save writes the history. Only the user can read the file, because statements contain data.
// Errors are ignored: the shell works without a history.
func (t *terminalLine) save() {
	if t.history == "" || os.MkdirAll(filepath.Dir(t.history), 0o700) != nil || gitignore.File(t.history) != nil {
		return
	}
	var text bytes.Buffer
	if _, err := t.state.WriteHistory(&text); err == nil {
		_ = atomicfile.Replace(t.history, text.Bytes(), 0o600)
	}
}

// prompt says where the shell reads: "shop eu> ".
func (e *editor) prompt(more bool) string {
	s := e.s
	p := s.ledger + " " + s.Branch
	if s.At != "" {
		p += " at " + s.At
	}
	p = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.C, r) {
			return '?'
		}
		return r
	}, human.Clean(p))
	if s.Session.InTransaction() {
		p += "*" // as psql marks an open transaction
	}
	if more {
		return strings.Repeat(" ", max(0, len([]rune(p))-3)) + "...> "
	}
	return p + "> "
}

func (e *editor) read(more bool) (string, error) {
	if !more {
		e.typed = e.typed[:0]
	}
	line, err := e.readLine(e.prompt(more))
	if err != nil {
		return "", err
	}
	e.remember(line)
	return line, nil
}

// readLine prompts for a line, which does not enter the history.
func (e *editor) readLine(prompt string) (string, error) {
	read := func() (string, error) { return e.line.Prompt(prompt, e.s.words) }
	if e.line == nil {
		_, _ = io.WriteString(e.s.Err, prompt)
		read = e.readPlain
	}
	type answer struct {
		line string
		err  error
	}
	answers := make(chan answer, 1)
	go func() {
		line, err := read()
		answers <- answer{line, err}
	}()
	for {
		select {
		case sig := <-e.s.terminal.Signals:
			if sig != os.Interrupt {
				e.close() // the goroutine that reads the terminal keeps running
				e.line = nil
				return "", io.EOF
			}
			// Without editing, the terminal has dropped the line itself and keeps reading.
			e.s.Aside("\n" +
				"^C: the line is cancelled. To leave the shell: .quit or Ctrl-D")
			_, _ = io.WriteString(e.s.Err, prompt)
		case got := <-answers:
			switch {
			case errors.Is(got.err, liner.ErrPromptAborted):
				return "", errDropped
			case errors.Is(got.err, io.EOF) || errors.Is(got.err, syscall.EIO): // the terminal was closed
				e.s.Aside("")
				return "", io.EOF
			case got.err != nil:
				return "", got.err
			}
			return got.line, nil
		}
	}
}

func (e *editor) readPlain() (string, error) {
	line, err := e.plain.ReadString('\n')
	if line != "" && errors.Is(err, io.EOF) {
		err = nil
	}
	return strings.TrimRight(line, "\r\n"), err
}

// remember adds a complete statement to the history, on one line if possible, so that one key
// recalls all of it.
func (e *editor) remember(line string) {
	if e.line == nil || strings.TrimSpace(line) == "" {
		return
	}
	e.typed = append(e.typed, line)
	if _, command := shellCommand(line); !strings.HasSuffix(strings.TrimSpace(line), ";") && (len(e.typed) > 1 || !command) {
		return
	}
	e.line.Remember(oneLine(e.typed))
	e.typed = e.typed[:0]
}

// oneLine joins lines into one. It keeps them separate if a text or a comment contains the line
// end.
func oneLine(lines []string) []string {
	text := strings.Join(lines, "\n")
	var b strings.Builder
	at := 0
	for _, t := range aergosql.Split(text) {
		if strings.Contains(text[t.Start:t.End], "\n") || strings.TrimSpace(text[at:t.Start]) != "" {
			return lines
		}
		if t.Start > at && at > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(text[t.Start:t.End])
		at = t.End
	}
	if b.Len() == 0 {
		return lines
	}
	return []string{b.String() + strings.TrimRight(text[at:], " \t")}
}
