package cli

import (
	"errors"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// emit prints the one JSON document of a command.
func (a *app) emit(v any) error {
	if a.held != nil {
		*a.held = append(*a.held, v)
		return nil
	}
	a.writeJSON(a.Out, v)
	return nil
}

// extended calls fn, and appends the fields of its result to the records that fn emits. A nil result appends nothing.
func (a *app) extended(fn func() (more any, err error)) error {
	var held []any
	a.held = &held
	more, err := fn()
	a.held = nil
	for _, v := range held {
		if more != nil {
			extended, failed := jsonview.Extend(v, more)
			if failed != nil {
				return errors.Join(err, failed)
			}
			v = extended
		}
		a.writeJSON(a.Out, v)
	}
	return err
}

// document prints the record of a command with --json. Otherwise it prints nothing, because the command has printed text.
func (a *app) document(v any) error {
	if a.JSON {
		return a.emit(v)
	}
	return nil
}

func (a *app) writeJSON(w io.Writer, v any) {
	if err := jsonview.Write(w, v); err != nil {
		fmt.Fprintf(a.Err, "{\"error\":{\"what\":%q}}\n", err.Error())
	}
}

// emitLine prints one line of a JSON stream.
func (a *app) emitLine(v any) error {
	line, err := jsonview.Line(v)
	if err != nil {
		return err
	}
	_, err = a.Out.WriteString(line + "\n")
	return err
}
