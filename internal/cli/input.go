package cli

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

	"golang.org/x/term"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// confirm asks for a confirmation. Without a terminal it returns an error that names --yes.
func (a *app) confirm(question, command string) error {
	if a.cmd.Bool("yes") {
		return nil
	}
	if !a.inTerminal || a.JSON {
		return fault.New(fault.ConfirmationNeeded, command, "this command needs a confirmation, but there is no terminal")
	}
	s, err := a.prompt(question + " [y/N]")
	if err == nil && !shell.IsYes(s) {
		return shell.ErrDeclined
	}
	return err
}

// confirmOnTerminal asks for a confirmation only if there is a terminal.
func (a *app) confirmOnTerminal(question string) error {
	if !a.inTerminal || a.JSON {
		return nil
	}
	return a.confirm(question, "")
}

// untilClear reads a table. On a terminal it asks about what is ambiguous, and reads again with the answer in the format.
func (a *app) untilClear(format *tablefile.Format, read func() error) error {
	for {
		err := read()
		q, ok := errors.AsType[*tablefile.Question](err)
		if !ok || !a.inTerminal || a.JSON || a.cmd.Bool("yes") {
			return err
		}
		answer, failed := a.prompt(human.CleanLines(q.Prompt()))
		if failed != nil || format.Set(q.Flag, answer) != nil {
			return cmp.Or(failed, err)
		}
	}
}

// prompt returns a line from the terminal in lower case.
func (a *app) prompt(question string) (string, error) {
	_ = a.Out.Flush()
	fmt.Fprintf(a.Err, "%s ", question)
	var line string
	err := notify.Await(a.ctx, func() (err error) {
		if a.answers == nil {
			a.answers = bufio.NewReader(a.stdin)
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

// readText reads a text file of the command line, or standard input for "-".
func (a *app) readText(file string, limit int64) (string, error) {
	var in io.Reader = a.stdin
	if file != "-" {
		f, err := a.disk.Open(a.path(file))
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

// passphrase reads the passphrase from --passphrase-file, or asks on the terminal. Without both it
// returns nil.
func (a *app) passphrase(prompt string) func() ([]byte, error) {
	if file := a.cmd.String("passphrase-file"); file != "" {
		return func() ([]byte, error) {
			b, err := os.ReadFile(a.path(file))
			if err != nil {
				return nil, fault.New(fault.FileAccess, "", "the passphrase file cannot be read: %w", err)
			}
			line, _, _ := bytes.Cut(b, []byte("\n"))
			return bytes.TrimSuffix(line, []byte("\r")), nil
		}
	}
	return a.hidden(prompt)
}

// hidden prompts on the terminal without echo. Without a terminal it returns nil.
func (a *app) hidden(prompt string) func() ([]byte, error) {
	in, ok := a.stdin.(*os.File)
	if !ok || !a.inTerminal {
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
		err = notify.Await(a.ctx, func() (err error) {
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
