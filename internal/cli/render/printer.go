package render

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Printer writes the output of one command.
type Printer struct {
	Out *Output   // standard output
	Err io.Writer // standard error

	JSON   bool   // the command prints JSON, so text for people is left out
	Quiet  bool   // suggestions and notes are left out of the text, but warnings are not
	Format string // for rows: table, csv, md or json; empty means the default

	OutTerminal, ErrTerminal bool
	NoColour                 bool

	Zone *time.Location // of the user; nil: that of this process
	// NameOf returns the name by which the user knows an account.
	NameOf func(objectstore.Account) (string, bool)

	Advised bool // a next step has been suggested
}

// Say prints a line for people; with --json it is silent.
func (p *Printer) Say(format string, args ...any) {
	if !p.JSON {
		fmt.Fprintf(p.Out, format+"\n", args...)
	}
}

// Done prints a success, in green on a terminal.
func (p *Printer) Done(format string, args ...any) {
	mark := "✓"
	if p.colour() {
		mark = "\x1b[32m✓\x1b[0m"
	}
	p.Say(mark+" "+format, args...)
}

// Next prints a suggestion for the next command, unless --quiet.
func (p *Printer) Next(format string, args ...any) {
	p.Advised = true
	if !p.Quiet {
		p.Say("  Next: "+format, args...)
	}
}

// Warn tells the user something that they must know about a complete and right result. The text goes to standard error, also with
// --quiet. With --json it becomes a message of the JSON: see Output.
func (p *Printer) Warn(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if p.JSON {
		p.Out.messages = append(p.Out.messages, strings.TrimSpace(text))
		return
	}
	fmt.Fprintln(p.Err, text)
}

// Note is Warn for a hint, which --quiet leaves out of the text.
func (p *Printer) Note(format string, args ...any) {
	if p.JSON || !p.Quiet {
		p.Warn(format, args...)
	}
}

// SayNote is Note for a line that belongs among the results on standard output.
func (p *Printer) SayNote(format string, args ...any) {
	if p.JSON {
		p.Warn(format, args...)
		return
	}
	p.Say(format, args...)
}

// Aside prints a line on standard error that only helps a person who watches, such as progress. It is in no JSON.
func (p *Printer) Aside(format string, args ...any) {
	if !p.JSON && !p.Quiet {
		fmt.Fprintf(p.Err, format+"\n", args...)
	}
}

// FlushMessages writes the notes that no record has taken as one line of JSON on standard error. A command that runs until it is
// interrupted calls it after each flush of its output.
func (p *Printer) FlushMessages() error {
	left := p.Out.TakeMessages()
	if len(left.Messages) == 0 {
		return nil
	}
	line, err := jsonview.Line(left)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(p.Err, line)
	return err
}

func (p *Printer) colour() bool {
	return p.OutTerminal && !p.JSON && !p.NoColour
}

// Paint wraps text in an SGR code on a terminal.
func (p *Printer) Paint(code, text string) string {
	if !p.colour() {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// Date formats a time in the user's time zone.
func (p *Printer) Date(t time.Time) string { return human.LocalDate(t.In(cmp.Or(p.Zone, time.Local))) }

// SayMessage prints a signer's message, with a mark before each line so that no line can pass for the program's own output.
func (p *Printer) SayMessage(margin, message string) {
	for line := range strings.Lines(human.MessageLines(message)) {
		p.Say("%s", strings.TrimRight(margin+"  > "+line, " \n"))
	}
}
