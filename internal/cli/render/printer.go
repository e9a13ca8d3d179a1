package render

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Printer writes the output of one command.
type Printer struct {
	Out *bufio.Writer // standard output
	Err io.Writer     // standard error

	JSON   bool   // the command prints JSON, so text for people is left out
	Quiet  bool   // suggestions and notes are left out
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

// Note prints a message on standard error, so that standard output has only results.
func (p *Printer) Note(format string, args ...any) {
	if !p.JSON && !p.Quiet {
		fmt.Fprintf(p.Err, format+"\n", args...)
	}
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
