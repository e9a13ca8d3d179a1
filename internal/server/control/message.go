package control

import (
	"context"
	"errors"
	"io"
	"syscall"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Start is the first message of a command.
type Start struct {
	Version     string            `cbor:"1,keyasint"`
	Args        []string          `cbor:"2,keyasint"` // the command line, with the program's name
	Folder      string            `cbor:"3,keyasint"` // the working folder
	Environment map[string]string `cbor:"4,keyasint"`
	Terminals   [3]bool           `cbor:"5,keyasint"` // whether standard input, output and error are terminals
	Repository  string            `cbor:"6,keyasint"` // the folder of the repository
}

// Message is a question of the daemon, or the answer of the command with the same ID. Package cli
// defines the other fields.
type Message struct {
	ID      uint64   `cbor:"1,keyasint,omitempty"`
	Do      string   `cbor:"2,keyasint,omitempty"`
	Name    string   `cbor:"3,keyasint,omitempty"`
	N       int64    `cbor:"4,keyasint,omitempty"`
	M       int64    `cbor:"5,keyasint,omitempty"`
	Data    []byte   `cbor:"6,keyasint,omitempty"`
	Failure *Failure `cbor:"7,keyasint,omitempty"`
}

// Failure is the wire form of an error: its text, and the properties that programs can test.
type Failure struct {
	Text    string `cbor:"1,keyasint"`
	Code    string `cbor:"2,keyasint,omitempty"` // of a fault, or of trouble of this machine
	Next    string `cbor:"3,keyasint,omitempty"`
	Trouble bool   `cbor:"4,keyasint,omitempty"`
	Errno   int    `cbor:"5,keyasint,omitempty"`
	End     bool   `cbor:"6,keyasint,omitempty"` // io.EOF
	Stopped bool   `cbor:"7,keyasint,omitempty"` // context.Canceled
}

// failureOf is nil for no error.
func failureOf(err error) *Failure {
	if err == nil {
		return nil
	}
	f := &Failure{Text: err.Error(), End: errors.Is(err, io.EOF), Stopped: errors.Is(err, context.Canceled)}
	if shown := fault.Shown(err); shown != nil {
		f.Code, f.Next, f.Trouble = shown.ID, shown.Next, fault.Of(err) == nil
	}
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		f.Errno = int(errno)
	}
	return f
}

// err converts the failure back to an error. It has the same text, code and next step, and
// errors.Is finds the same system error in it.
func (f *Failure) err() error {
	switch {
	case f == nil:
		return nil
	case f.End:
		return io.EOF
	}
	var err error = &arrived{f}
	switch {
	case f.Trouble:
		return fault.Mark(err, f.Code, f.Next)
	case f.Code != "":
		return &fault.Error{ID: f.Code, What: f.Text, Next: f.Next, Err: err}
	}
	return err
}

// arrived is the cause of an error that came over a socket.
type arrived struct{ f *Failure }

func (a *arrived) Error() string { return a.f.Text }

func (a *arrived) Unwrap() error {
	switch {
	case a.f.Stopped:
		return context.Canceled
	case a.f.Errno != 0:
		return syscall.Errno(a.f.Errno)
	}
	return nil
}
