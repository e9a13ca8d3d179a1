package batchfile

import (
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CSVForm is the form of the command line that reads a table.
const CSVForm = "aergo call CONTRACT.ACTION --csv FILE [--map ARG=COLUMN] [name=value…]"

// CSVOptions say how the rows of a table become calls.
type CSVOptions struct {
	Name       string // of the file, for errors
	Rereadable bool   // the input is a regular file
	Comma      byte   // 0: the first line decides

	Call      string // CONTRACT.ACTION
	Action    *sqlcontract.Action
	Map       []string // ARG=COLUMN
	Constants []string // name=value, for all calls
	KeyColumn string   // has the idempotency key; may be empty
}

// ReadCSV converts a table (RFC 4180, the first line has the column names) to a batch of calls of one action. unused are the
// columns that no argument takes. If the input can be read twice, a file that is not a valid table in UTF-8 is refused at once.
func ReadCSV(in io.Reader, o CSVOptions) (next NextLine, unused []string, err error) {
	name, comma := o.Name, o.Comma
	if file, ok := in.(io.ReadSeeker); ok && o.Rereadable {
		if err := checkTable(file, name, comma); err != nil {
			return nil, nil, err
		}
	}
	records, err := csvfile.NewReader(in, name, comma)
	if err != nil {
		return nil, nil, err
	}
	first, err := readUTF8(records, name)
	if err == io.EOF {
		return nil, nil, fault.New(fault.InvalidArgument, CSVForm, "%s is empty: the first line must name the columns", name)
	}
	if err != nil {
		return nil, nil, err
	}
	head := slices.Clone(first.Fields)
	t := &csvTable{call: o.Call, constants: map[string]any{}, columns: map[string]int{}, mapped: map[string]bool{}, beside: -1}
	if err := t.arrange(o.Action, head, o.Map, o.Constants); err != nil {
		return nil, nil, err
	}
	if t.key = o.KeyColumn; t.key != "" && t.param(t.key) == nil {
		if t.beside, err = column(head, t.key); err != nil {
			return nil, nil, err
		} else if t.beside < 0 {
			return nil, nil, fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(t.key, head), "Its columns: "+strings.Join(head, ", ")), "there is no column %q for the idempotency key", t.key)
		}
	}
	if unused, err = t.unused(head); err != nil {
		return nil, nil, err
	}
	return func() (int, []byte, error) {
		record, err := readUTF8(records, name)
		for err == nil && len(record.Null) == 1 && record.Null[0] { // a stray empty line must not become a call
			record, err = readUTF8(records, name)
		}
		if f := fault.Of(err); f != nil { // only in a pipe, whose earlier lines have run
			err = fault.New(f.ID, "Correct the input, and send only the lines from this one on.", "%s", f.What)
		}
		if err != nil {
			return 0, nil, err
		}
		if err := checkLine(record, head); err != nil {
			return int(record.Line), []byte(strings.Join(record.Fields, string(records.Comma))), err
		}
		line, err := json.Marshal(t.line(record))
		return int(record.Line), line, err
	}, unused, nil
}

// checkLine refuses a line that is no row of the table.
func checkLine(record *csvfile.Record, head []string) error {
	switch {
	case len(record.Fields) != len(head):
		return fault.New(fault.InvalidBatchLine, "", "the line has %s, but the first line has %d", human.Plural(len(record.Fields), "field"), len(head))
	case !slices.Contains(record.Null, false):
		return fault.New(fault.InvalidBatchLine, "Fill in the line, or delete it.", "all fields of the line are empty")
	case len(head) > 1 && slices.Equal(record.Fields, head):
		return fault.New(fault.InvalidBatchLine, "Delete the line. Only the first line names the columns.", "the line repeats the names of the columns")
	}
	return nil
}

// readUTF8 reads the next record, and refuses one that is not UTF-8.
func readUTF8(records *csvfile.Reader, name string) (*csvfile.Record, error) {
	record, err := records.Read()
	if err == nil && slices.ContainsFunc(record.Fields, func(field string) bool { return !utf8.ValidString(field) }) {
		return nil, fault.New(fault.ImportRefused, "Save the file as CSV UTF-8, or convert it, often with: iconv -f WINDOWS-1252 -t UTF-8 OLD > NEW", "line %d of %s is not UTF-8", record.Line, name)
	}
	return record, err
}

// checkTable reads all records of a file, and rewinds it.
func checkTable(file io.ReadSeeker, name string, comma byte) error {
	records, err := csvfile.NewReader(file, name, comma)
	for err == nil {
		_, err = readUTF8(records, name)
	}
	if err == io.EOF {
		_, err = file.Seek(0, io.SeekStart)
	}
	return err
}

// csvTable describes how the lines of a table become calls.
type csvTable struct {
	call      string
	params    []sqlcontract.Param
	columns   map[string]int  // by name of the argument
	mapped    map[string]bool // the arguments that --map names
	constants map[string]any  // by name of the argument
	key       string          // field of the idempotency key
	beside    int             // column of that field, or -1 if the field is an argument
}

func (t *csvTable) param(name string) *sqlcontract.Param {
	for i := range t.params {
		if t.params[i].Name == name {
			return &t.params[i]
		}
	}
	return nil
}

// column finds a column by its name, or returns -1. If none is spelled like this, capitals do not matter.
func column(head []string, name string) (int, error) {
	for _, same := range []func(string) bool{func(h string) bool { return h == name }, func(h string) bool { return strings.EqualFold(h, name) }} {
		at := slices.IndexFunc(head, same)
		if at < 0 {
			continue
		}
		if again := slices.IndexFunc(head[at+1:], same); again >= 0 {
			return 0, fault.New(fault.InvalidArgument, "Rename or delete one of them.", "columns %d and %d are both named %q", at+1, at+again+2, name)
		}
		return at, nil
	}
	return -1, nil
}

// unused returns the columns that nothing takes. It fails if one of them looks like the name of an argument that
// would get its default, or like a second column for an argument.
func (t *csvTable) unused(head []string) (names []string, err error) {
	taken := append(slices.Collect(maps.Values(t.columns)), t.beside)
	var defaults []string
	for _, p := range t.params {
		_, constant := t.constants[p.Name]
		if _, filled := t.columns[p.Name]; !filled && !constant {
			defaults = append(defaults, p.Name)
		}
	}
	for i, name := range head {
		if slices.Contains(taken, i) {
			continue
		}
		plain := strings.ToLower(strings.TrimSpace(name))
		words := strings.FieldsFunc(plain, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
		if meant := cmp.Or(suggest.Closest(plain, defaults), slicesx.Find(defaults, func(arg string) bool { return slices.Contains(words, arg) })); meant != "" {
			return nil, fault.New(fault.InvalidArgument, "To use the column, add --map "+human.ShellWord(meant+"="+name)+". Otherwise delete the column, or add "+meant+"=VALUE.",
				"the column %q matches no argument, and the argument %s would get its default in every call", name, meant)
		}
		if at, ok := t.columns[plain]; ok && !t.mapped[plain] {
			return nil, fault.New(fault.InvalidArgument, "Choose one of them: add --map "+human.ShellWord(plain+"="+head[at]), "the columns %q and %q both match the argument %s", head[at], name, plain)
		}
		names = append(names, name)
	}
	return names, nil
}

// arrange finds the column of each argument: the one that --map names, a
// constant, or the column of the argument's name.
func (t *csvTable) arrange(action *sqlcontract.Action, head, mappings, constants []string) (err error) {
	t.params = action.Params
	names := slicesx.Map(t.params, func(p sqlcontract.Param) string { return p.Name })
	given := map[string]string{}
	for i, g := range append(mappings, constants...) {
		name, value, ok := strings.Cut(g, "=")
		p := t.param(name)
		switch {
		case !ok:
			return fault.New(fault.InvalidArgument, CSVForm, "write NAME=VALUE, not %q", g)
		case p == nil:
			return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(name, names), action.Name+" "+human.ActionForm(action)), "%s has no argument %q", action.Name, name)
		case !utf8.ValidString(value):
			return fault.New(fault.InvalidArgument, "To pass a BLOB write hexadecimal digits: name=0x00ff", "argument %s is not UTF-8", name)
		case given[name] != "":
			return fault.New(fault.InvalidArgument, "", "argument %s is given twice: %s and %s", name, given[name], g)
		}
		given[name] = g
		if i >= len(mappings) {
			t.constants[name] = csvCell(*p, value)
			continue
		}
		t.mapped[name] = true
		if t.columns[name], err = column(head, value); err != nil {
			return err
		} else if t.columns[name] < 0 {
			return fault.New(fault.InvalidArgument, suggest.JoinHints(suggest.DidYouMean(value, head), "Its columns: "+strings.Join(head, ", ")), "there is no column %q", value)
		}
	}
	for _, p := range t.params {
		if given[p.Name] != "" {
			continue
		}
		switch at, err := column(head, p.Name); {
		case err != nil:
			return err
		case at >= 0:
			t.columns[p.Name] = at
		case !p.HasDefault:
			return fault.New(fault.InvalidArgument, "aergo call "+t.call+" --csv FILE --map "+p.Name+"=COLUMN.  Its columns: "+strings.Join(head, ", "), "no column is named %s, and %s needs this argument", p.Name, t.call)
		}
	}
	return nil
}

// line turns a record into a line of a batch. If a field is empty and has no quotes, and the
// action has a default, the argument is left out.
func (t *csvTable) line(record *csvfile.Record) map[string]any {
	args := make(map[string]any, len(t.params))
	for _, p := range t.params {
		if v, ok := t.constants[p.Name]; ok {
			args[p.Name] = v
		} else if at, ok := t.columns[p.Name]; ok && !(record.Null[at] && p.HasDefault) {
			args[p.Name] = csvCell(p, record.Fields[at])
		}
	}
	l := map[string]any{"call": t.call, "args": args}
	if t.beside >= 0 {
		l[t.key] = record.Fields[t.beside]
	}
	return l
}

// csvCell turns a field into JSON. A field that should be an INTEGER but is not stays a text, so
// that the line is refused with that text.
func csvCell(p sqlcontract.Param, text string) any {
	switch {
	case sqlvalue.Of(p.Type).Kind == sqlvalue.Text && p.Type != sqlcontract.FileType:
		return text
	case text == "":
		return nil
	case p.Type == "INTEGER":
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
	}
	return text
}
