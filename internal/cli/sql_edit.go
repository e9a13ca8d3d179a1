package cli

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/peterh/liner"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// editor reads lines from a terminal, with history and Tab if the terminal supports them.
type editor struct {
	s     *sqlShell
	line  lineEditor // nil if the terminal does not support editing
	plain *bufio.Reader
	typed []string // lines of the unfinished statement
}

// lineEditor edits lines on the user's terminal: a terminalLine, or a farLine that asks for one.
type lineEditor interface {
	Prompt(prompt string, w words) (string, error)
	Remember(lines []string)
	Close() error
}

func (s *sqlShell) newEditor() *editor {
	e := &editor{s: s, plain: bufio.NewReaderSize(s.a.stdin, 64<<10)}
	if s.a.far != nil {
		e.line = s.a.farLine()
	} else {
		e.line = s.a.terminalLine()
	}
	return e
}

// terminalLine edits lines on the terminal of this process.
type terminalLine struct {
	state   *liner.State
	words   words // for Tab
	history string
}

// terminalLine returns nil if the terminal does not support editing.
func (a *app) terminalLine() lineEditor {
	if a.stdin != io.Reader(os.Stdin) || !a.outTerminal || a.env("TERM") == "dumb" || !liner.TerminalSupported() {
		return nil
	}
	t := &terminalLine{state: liner.NewLiner(), history: a.historyFile()}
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
func (t *terminalLine) Prompt(prompt string, w words) (string, error) {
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

// historyFile returns the file of the shell's history, or "" if there is no folder for it.
func (a *app) historyFile() string {
	dir := a.env("XDG_STATE_HOME")
	switch {
	case dir != "" && filepath.IsAbs(dir):
	case runtime.GOOS == "windows":
		dir = a.env("LocalAppData")
	case a.env("HOME") != "":
		dir = filepath.Join(a.env("HOME"), ".local", "state")
	default:
		dir = ""
	}
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "aergo-git", "sql_history")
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
	if t.history == "" || os.MkdirAll(filepath.Dir(t.history), 0o700) != nil {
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
	p := s.ledger + " " + s.branch
	if s.at != "" {
		p += " at " + s.at
	}
	p = strings.Map(func(r rune) rune {
		if unicode.Is(unicode.C, r) {
			return '?'
		}
		return r
	}, clean(p))
	if s.session.InTransaction() {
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
	prompt := e.prompt(more)
	read := func() (string, error) { return e.line.Prompt(prompt, e.s.words) }
	if e.line == nil {
		_, _ = io.WriteString(e.s.a.err, prompt)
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
		case sig := <-e.s.signals:
			if sig != os.Interrupt {
				e.close() // the goroutine that reads the terminal keeps running
				e.line = nil
				return "", io.EOF
			}
			// Without editing, the terminal has dropped the line itself and keeps reading.
			e.s.a.note("\n" +
				"^C: the line is cancelled. To end the shell: .quit or Ctrl-D")
			_, _ = io.WriteString(e.s.a.err, prompt)
		case got := <-answers:
			switch {
			case errors.Is(got.err, liner.ErrPromptAborted):
				return "", errDropped
			case errors.Is(got.err, io.EOF) || errors.Is(got.err, syscall.EIO): // the terminal was closed
				e.s.a.note("")
				return "", io.EOF
			case got.err != nil:
				return "", got.err
			}
			e.remember(got.line)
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

// words are the names that Tab completes. The zero value has only keywords. If a daemon runs the shell,
// it sends them to the command whose terminal completes them.
type words struct {
	Branches, Tags, Contracts []string
	Tables                    []string            // shop.item
	Columns                   map[string][]string // by shop.item and by item
	Actions                   []actionWord
}

type actionWord struct{ Name, Form string } // shop.sell, sku=TEXT [n=INTEGER]

// wordsOf reads the names at a revision. It ignores errors, because completion is optional.
func wordsOf(r *repo.Repository, rev string) words {
	w := words{Columns: map[string][]string{}}
	if list, err := r.Ledger().Branches(); err == nil {
		w.Branches = slicesx.Map(list, func(b ledger.Branch) string { return b.Name })
	}
	if list, err := r.Ledger().Tags(); err == nil {
		w.Tags = slicesx.Map(list, func(t ledger.Tag) string { return t.Name })
	}
	contracts, _ := inForce(r, rev)
	for _, c := range contracts {
		w.Contracts = append(w.Contracts, c.Name)
		for _, o := range c.Schema {
			if o.Type == "table" || o.Type == "view" {
				w.Tables = append(w.Tables, c.Name+"."+o.Name)
			}
		}
		for _, t := range c.Tables {
			for _, col := range t.Columns {
				w.Columns[c.Name+"."+t.Name] = append(w.Columns[c.Name+"."+t.Name], col.Name)
				w.Columns[t.Name] = append(w.Columns[t.Name], col.Name)
			}
		}
		for _, x := range c.Actions {
			if x.Visibility != sqlcontract.Private && !x.Constructor {
				w.Actions = append(w.Actions, actionWord{c.Name + "." + x.Name, form(x)})
			}
		}
	}
	return w
}

func (w words) revisions() []string { return append(append([]string{}, w.Branches...), w.Tags...) }

var sqlKeywords = strings.Fields(`ALL AND AS ASC BETWEEN BY CALL CASE CAST COLLATE CROSS DESC DISTINCT ELSE END ESCAPE EXCEPT
EXISTS EXPLAIN FILTER FROM FULL GLOB GROUP HAVING IN INNER INTERSECT IS JOIN LEFT LIKE LIMIT MATERIALIZED NATURAL NOT NULL
OFFSET ON OR ORDER OUTER OVER PARTITION RECURSIVE RIGHT ROWS SELECT THEN UNION USING VALUES WHEN WHERE WINDOW WITH
avg( blame( coalesce( count( diff( events( group_concat( history( iif( json_extract( length( log( lower( max( min( substr(
sum( txs( upper(`)

// complete is a liner.WordCompleter.
func (w words) complete(line string, pos int) (head string, found []string, tail string) {
	runes := []rune(line)
	before, tail := string(runes[:pos]), string(runes[pos:])
	dot := strings.HasPrefix(strings.TrimSpace(before), ".")
	part := func(r rune) bool {
		return r == '_' || r == '.' || r == '"' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || dot && (r == '/' || r == '-')
	}
	head = strings.TrimRightFunc(before, part)
	word := before[len(head):]
	var candidates []string
	switch {
	case dot:
		candidates = w.dotCandidates(strings.Fields(head))
	case strings.EqualFold(strings.TrimSpace(head), "call"):
		candidates = slicesx.Map(w.Actions, func(x actionWord) string { return inSQL(x.Name)[0] + "(" })
	default:
		candidates = w.sqlCandidates(head, word)
	}
	begun := strings.ReplaceAll(word, `"`, "")
	for _, c := range candidates {
		if name := strings.ReplaceAll(c, `"`, ""); len(name) >= len(begun) && strings.EqualFold(name[:len(begun)], begun) && !slices.Contains(found, c) {
			found = append(found, c)
		}
	}
	return head, found, tail
}

func (w words) dotCandidates(given []string) []string {
	if len(given) == 0 {
		return slicesx.Map(dotCommands(), func(d dotCommand) string { return "." + d.name + " " })
	}
	switch given[0] {
	case ".branch":
		return w.Branches
	case ".at":
		return append(w.revisions(), "now")
	case ".format":
		return []string{"table", "csv", "md", "json"}
	}
	return nil
}

// arguments returns the names of an action's arguments, each with the text before its value.
func (w words) arguments(action, sign string) (names []string) {
	for _, x := range w.Actions {
		if x.Name != action {
			continue
		}
		for _, arg := range strings.Fields(x.Form) {
			name, _, _ := strings.Cut(strings.TrimPrefix(arg, "["), "=")
			names = append(names, name+sign)
		}
	}
	return names
}

func (w words) sqlCandidates(head, word string) []string {
	if dot := strings.LastIndex(word, "."); dot >= 0 { // shop.item.sku, item.sku, shop.item
		table := word[:dot]
		list := slicesx.Map(w.Columns[strings.ToLower(strings.ReplaceAll(table, `"`, ""))], func(c string) string { return table + "." + aergosql.Name(c) })
		return append(list, inSQL(w.Tables...)...)
	}
	var list []string
	if f := strings.Fields(strings.ReplaceAll(head, "(", " ")); len(f) > 1 && strings.EqualFold(f[0], "call") {
		list = w.arguments(strings.ToLower(f[1]), " => ")
	}
	list = append(list, inSQL(w.Tables...)...)
	for _, t := range w.Tables {
		_, name, _ := strings.Cut(t, ".")
		list = append(append(list, aergosql.Name(name)), inSQL(w.Columns[t]...)...)
	}
	for _, k := range sqlKeywords {
		if word != "" && word == strings.ToLower(word) {
			k = strings.ToLower(k)
		}
		list = append(list, k)
	}
	return list
}

// inSQL writes names such as shop.order in SQL: shop."order".
func inSQL(names ...string) []string {
	return slicesx.Map(names, func(name string) string {
		return strings.Join(slicesx.Map(strings.Split(name, "."), aergosql.Name), ".")
	})
}
