package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) sqlCommand() *ucli.Command {
	return &ucli.Command{
		Name: "sql", Usage: "open a shell for SQL, or run statements", ArgsUsage: "[SQL…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read at revision `REV`: eu, v1, 51d7a0e, main~3, #12, @2026-11-01T12:00"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "use branch `B` for queries and calls, not the current one"},
			&ucli.BoolFlag{Name: "keep-going", Usage: "continue after an error; the exit status is that of the first error"},
		},
		Action: a.sql,
	}
}

// sqlShell is one run of aergo sql.
type sqlShell struct {
	a           *app
	interactive bool
	keepGoing   bool
	quit        bool

	ledger string // for the prompt
	branch string // branch for queries and calls
	at     string // argument of .at; "" for the head
	block  string // block of at, resolved when .at was run

	session sqlsession.Session

	words   words            // names for Tab, read after each statement
	signals <-chan os.Signal // interrupts for the interactive shell; otherwise nil
	again   context.Context  // the shell's context, which an interrupt does not end
	failed  func(error) bool // prints an error and returns true if the shell continues
}

func (a *app) sql(c *ucli.Context) error {
	s := &sqlShell{a: a, interactive: a.inTerminal, keepGoing: c.Bool("keep-going"), branch: c.String("branch"), again: a.ctx}
	if err := s.setFormat(c.String("format")); err != nil {
		return err
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	if s.ledger = filepath.Base(r.Dir()); s.ledger == ".aergo" {
		s.ledger = filepath.Base(filepath.Dir(r.Dir()))
	}
	if s.branch == "" {
		s.branch = r.Ledger().Current()
	} else if err := s.setBranch(r, s.branch); err != nil {
		return err
	}
	if at := c.String("at"); at != "" {
		if err := s.setAt(r, at); err != nil {
			return err
		}
	}
	if sql := strings.Join(c.Args().Slice(), " "); sql != "" {
		s.failed, s.interactive = s.goOn, false
		return s.run(a.newScript(strings.NewReader(sql)))
	}
	if !s.interactive {
		s.failed = s.goOn
		return s.run(a.newScript(a.stdin))
	}
	var done func()
	s.again, s.signals, done = a.takeSignals()
	defer done()
	s.failed = func(err error) bool {
		_ = a.out.Flush()
		a.fail(err)
		return true
	}
	if err := s.rest(); err != nil {
		return err
	}
	a.note("Ledger %s, branch %s. A statement ends with a semicolon; .help shows the commands, .quit ends.", clean(s.ledger), s.branch)
	editor := s.newEditor()
	defer editor.close()
	return s.run(&statements{read: editor.read})
}

// goOn prints an error of a script and continues, if --keep-going is set.
func (s *sqlShell) goOn(err error) bool {
	if !s.keepGoing || exitStatus(err) == 130 {
		return false
	}
	_ = s.a.out.Flush()
	if status := s.a.fail(err); s.a.status == 0 {
		s.a.status = status
	}
	return true
}

// run runs statements until their end, .quit or an error that ends the shell.
func (s *sqlShell) run(in *statements) error {
	for !s.quit {
		st, err := in.next()
		if errors.Is(err, io.EOF) {
			return s.unfinished()
		}
		if err != nil {
			return err
		}
		if !in.script {
			st.line = 1 // on a terminal the line number has no meaning
		}
		if err := s.execute(st); err != nil {
			if in.script {
				err = placed(err, st.line)
			}
			if !s.failed(err) {
				return err
			}
		}
	}
	return s.unfinished()
}

// placed adds the line of the script to an error.
func placed(err error, line int) error {
	f := fault.Of(err)
	if f == nil {
		return err
	}
	return fault.New(f.ID, f.Next, "line %d: %w", line, err)
}

// execute runs one statement. On a terminal an interrupt ends the statement
// alone.
func (s *sqlShell) execute(st statement) error {
	if s.signals == nil {
		return s.flushed(st)
	}
	ctx, cancel := context.WithCancel(s.again)
	s.a.ctx = ctx
	done, watched := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case sig := <-s.signals:
			s.quit = sig != os.Interrupt // read after watched
			cancel()
		case <-done:
		}
	}()
	err := s.flushed(st)
	close(done)
	<-watched
	cancel()
	s.a.ctx = s.again
	return errors.Join(err, s.rest())
}

// rest reads the names for Tab, then closes the ledger until the next statement.
func (s *sqlShell) rest() error {
	if s.a.repo != nil {
		s.words = wordsOf(s.a.repo, s.rev())
	}
	return errors.Join(s.a.out.Flush(), s.a.close())
}

func (s *sqlShell) flushed(st statement) error {
	err := s.one(st)
	return cmp.Or(err, s.a.out.Flush())
}

func (s *sqlShell) one(st statement) error {
	if command, ok := shellCommand(st.text); ok {
		return s.dot(command)
	}
	if err := sqlHabit(st.text); err != nil {
		return err
	}
	return advised(st.text, s.statement(st))
}

// rev returns the revision for queries.
func (s *sqlShell) rev() string {
	return cmp.Or(s.block, s.branch)
}

func (s *sqlShell) setFormat(f string) error {
	switch f {
	case "":
		if s.a.json {
			f = "json"
		} else {
			f = "table"
		}
	case "table", "csv", "md", "json":
	default:
		return usage(fault.UnsupportedFormat, joinHints(didYouMean(f, []string{"table", "csv", "json"}), ".format table|csv|md|json"), "%q is not a format", f)
	}
	s.a.rowsAs, s.a.json = f, f == "json"
	return nil
}

func (s *sqlShell) setBranch(r *repo.Repository, name string) error {
	list, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	names := slicesx.Map(list, func(b ledger.Branch) string { return b.Name })
	if slices.Contains(names, name) {
		s.branch, s.at, s.block = name, "", ""
		return nil
	}
	return fault.New(fault.NoSuchBranch, joinHints(didYouMean(name, names), "To list the branches: .branch"), "there is no branch %s", name)
}

// setAt resolves a revision to a block once, so that all queries see the same state.
func (s *sqlShell) setAt(r *repo.Repository, rev string) error {
	if rev == "now" {
		s.at, s.block = "", ""
		return nil
	}
	id, err := r.Ledger().Resolve(rev)
	if err != nil {
		return err
	}
	s.at, s.block = rev, id.String()
	return nil
}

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
	pending string      // text of the unfinished statement
	from    int         // the line of pending's first byte
	ready   []statement // complete statements
}

var errDropped = errors.New("the statement was cancelled")

// next returns the next statement, and io.EOF after the last one. The last statement needs no
// semicolon.
func (s *statements) next() (statement, error) {
	for len(s.ready) == 0 {
		begun := len(aergosql.Split(s.pending)) > 0
		line, err := s.read(begun)
		switch {
		case errors.Is(err, errDropped):
			s.pending, s.line = "", 0
			continue
		case errors.Is(err, io.EOF) && begun:
			last := statement{s.pending, s.from}
			s.pending = ""
			return last.trimmed(), nil
		case err != nil:
			return statement{}, err
		}
		s.line++
		if !begun {
			s.pending, s.from = "", s.line
			if _, ok := shellCommand(line); ok {
				return statement{line, s.line}, nil
			}
		}
		if s.pending += line + "\n"; len(s.pending) > maxSource {
			return statement{}, usage(fault.FileTooLarge, "Each statement must end with a semicolon.", "a statement is longer than %d bytes", maxSource)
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
	spans, rest := sqlsession.Split(s.pending)
	at := 0
	for _, span := range spans {
		s.from += strings.Count(s.pending[at:span.Start], "\n")
		s.ready, at = append(s.ready, statement{s.pending[span.Start:span.End], s.from}), span.Start
	}
	s.from += strings.Count(s.pending[at:rest], "\n")
	s.pending = s.pending[rest:]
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
func (a *app) newScript(in io.Reader) *statements {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxSource)
	read := func(bool) (string, error) {
		more := false
		if err := a.await(func() error { more = lines.Scan(); return nil }, func() {}); err != nil {
			return "", err
		}
		switch err := lines.Err(); {
		case errors.Is(err, bufio.ErrTooLong):
			return "", usage(fault.FileTooLarge, "", "a line is longer than %d bytes", maxSource)
		case err != nil:
			return "", err
		case !more:
			return "", io.EOF
		}
		return lines.Text(), nil
	}
	return &statements{script: true, read: read}
}

func (a *app) queryCommand() *ucli.Command {
	return &ucli.Command{
		Name: "query", Usage: "query tables with SQL", ArgsUsage: "[SQL…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read at revision `REV`: eu, v1, 51d7a0e, main~3, #12, @2026-11-01T12:00"},
		},
		Action: a.query,
	}
}

func (a *app) query(c *ucli.Context) (err error) {
	if _, err := a.format(); err != nil { // check the statement before opening the ledger
		return err
	}
	sql := strings.Join(c.Args().Slice(), " ")
	if sql == "" && !a.inTerminal || sql == "-" {
		if sql, err = a.readText("-", maxSource); err != nil {
			return err
		}
	}
	if strings.TrimSpace(sql) == "" {
		return usage(fault.InvalidArgument, `aergo query "SELECT * FROM shop.item"`, "query needs an SQL statement")
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	at := c.String("at")
	a.noteBlock(r, at)
	rows, err := a.ahead(r, at).Query(a.ctx, at, sql)
	if begin := strings.ToLower(strings.TrimSpace(sql)); fault.Is(err, fault.InvalidQuery) && !strings.HasPrefix(begin, "select") && !strings.HasPrefix(begin, "with") {
		err = cmp.Or(wordHabit("aergo query", sql), err) // SHOW TABLES, \dt
	}
	if err != nil {
		return advised(sql, err)
	}
	return a.printAll(rows)
}

// noteBlock says which block a revision means, if the revision is a time.
func (a *app) noteBlock(r *repo.Repository, rev string) {
	_, when, at := strings.Cut(rev, "@")
	if !at {
		when = rev
	}
	if _, _, err := r.Ledger().Period(when); err != nil {
		return
	}
	if b, err := r.Ledger().Block(rev); err == nil {
		a.note("As of block %s (number %d, %s).", b.ID.Short(), b.Number, a.date(b.Time))
	}
}

// printAll prints the rows of a query as they come, and closes them.
func (a *app) printAll(rows *sqlcontract.Rows) (err error) {
	defer func() { err = errors.Join(err, rows.Close()) }()
	w, err := a.rows(rows.Columns())
	if err != nil {
		return err
	}
	for rows.Next() {
		if err := w.Row(rows.Values()); err != nil {
			return err
		}
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return w.Close()
}
