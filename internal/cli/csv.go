package cli

import (
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/csvfile"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/lists"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const csvForm = "aergo call CONTRACT.ACTION --csv FILE [--map ARG=COLUMN] [name=value…]"

// csvLines converts a table (RFC 4180, the first line has the column names) to a batch of calls of
// one action.
func (a *app) csvLines(c *ucli.Context, r *repo.Repository, in io.Reader) (lines, error) {
	if c.NArg() == 0 {
		return nil, usage("AG0113", csvForm, "--csv needs the action that it calls for each line")
	}
	at := c.String("branch")
	if c.Bool("create") {
		at = "" // a new branch starts at the current branch
	}
	_, action, err := a.findAction(r, at, c.Args().First())
	if err != nil {
		return nil, err
	}
	comma, err := separator(c)
	if err != nil {
		return nil, err
	}
	name := c.String("csv")
	records, err := csvfile.NewReader(in, name, comma)
	if err != nil {
		return nil, err
	}
	first, err := records.Read()
	if err == io.EOF {
		return nil, usage("AG0113", csvForm, "%s is empty: the first line must name the columns", name)
	}
	if err != nil {
		return nil, err
	}
	head := slices.Clone(first.Fields)
	t := &csvTable{call: c.Args().First(), constants: map[string]any{}, columns: map[string]int{}, beside: -1}
	if err := t.arrange(action, head, c.StringSlice("map"), c.Args().Tail()); err != nil {
		return nil, err
	}
	if t.key = c.String("idempotency-key"); t.key != "" && t.param(t.key) == nil {
		if t.beside = indexOf(head, t.key); t.beside < 0 {
			return nil, usage("AG0113", joinHints(didYouMean(t.key, head), "Its columns: "+strings.Join(head, ", ")), "there is no column %q for the idempotency key", t.key)
		}
	}
	return func() (int, []byte, error) {
		record, err := records.Read()
		for err == nil && len(record.Null) == 1 && record.Null[0] { // a stray empty line must not become a call
			record, err = records.Read()
		}
		if err != nil {
			return 0, nil, err
		}
		if len(record.Fields) != len(head) {
			return int(record.Line), []byte(strings.Join(record.Fields, string(records.Comma))), fault.New("AG0491", "",
				"the line has %s, but the first line has %d", plural(len(record.Fields), "field"), len(head))
		}
		line, err := json.Marshal(t.line(record))
		return int(record.Line), line, err
	}, nil
}

// separator returns the character of --separator, or 0 if the flag is not set.
func separator(c *ucli.Context) (byte, error) {
	s := c.String("separator")
	if s == `\t` || s == "tab" {
		s = "\t"
	}
	if len(s) > 1 || s == "\"" || s == "\n" || s == "\r" {
		return 0, usage("AG0113", "--separator ';'", "--separator takes one character that can separate fields, not %q", s)
	}
	if s == "" {
		return 0, nil
	}
	return s[0], nil
}

// csvTable describes how the lines of a table become calls.
type csvTable struct {
	call      string
	params    []sqlcontract.Param
	columns   map[string]int // by name of the argument
	constants map[string]any // by name of the argument
	key       string         // field of the idempotency key
	beside    int            // column of that field, or -1 if the field is an argument
}

func (t *csvTable) param(name string) *sqlcontract.Param {
	for i := range t.params {
		if t.params[i].Name == name {
			return &t.params[i]
		}
	}
	return nil
}

// indexOf finds a column by its name. If none is spelled like this, capitals do not matter.
func indexOf(head []string, name string) int {
	if i := slices.Index(head, name); i >= 0 {
		return i
	}
	return slices.IndexFunc(head, func(h string) bool { return strings.EqualFold(h, name) })
}

// arrange finds the column of each argument: the one that --map names, a
// constant, or the column of the argument's name.
func (t *csvTable) arrange(action *sqlcontract.Action, head, maps, constants []string) error {
	t.params = action.Params
	names := lists.Map(t.params, func(p sqlcontract.Param) string { return p.Name })
	given := map[string]string{}
	for i, g := range append(maps, constants...) {
		name, value, ok := strings.Cut(g, "=")
		p := t.param(name)
		switch {
		case !ok:
			return usage("AG0113", csvForm, "write NAME=VALUE, not %q", g)
		case p == nil:
			return usage("AG0113", joinHints(didYouMean(name, names), action.Name+" "+form(action)), "%s has no argument %q", action.Name, name)
		case given[name] != "":
			return usage("AG0113", "", "argument %s is given twice: %s and %s", name, given[name], g)
		}
		given[name] = g
		if i >= len(maps) {
			t.constants[name] = csvCell(*p, value)
			continue
		}
		if t.columns[name] = indexOf(head, value); t.columns[name] < 0 {
			return usage("AG0113", joinHints(didYouMean(value, head), "Its columns: "+strings.Join(head, ", ")), "there is no column %q", value)
		}
	}
	for _, p := range t.params {
		at := indexOf(head, p.Name)
		switch {
		case given[p.Name] != "":
		case at >= 0:
			t.columns[p.Name] = at
		case !p.HasDefault:
			return usage("AG0113", "aergo call "+t.call+" --csv FILE --map "+p.Name+"=COLUMN.  Its columns: "+strings.Join(head, ", "), "no column is named %s, and %s needs this argument", p.Name, t.call)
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
	case p.Type == "TEXT":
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
