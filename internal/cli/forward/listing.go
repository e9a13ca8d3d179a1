package forward

import (
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/cli/batchfile"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// maxPiped is how much of a pipe a listing keeps: more than the longest line of a batch, and what the daemon reads ahead.
const maxPiped = 40 << 20

// A listing is an input that names further files: a contract or a batch. When the daemon asks for such a file, the client reads the
// listing itself, and so need not trust the daemon.
type listing struct {
	path      string
	stdin     bool
	format    tablefile.Format
	jsonLines bool

	file    *os.File     // a regular file, once it is needed
	piped   bytes.Buffer // otherwise what the daemon has got
	tooLong bool         // piped is incomplete

	lines *batchfile.Batch
	line  []string        // the texts of the last line that was read
	cells map[string]bool // the texts of a table
}

func newListing(dir, name string) *listing {
	return &listing{path: ResolvePath(dir, name), stdin: name == "-"}
}

// isPipe tells whether the input can be read only once.
func (l *listing) isPipe() bool {
	info, err := os.Stat(l.path)
	return l.stdin || err != nil || !info.Mode().IsRegular()
}

// keep notes bytes of a pipe on their way to the daemon.
func (l *listing) keep(data []byte) {
	if l.tooLong {
		return
	}
	for l.piped.Write(data); l.piped.Len() > maxPiped && !l.tooLong; {
		if l.tooLong = !l.jsonLines; l.jsonLines {
			_, err := l.nextLine() // the daemon is long past it
			l.tooLong = err != nil
		}
	}
}

// open returns the input from its beginning.
func (l *listing) open() (_ io.ReadSeeker, err error) {
	if l.isPipe() {
		return bytes.NewReader(l.piped.Bytes()), nil
	}
	if l.file == nil {
		if l.file, err = os.Open(l.path); err != nil {
			return nil, err
		}
	}
	info, err := l.file.Stat()
	if err != nil {
		return nil, err
	}
	return io.NewSectionReader(l.file, 0, info.Size()), nil
}

// namesModule tells whether a contract names the module at a path.
func (l *listing) namesModule(path string) bool {
	in, err := l.open()
	if err != nil {
		return false
	}
	source, err := io.ReadAll(io.LimitReader(in, maxPiped))
	return err == nil && slices.ContainsFunc(modulesOf(portable.Source(string(source))), func(module string) bool {
		return path == filepath.Join(filepath.Dir(l.path), filepath.FromSlash(module))
	})
}

// modulesOf returns the paths that follow LANGUAGE WASM AS in a contract.
func modulesOf(source string) (paths []string) {
	s, err := aergosql.NewSource("", source)
	text := func(i int) string { return source[s.Tokens[i].Start:s.Tokens[i].End] }
	for i := 2; err == nil && i < len(s.Tokens); i++ {
		path := strings.TrimSuffix(strings.TrimPrefix(text(i), "'"), "'")
		if strings.EqualFold(text(i-2), "WASM") && fs.ValidPath(path) {
			paths = append(paths, strings.ReplaceAll(path, "''", "'"))
		}
	}
	return paths
}

// namesFile tells whether a batch has a text. The daemon asks in the order of the lines.
func (l *listing) namesFile(name string) (bool, error) {
	if l.tooLong {
		return false, fault.New(fault.FileTooLarge, "Save the batch in a file.", "while aergo serve runs, a table from a pipe can name files only if it has at most %d MiB", maxPiped>>20)
	}
	if !l.jsonLines {
		return l.hasCell(name)
	}
	for !slices.Contains(l.line, name) {
		line, err := l.nextLine()
		if err == io.EOF {
			return false, nil
		} else if err != nil {
			return false, err
		}
		var call struct{ Args json.RawMessage }
		_ = json.Unmarshal(line, &call) // the command reports what is wrong
		l.line = textsOf(call.Args)
	}
	return true, nil
}

func (l *listing) nextLine() (line []byte, err error) {
	if l.lines == nil {
		var in io.Reader = &l.piped
		if !l.isPipe() {
			if in, err = l.open(); err != nil {
				return nil, err
			}
		}
		if l.lines, err = batchfile.ReadJSON(in, batchfile.Options{Name: l.path, Format: l.format}); err != nil {
			return nil, err
		}
	}
	if _, line, err = l.lines.Next(); fault.Is(err, fault.InvalidBatchLine) {
		return nil, nil
	}
	return line, err
}

func (l *listing) hasCell(text string) (bool, error) {
	if l.cells == nil {
		in, err := l.open()
		if err != nil {
			return false, err
		}
		if l.cells, err = tablefile.Texts(in, l.path, l.format); err != nil {
			return false, err
		}
	}
	return l.cells[strings.TrimSpace(text)], nil
}
