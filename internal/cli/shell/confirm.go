package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// ErrDeclined is the error after the user has not confirmed a question.
var ErrDeclined error = fault.New(fault.Declined, "", "you did not confirm: the answer was no, so nothing was changed")

// IsYes reports whether an answer confirms a question.
func IsYes(answer string) bool {
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}

// A question ends a statement that needs a confirmation, so that the ledger is closed while the shell waits for the answer.
type question string

func (q question) Error() string { return string(q) }

// IsInteractive reports whether the shell prompts for its statements.
func (s *Shell) IsInteractive() bool { return s.terminal != nil }

// Confirm is for Execute in an interactive shell, before the statement has changed anything. If Execute returns its error, the shell
// asks the question. After a yes it runs the statement again, and Confirm then returns nil.
func (s *Shell) Confirm(text string) error {
	if s.confirmed {
		return nil
	}
	return question(text)
}

// executeAsking runs a statement, and asks its question if it has one.
func (s *Shell) executeAsking(ctx context.Context, st statement) error {
	err := s.execute(ctx, st)
	q, asks := errors.AsType[question](err)
	if !asks {
		return err
	}

	fmt.Fprintln(s.Err, q) // the editor cannot wrap a long prompt
	answer, err := s.editor.readLine("[y/N] ")
	s.quit = s.quit || errors.Is(err, io.EOF)
	if err != nil && !s.quit && !errors.Is(err, errDropped) {
		return err
	}
	if s.quit || !IsYes(answer) {
		return ErrDeclined
	}

	s.confirmed = true
	defer func() { s.confirmed = false }()
	return s.execute(ctx, st)
}
