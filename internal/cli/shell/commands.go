package shell

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type dotCommand struct {
	name, args, usage string
	most              int // maximum number of arguments
	run               func(s *Shell, args []string) error
}

// dotCommands are in the order of .help.
func dotCommands() []dotCommand {
	return []dotCommand{
		{"help", "", "list these commands", 0, (*Shell).dotHelp},
		{"tables", "[TABLE]", "list tables and views, or the columns of one", 1, (*Shell).dotTables},
		{"at", "[REV|now]", "read at a block, tag or time; .at now returns to the head", 1, (*Shell).dotAt},
		{"branch", "[B]", "list the branches, or go to branch B", 1, (*Shell).dotBranch},
		{"format", "[F]", "print rows as F: table, csv, md or json", 1, (*Shell).dotFormat},
		{"quit", "", "leave the shell", 0, func(s *Shell, _ []string) error { s.quit = true; return nil }},
	}
}

// psqlCommands are commands of psql and sqlite3, each with the command of this shell that does the
// same.
var psqlCommands = map[string]string{"d": "tables", "dt": "tables", "schema": "tables",
	"l": "branch", "c": "branch", "x": "format", "mode": "format", "headers": "format"}

// shellCommand returns the command without its dot, if the line is a command of the shell. As in
// psql, a command can begin with a backslash, and help, quit and exit need neither. MySQL's SHOW
// TABLES and DESCRIBE item are .tables and .tables item.
func shellCommand(line string) (string, bool) {
	line = strings.TrimSpace(line)
	words := strings.Fields(strings.ToLower(strings.TrimRight(line, "; ")))
	switch begin := strings.Join(words[:min(2, len(words))], " "); {
	case len(words) == 1 && slices.Contains([]string{"help", "quit", "exit"}, begin):
		return begin, true
	case strings.Contains(strings.Join(words, " "), ";"): // several statements, which are split first
	case len(words) == 2 && begin == "show tables":
		return "tables", true
	case len(words) == 2 && (words[0] == "describe" || words[0] == "desc"), len(words) == 4 && (begin == "show columns" || begin == "show create"):
		return "tables " + words[len(words)-1], true
	}
	if line == "" || line[0] != '.' && line[0] != '\\' {
		return "", false
	}
	return line[1:], true
}

// dot runs a command of the shell. Its name can be shortened as long as it is unambiguous.
func (s *Shell) dot(line string) error {
	args := strings.Fields(line)
	if strings.Contains(line, `"`) {
		args = human.ShellWords(line)
	}
	if n := len(args); n > 0 {
		args[n-1] = strings.TrimSuffix(args[n-1], ";")
	}
	if len(args) == 0 {
		args = []string{""}
	}
	if name := psqlCommands[args[0]]; name == "tables" || name != "" && len(args) == 2 {
		args[0] = name
	}
	var names []string
	var found []dotCommand
	for _, d := range dotCommands() {
		names = append(names, d.name)
		if d.name == args[0] {
			found = []dotCommand{d}
			break
		}
		if args[0] != "" && strings.HasPrefix(d.name, args[0]) {
			found = append(found, d)
		}
	}
	if args[0] == "exit" {
		s.quit = true
		return nil
	}
	if len(found) != 1 {
		hint := ".help"
		if best := cmp.Or(psqlCommands[args[0]], suggest.Closest(args[0], names)); best != "" {
			hint = "Did you mean ." + best + "?  .help"
		}
		return fault.New(fault.UnknownCommand, hint, "the shell has no command .%s", args[0])
	}
	d := found[0]
	if len(args)-1 > d.most {
		return fault.New(fault.InvalidArgument, strings.TrimSpace("."+d.name+" "+d.args), "unexpected argument %q", args[1+d.most])
	}
	return d.run(s, args[1:])
}

func (s *Shell) dotHelp([]string) error {
	lines := slicesx.Map(dotCommands(), func(d dotCommand) []string { return []string{"  ." + strings.TrimSpace(d.name+" "+d.args), d.usage} })
	s.Columns(lines)
	s.Say("\nA statement ends with a semicolon: SELECT * FROM shop.item;")
	s.Say("CALL shop.sell(sku => 'tea', n => 2);  runs an action, signed by your key. INSERT, UPDATE and DELETE are signed, too.")
	return nil
}

func (s *Shell) dotTables(args []string) error {
	r, err := s.open()
	if err != nil {
		return err
	}
	list, err := DeployedContracts(r, s.Revision())
	if err != nil {
		return err
	}
	var rows [][]any
	if len(args) == 1 {
		contract, name, ok := strings.Cut(strings.ToLower(strings.Trim(args[0], "\"`")), ".")
		if !ok {
			contract, name = "", contract
		}
		for _, c := range list {
			t := c.Table(name)
			if t == nil || contract != c.Name && (contract != "" || personal.Is(c.Name)) {
				continue
			}
			for i, col := range t.Columns {
				rows = append(rows, []any{c.Name + "." + t.Name, col.Name, col.Type, yes(!col.NotNull), yes(slices.Contains(t.Key, i))})
			}
		}
		if rows == nil {
			return fault.New(fault.NoSuchEntry, ".tables", "there is no table %s", args[0])
		}
		return s.PrintRows([]string{"table", "column", "type", "null", "key"}, rows)
	}
	for _, c := range list {
		for _, o := range c.Schema {
			if o.Type != "table" && o.Type != "view" {
				continue
			}
			var columns []string
			if t := c.Table(o.Name); t != nil {
				columns = slicesx.Map(t.Columns, func(c sqlcontract.Column) string { return c.Name })
			}
			rows = append(rows, []any{c.Name + "." + o.Name, o.Type, strings.Join(columns, ", ")})
		}
	}
	return s.PrintRows([]string{"table", "type", "columns"}, rows)
}

func yes(b bool) string {
	if b {
		return "yes"
	}
	return ""
}

func (s *Shell) dotAt(args []string) error {
	r, err := s.open()
	if err != nil {
		return err
	}
	if len(args) == 1 {
		if err := s.mayMove(); err != nil {
			return err
		}
		if err := s.setAt(r, args[0]); err != nil {
			return err
		}
	}
	b, err := r.Ledger().Block(s.Revision())
	if err != nil {
		return err
	}
	where := "at the head of branch " + s.Branch
	if s.At != "" {
		where = "at " + s.At
	}
	s.Aside("Reading %s: block %s (number %d, %s).", human.Clean(where), b.ID.Short(), b.Number, s.Date(b.Time))
	return nil
}

func (s *Shell) dotBranch(args []string) error {
	r, err := s.open()
	if err != nil {
		return err
	}
	if len(args) == 1 {
		if err := s.mayMove(); err != nil {
			return err
		}
		return s.setBranch(r, args[0])
	}
	list, err := r.Ledger().Branches()
	if err != nil {
		return err
	}
	var rows [][]any
	for _, b := range list {
		here := ""
		if b.Name == s.Branch {
			here = "*"
		}
		rows = append(rows, []any{b.Name, b.Head.Short(), int64(b.Number), s.Date(b.Time), here})
	}
	return s.PrintRows([]string{"branch", "head", "number", "time", "here"}, rows)
}

func (s *Shell) dotFormat(args []string) error {
	if len(args) == 0 {
		s.Aside("%s", s.Format)
		return nil
	}
	return s.SetFormat(args[0])
}
