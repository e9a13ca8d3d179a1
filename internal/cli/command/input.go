package command

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"time"

	"golang.org/x/term"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// CanAsk reports whether a person can answer a question, and has not turned questions off with --yes.
func (a *Context) CanAsk() bool { return a.InTerminal && !a.JSON && !a.Flags.Bool("yes") }

// Confirm asks for the confirmation of a plan. Without a terminal it returns an error that names --yes.
func (a *Context) Confirm(question, command string) error {
	if a.Flags.Bool("yes") {
		return nil
	}
	if !a.CanAsk() {
		return fault.New(fault.ConfirmationNeeded, command, "this command needs a confirmation, but there is no terminal")
	}
	return a.ask(question)
}

// AcceptLoss is Confirm for a loss that the command has found, and that the user has not named. --yes does not accept it, because
// scripts give that flag to each command. loss is a clause such as "3 calls of main will be undone", and next says how to add the flag.
func (a *Context) AcceptLoss(loss, flag, next string) error {
	if a.Flags.Bool(flag) {
		return nil
	}
	if !a.CanAsk() {
		return fault.New(fault.LossNotAccepted, next, "%s", loss)
	}
	return a.ask("Warning: " + loss + ". Continue?")
}

func (a *Context) ask(question string) error {
	answer, err := a.Prompt(question + " [y/N]")
	if err == nil && !shell.IsYes(answer) {
		return shell.ErrDeclined
	}
	return err
}

// UntilClear reads a table. On a terminal it asks about what is ambiguous, and reads again with the answer in the format.
func (a *Context) UntilClear(format *tablefile.Format, read func() error) error {
	for {
		err := read()
		q, ok := errors.AsType[*tablefile.Question](err)
		if !ok || !a.CanAsk() {
			return err
		}
		answer, failed := a.Prompt(human.CleanLines(q.Prompt()))
		if failed != nil || format.Set(q.Flag, answer) != nil {
			return cmp.Or(failed, err)
		}
	}
}

// Prompt returns a line from the terminal in lower case.
func (a *Context) Prompt(question string) (string, error) {
	_ = a.Out.Flush()
	fmt.Fprintf(a.Err, "%s ", question)
	var line string
	err := notify.Await(a.Ctx, func() (err error) {
		if a.answers == nil {
			a.answers = bufio.NewReader(a.Stdin)
		}
		line, err = a.answers.ReadString('\n')
		return err
	}, func() {})
	if err != nil {
		fmt.Fprintln(a.Err)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("reading the answer: %w", err)
	}
	return strings.ToLower(strings.TrimSpace(line)), nil
}

// ReadText reads a text file of the command line, or standard input for "-".
func (a *Context) ReadText(file string, limit int64) (string, error) {
	var in io.Reader = a.Stdin
	if file != "-" {
		f, err := a.Disk.Open(a.Path(file))
		if errors.Is(err, fs.ErrNotExist) {
			return "", fault.New(fault.FileAccess, "", "there is no file %s", file)
		}
		if err != nil {
			return "", fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	b, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return "", fault.New(fault.FileAccess, "", "%s cannot be read: %w", file, err)
	}
	if int64(len(b)) > limit {
		return "", fault.New(fault.FileTooLarge, "", "%s is larger than %d bytes", file, limit)
	}
	return string(b), nil
}

// Passphrase reads the passphrase from --passphrase-file, or asks on the terminal. Without both it
// returns nil.
func (a *Context) Passphrase(prompt string) func() ([]byte, error) {
	if file := a.Flags.String("passphrase-file"); file != "" {
		return func() ([]byte, error) {
			b, err := os.ReadFile(a.Path(file))
			if err != nil {
				return nil, fault.New(fault.FileAccess, "", "the passphrase file cannot be read: %w", err)
			}
			line, _, _ := bytes.Cut(b, []byte("\n"))
			return bytes.TrimSuffix(line, []byte("\r")), nil
		}
	}
	return a.Hidden(prompt)
}

// Hidden prompts on the terminal without echo. Without a terminal it returns nil.
func (a *Context) Hidden(prompt string) func() ([]byte, error) {
	in, ok := a.Stdin.(*os.File)
	if !ok || !a.InTerminal {
		return nil
	}
	return func() ([]byte, error) {
		fd := int(in.Fd())
		state, err := term.GetState(fd)
		if err != nil {
			return nil, fmt.Errorf("reading from the terminal: %w", err)
		}
		fmt.Fprint(a.Err, prompt)
		var phrase []byte
		err = notify.Await(a.Ctx, func() (err error) {
			phrase, err = term.ReadPassword(fd)
			return err
		}, func() {})
		fmt.Fprintln(a.Err)
		if err != nil {
			_ = term.Restore(fd, state) // turn the echo on again after an interrupt
			return nil, err
		}
		return phrase, nil
	}
}

const (
	// MaxSigned is the largest size of a file of requests: the calls of a full block.
	MaxSigned = 64 << 20
	// CompleteWithin limits how long Tab reads the names of a ledger.
	CompleteWithin = time.Second
)
