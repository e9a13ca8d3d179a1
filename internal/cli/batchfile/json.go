// Package batchfile reads the calls of aergo call --batch and --csv, one line at a time.
package batchfile

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// maxBatchLine is the largest size of a line of a batch file; the longest value fits in hexadecimal.
const maxBatchLine = 33 << 20

// NextLine returns the next line of a batch: its number in the file and its text as JSON with "call" and "args". If
// the line is refused, the error is AG0491. Any other error ends the batch; io.EOF means the
// normal end.
type NextLine func() (n int, line []byte, err error)

// ReadJSON reads a file with such a JSON object on each line.
func ReadJSON(in io.Reader) NextLine {
	from, n := bufio.NewReaderSize(in, 1<<20), 0
	return func() (int, []byte, error) {
		n++
		line, err := readLine(from)
		switch {
		case n == 1 && (bytes.HasPrefix(line, []byte("\xff\xfe")) || bytes.HasPrefix(line, []byte("\xfe\xff"))):
			err = fault.New(fault.ImportRefused, "Convert it: iconv -f UTF-16 -t UTF-8 OLD > NEW", "the batch is UTF-16, not UTF-8")
		case err != nil && err != io.EOF && err != errLongLine:
			err = fmt.Errorf("reading line %d of the batch: %w", n, err)
		}
		return n, line, err
	}
}

var errLongLine = fault.New(fault.InvalidBatchLine, "Write one call on each line.", "the line is longer than %d bytes", maxBatchLine)

// readLine reads a line without its line end. For a line over the limit it returns the beginning
// and errLongLine.
func readLine(r *bufio.Reader) ([]byte, error) {
	var line []byte
	long := false
	for {
		part, err := r.ReadSlice('\n')
		if !long {
			line = append(line, part...)
		}
		if len(line) > maxBatchLine {
			line, long = line[:200], true
		}
		switch {
		case err == bufio.ErrBufferFull:
			continue
		case err == io.EOF && len(line) == 0:
			return nil, io.EOF
		case err != nil && err != io.EOF:
			return nil, err
		case long:
			return line, errLongLine
		}
		return bytes.TrimRight(line, "\r\n"), nil
	}
}
