package render

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// Output is the buffered standard output of a command. It also collects the notes of a command that prints JSON.
//
// A command can make a note after it has printed its record. So the last record stays open until other output follows, or until a flush.
// It then gets the collected notes as its field "messages".
type Output struct {
	buffer   *bufio.Writer
	record   []byte // the open JSON object, or nil
	messages []string
}

// Messages is the field that has the notes in a JSON object.
type Messages struct {
	Messages []string `json:"messages,omitempty"`
}

// NewOutput returns an Output that writes to w.
func NewOutput(w io.Writer) *Output { return &Output{buffer: bufio.NewWriterSize(w, 32<<10)} }

// WriteDocument writes a JSON document. Only an object with fields can take the notes.
func (o *Output) WriteDocument(document []byte) error {
	if err := o.closeRecord(); err != nil {
		return err
	}
	if bytes.HasPrefix(document, []byte("{\n")) {
		o.record = document
		return nil
	}
	_, err := o.buffer.Write(document)
	return err
}

func (o *Output) Write(data []byte) (int, error) {
	if err := o.closeRecord(); err != nil {
		return 0, err
	}
	return o.buffer.Write(data)
}

// WriteString is Write for a string.
func (o *Output) WriteString(text string) (int, error) {
	if err := o.closeRecord(); err != nil {
		return 0, err
	}
	return o.buffer.WriteString(text)
}

// Flush writes all output that waits.
func (o *Output) Flush() error {
	if err := o.closeRecord(); err != nil {
		return err
	}
	return o.buffer.Flush()
}

// TakeMessages returns the notes that no record has taken, and forgets them.
func (o *Output) TakeMessages() Messages {
	taken := Messages{o.messages}
	o.messages = nil
	return taken
}

func (o *Output) closeRecord() error {
	if o.record == nil {
		return nil
	}
	record := o.record
	o.record = nil
	if len(o.messages) == 0 {
		_, err := o.buffer.Write(record)
		return err
	}

	extended, err := jsonview.Extend(json.RawMessage(record), o.TakeMessages())
	if err != nil {
		return err
	}
	return jsonview.Write(o.buffer, extended)
}
