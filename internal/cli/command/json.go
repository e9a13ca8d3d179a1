package command

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Emit prints the one JSON document of a command.
func (a *Context) Emit(v any) error {
	if a.Held != nil {
		*a.Held = append(*a.Held, v)
		return nil
	}
	return a.writeDocument(v)
}

func (a *Context) writeDocument(v any) error {
	var document bytes.Buffer
	if err := jsonview.Write(&document, v); err != nil {
		return fmt.Errorf("writing the result as JSON: %w", err)
	}
	if err := a.Out.WriteDocument(document.Bytes()); err != nil && !fault.ReaderGone(err) {
		return fault.New(fault.OutputFailed, "", "standard output cannot be written: %w", err)
	}
	return nil
}

// Extended calls fn, and appends the fields of its result to the records that fn emits. A nil result appends nothing.
func (a *Context) Extended(fn func() (more any, err error)) error {
	var held []any
	a.Held = &held
	more, err := fn()
	a.Held = nil
	for _, v := range held {
		if more != nil {
			extended, failed := jsonview.Extend(v, more)
			if failed != nil {
				return errors.Join(err, failed)
			}
			v = extended
		}
		if failed := a.writeDocument(v); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return err
}

// Document prints the record of a command with --json. Otherwise it prints nothing, because the command has printed text.
func (a *Context) Document(v any) error {
	if a.JSON {
		return a.Emit(v)
	}
	return nil
}

// WriteJSON writes v as one JSON document.
func (a *Context) WriteJSON(w io.Writer, v any) {
	if err := jsonview.Write(w, v); err != nil {
		fmt.Fprintf(a.Err, "{\"error\":{\"what\":%q}}\n", err.Error())
	}
}

// EmitLine prints one line of a JSON stream.
func (a *Context) EmitLine(v any) error {
	line, err := jsonview.Line(v)
	if err != nil {
		return err
	}
	_, err = a.Out.WriteString(line + "\n")
	return err
}
