package importer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

// What the user states about a file is remembered in the contract, so that every clone has it: a type as the type of its column, and the
// other flags in a comment.

// StatedType is the type that the user gives a column.
type StatedType struct {
	column string // COLUMN or TABLE.COLUMN
	typ    sqlvalue.Type
	from   string // see In
}

// ParseType reads COLUMN=TYPE.
func ParseType(text string) (StatedType, error) {
	i := strings.LastIndex(text, "=")
	t := declaredType(text[i+1:])
	if i < 1 || t.Kind == sqlvalue.Any || t.Kind == sqlvalue.Decimal && strings.Contains(text[i:], "(") && !t.Limited {
		return StatedType{}, fault.New(fault.InvalidFlagValue, "", "--type takes a column and a type, such as zip=TEXT, day=DATE or 'amount=DECIMAL(12,2)', not %q", text)
	}
	return StatedType{column: text[:i], typ: t}, nil
}

// In limits the type to the table with this Table.From, and there to the column with exactly its name.
func (s StatedType) In(from string) StatedType {
	s.from = from
	return s
}

func (s StatedType) names(t *Table, c *Column) bool {
	if s.from != "" {
		return s.from == t.From && strings.EqualFold(s.column, c.Name)
	}
	table, column, _ := strings.Cut(s.column, ".")
	return s.column == c.From || plainName(s.column) == c.Name || plainName(column) == c.Name && (table == t.From || table == t.Name)
}

// statedType returns the type that the user has given a column, or the zero type.
func (o *Options) statedType(t *Table, c *Column) sqlvalue.Type {
	return slicesx.Find(o.Types, func(s StatedType) bool { return s.names(t, c) }).typ
}

// stateTypes gives the columns the types that the user has stated.
func (o *Options) stateTypes(d *Draft) error {
	for _, s := range o.Types {
		if d.Dialect == 1 && s.typ.Kind > sqlvalue.Blob && (s.typ.Kind != sqlvalue.Decimal || !s.typ.Limited || s.typ.Scale > maxScale) {
			return fault.New(fault.InvalidFlagValue, "", "a contract of dialect 1 cannot have the type %s; use TEXT, INTEGER, BLOB or DECIMAL(p,s)", s.typ)
		}
		var all []string
		found := false
		for _, t := range d.Tables {
			for i := range t.Columns {
				c := &t.Columns[i]
				if all = append(all, c.Name); !s.names(t, c) {
					continue
				}
				if c.stated, c.guess, found = s.typ, d.newGuess(s.typ), true; o.statedType(t, c) != s.typ {
					return fault.New(fault.InvalidFlagValue, "", "--type gives %s two types", c.Name)
				}
			}
		}
		if !found {
			return fault.New(fault.InvalidArgument, "Its columns: "+strings.Join(all, ", "), "%s has no column %q, for which you have chosen a type", d.From, s.column)
		}
	}
	return nil
}

// takeStatedType makes the stated type that of the column. Prepare checks the values.
func (c *Column) takeStatedType(dialect int) {
	switch c.Type = c.stated.String(); {
	case dialect == 1 && c.stated.Kind == sqlvalue.Decimal:
		c.Type, c.Scale = "INTEGER", c.stated.Scale
	case dialect == 1:
		c.Type = c.stated.Kind.String()
	}
	c.dropUnfitGenerator()
}

var rememberedFlag = lazyregexp.New(`^ +--([a-z-]+) +("(?:[^"\\]|\\.)*"|[^\s"]+)`)

// formatComment returns the line that remembers the format of the table's files, or "".
func (t *Table) formatComment() string {
	line := ""
	for _, flag := range t.format.Flags() {
		if flag[0] == "sheet" {
			flag[1] = strconv.Quote(flag[1])
		}
		line += fmt.Sprintf(" --%s %s", flag[0], flag[1])
	}
	if line == "" {
		return ""
	}
	return importactions.FormatPrefix(t.Name) + line + "\n"
}

func rememberedFormat(source, table string) (f tablefile.Format, err error) {
	line := strings.TrimSpace(importactions.FormatComment(source, table))
	for rest := strings.TrimPrefix(line, importactions.FormatPrefix(table)); rest != ""; {
		found := rememberedFlag().FindStringSubmatch(rest)
		if found != nil && strings.HasPrefix(found[2], `"`) {
			found[2], err = strconv.Unquote(found[2])
		}
		if found == nil || err != nil || f.Set(found[1], found[2]) != nil {
			return f, fault.New(fault.ImportMismatch, "Correct or delete the comment, and deploy the contract.", "the contract has a comment whose flags cannot be read: %s", short(line))
		}
		rest = rest[len(found[0]):]
	}
	return f, nil
}

// withFormat returns a source that remembers the format of the table.
func (t *Table) withFormat(source string) (string, error) {
	earlier, err := rememberedFormat(source, t.Name)
	if err != nil || t.sheet == nil || slices.Equal(earlier.Flags(), t.format.Flags()) {
		return source, err
	}
	if old := importactions.FormatComment(source, t.Name); old != "" {
		return strings.Replace(source, old, t.formatComment(), 1), nil
	}
	return source + "\n" + t.formatComment(), nil
}
