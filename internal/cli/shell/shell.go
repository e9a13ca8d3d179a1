package shell

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/render"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// maxStatement is the greatest length of a statement, and of a line of a script. The longest value fits in hexadecimal.
const maxStatement = 33 << 20

// A Shell reads statements and commands, and keeps the branch and the block at which they run.
type Shell struct {
	*render.Printer
	// Open returns the ledger. The shell calls it before each statement, because an interactive shell closes the ledger in between.
	Open func(ctx context.Context) (*repo.Repository, error)
	// Execute runs an SQL statement in Session, and prints its result.
	Execute func(ctx context.Context, r *repo.Repository, st sqlsession.Statement) error
	// Failed reports the error of a statement, and returns true if the shell continues.
	Failed func(error) bool

	Session sqlsession.Session
	Branch  string // for queries and calls
	At      string // the argument of .at; "" for the head

	block  string // the block of At, resolved when .at was run
	ledger string // its name, for the prompt
	quit   bool

	confirmed bool // the user has answered the question of the running statement with yes

	ctx      context.Context  // of the running statement
	repo     *repo.Repository // nil while the ledger is closed
	terminal *Terminal        // nil in a script
	editor   *editor          // nil in a script
	words    Words            // for Tab, read after each statement
}

// Terminal has what an interactive shell needs.
type Terminal struct {
	In      io.Reader
	Editor  LineEditor       // nil if the terminal does not support editing
	Signals <-chan os.Signal // an interrupt ends the statement or the line, and any other signal the shell
	Release func() error     // closes the ledger, so that other commands can open it while the shell waits
}

// Start chooses the branch and the revision at which the shell begins. Both may be empty.
func (s *Shell) Start(ctx context.Context, branch, at string) error {
	s.ctx = ctx
	r, err := s.open()
	if err != nil {
		return err
	}
	s.ledger, s.Branch = filepath.Base(filepath.Dir(metadir.Path(r.Dir(), ""))), r.Ledger().Current()
	if branch != "" {
		err = s.setBranch(r, branch)
	}
	if at != "" && err == nil {
		err = s.setAt(r, at)
	}
	return err
}

func (s *Shell) open() (r *repo.Repository, err error) {
	s.repo, err = s.Open(s.ctx)
	return s.repo, err
}

// RunScript runs the statements of a script.
func (s *Shell) RunScript(ctx context.Context, in io.Reader) error {
	return s.run(ctx, newScript(ctx, in))
}

// RunTerminal prompts for statements until the user ends the shell.
func (s *Shell) RunTerminal(ctx context.Context, t Terminal) error {
	s.terminal = &t
	s.editor = &editor{s: s, line: t.Editor, plain: bufio.NewReaderSize(t.In, 64<<10)}
	defer s.editor.close()
	if err := s.release(); err != nil {
		return err
	}
	s.Aside("Ledger %s, branch %s. A statement ends with a semicolon; .help shows the commands, .quit ends.", human.Clean(s.ledger), s.Branch)
	return s.run(ctx, &statements{read: s.editor.read})
}

// run runs statements until their end, .quit or an error that ends the shell.
func (s *Shell) run(ctx context.Context, in *statements) error {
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
		if err := s.executeAsking(ctx, st); err != nil {
			if in.script {
				err = withLine(err, st.line)
			}
			if !s.Failed(err) {
				return err
			}
		}
	}
	return s.unfinished()
}

// withLine adds the line of the script to an error.
func withLine(err error, line int) error {
	f := fault.Of(err)
	if f == nil {
		return err
	}
	return fault.New(f.ID, f.Next, "line %d: %w", line, err)
}

// execute runs one statement. On a terminal an interrupt ends the statement
// alone.
func (s *Shell) execute(ctx context.Context, st statement) error {
	if s.ctx = ctx; s.terminal == nil {
		return cmp.Or(s.dispatch(st), s.Out.Flush())
	}
	var cancel func()
	s.ctx, cancel = context.WithCancel(ctx)
	done, watched := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(watched)
		select {
		case sig := <-s.terminal.Signals:
			s.quit = sig != os.Interrupt // read after watched
			cancel()
		case <-done:
		}
	}()
	err := s.dispatch(st)
	close(done)
	<-watched
	cancel()
	return errors.Join(err, s.release())
}

// release reads the names for Tab, then closes the ledger until the next statement.
func (s *Shell) release() error {
	if s.repo != nil {
		s.words, s.repo = WordsOf(s.repo, s.Revision()), nil
	}
	return errors.Join(s.Out.Flush(), s.terminal.Release())
}

// dispatch runs a command of the shell or an SQL statement.
func (s *Shell) dispatch(st statement) error {
	if command, ok := shellCommand(st.text); ok {
		return s.dot(command)
	}
	if err := suggest.ForeignStatement(st.text); err != nil {
		return err
	}
	return suggest.WithDialectAdvice(st.text, s.runSQL(st))
}

func (s *Shell) runSQL(typed statement) error {
	st, err := sqlsession.Parse(typed.padded())
	if err != nil {
		return err
	}
	r, err := s.open()
	if err != nil {
		return err
	}
	return s.Execute(s.ctx, r, st)
}

// Revision returns the revision for queries.
func (s *Shell) Revision() string {
	return cmp.Or(s.block, s.Branch)
}

// SetFormat chooses the format of rows. An empty one is the default.
func (s *Shell) SetFormat(f string) error {
	switch f {
	case "":
		if s.JSON {
			f = "json"
		} else {
			f = "table"
		}
	case "table", "csv", "md", "json":
	default:
		return fault.New(fault.UnsupportedFormat, suggest.JoinHints(suggest.DidYouMean(f, []string{"table", "csv", "json"}), ".format table|csv|md|json"), "%q is not a format", f)
	}
	s.Format, s.JSON = f, f == "json"
	return nil
}

func (s *Shell) setBranch(r *repo.Repository, name string) error {
	list, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	names := slicesx.Map(list, func(b ledger.Branch) string { return b.Name })
	if slices.Contains(names, name) {
		s.Branch, s.At, s.block = name, "", ""
		return nil
	}
	return fault.New(fault.NoSuchBranch, suggest.JoinHints(suggest.DidYouMean(name, names), "To list the branches: .branch"), "there is no branch %s", name)
}

// setAt resolves a revision to a block once, so that all queries see the same state.
func (s *Shell) setAt(r *repo.Repository, rev string) error {
	if rev == "now" {
		s.At, s.block = "", ""
		return nil
	}
	id, err := r.Ledger().Resolve(rev)
	if err != nil {
		return err
	}
	s.At, s.block = rev, id.String()
	return nil
}

// mayMove fails in a transaction, which stays on the branch and the block at which it began.
func (s *Shell) mayMove() error {
	if s.Session.InTransaction() {
		return fault.New(fault.InvalidArgument, "COMMIT; or ROLLBACK;", "the shell cannot go to another branch or block within a transaction; end it first")
	}
	return nil
}

// unfinished tells that a transaction was dropped at the end of the shell.
func (s *Shell) unfinished() error {
	if !s.Session.InTransaction() {
		return nil
	}
	return fault.New(fault.InvalidArgument, "End it with COMMIT;", "the transaction was not committed, so it changed nothing")
}
