// Package pgcopy reads and writes the formats of PostgreSQL's COPY: text, CSV and binary (https://www.postgresql.org/docs/15/sql-copy.html).
// A row is a list of fields, in which nil is NULL.
package pgcopy

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// Format is the format of one COPY.
type Format struct {
	Binary bool

	columns                             []string
	csv, header, matchHeader            bool
	delimiter, quote, escape            byte
	null                                string
	forceQuote, forceNull, forceNotNull []bool // by column
}

// Text returns the format of a COPY without options.
func Text(columns []string) *Format { return &Format{columns: columns, delimiter: '\t', null: `\N`} }

// options has the arguments of a statement's options, and the first error in them.
type options struct {
	args map[string]*ast.Node
	err  error
}

func (o *options) failIf(wrong bool, state, format string, args ...any) {
	if wrong && o.err == nil {
		o.err = pgvalue.Errorf(state, format, args...)
	}
}

// take removes an option, and returns its argument. applies is false if this kind of COPY lacks it.
func (o *options) take(name string, applies bool) (arg *ast.Node, given bool) {
	arg, given = o.args[name]
	delete(o.args, name)
	o.failIf(given && !applies, "0A000", "COPY %s is not available in this format or direction", name)
	return arg, given
}

func (o *options) text(name, otherwise string, applies bool) string {
	switch arg, given := o.take(name, applies); {
	case !given:
		return otherwise
	case arg == nil:
		o.failIf(otherwise != "false", "42601", "%s requires a parameter", name)
		return "true"
	case arg.GetBoolean() != nil:
		return strconv.FormatBool(arg.GetBoolean().Boolval)
	case arg.GetInteger() != nil:
		return fmt.Sprint(arg.GetInteger().Ival)
	default:
		o.failIf(arg.GetString_() == nil, "0A000", "this argument of COPY %s is not supported", name)
		return arg.GetString_().GetSval()
	}
}

func (o *options) boolean(name, text string) bool {
	i := slices.Index([]string{"false", "true", "off", "on", "0", "1"}, strings.ToLower(text))
	o.failIf(i < 0, "42601", "%s requires a Boolean value", name)
	return i%2 == 1
}

func (o *options) character(name string, otherwise byte, applies bool) byte {
	text := o.text(name, string(otherwise), applies)
	if o.failIf(len(text) != 1, "0A000", "COPY %s must be a single one-byte character", name); o.err != nil {
		return otherwise
	}
	return text[0]
}

func (o *options) columns(name string, all []string, applies bool) []bool {
	arg, given := o.take(name, applies)
	named := pgsql.Names(arg.GetList().GetItems())
	o.failIf(given && len(named) == 0 && arg.GetAStar() == nil, "22023", "argument to option %q must be a list of column names", name)
	for _, column := range named {
		o.failIf(!slices.Contains(all, column), "42P10", "%s column %q not referenced by COPY", strings.ToUpper(name), column)
	}
	return slicesx.Map(all, func(column string) bool { return arg.GetAStar() != nil || slices.Contains(named, column) })
}

// FormatOf reads the options of a statement that copies some columns.
func FormatOf(n *ast.CopyStmt, columns []string) (*Format, error) {
	o := options{args: map[string]*ast.Node{}}
	for _, option := range n.Options {
		d := option.GetDefElem()
		_, twice := o.args[d.Defname]
		o.failIf(twice, "42601", "conflicting or redundant options")
		o.args[d.Defname] = d.Arg
	}
	f := Text(columns)
	switch name := o.text("format", "text", true); name {
	case "csv":
		f.csv, f.delimiter, f.null = true, ',', ""
	case "binary":
		f.Binary = true
	default:
		o.failIf(name != "text", "22023", "COPY format %q not recognized", name)
	}
	o.boolean("freeze", o.text("freeze", "false", true)) // it only saves PostgreSQL a later VACUUM
	encoding, header := o.text("encoding", "utf8", true), o.text("header", "false", !f.Binary)
	o.failIf(!strings.EqualFold(strings.ReplaceAll(encoding, "-", ""), "utf8"), "0A000", "the encoding %s is not supported", encoding)
	f.matchHeader = strings.EqualFold(header, "match")
	f.header = f.matchHeader || o.boolean("header", header)
	f.delimiter, f.null = o.character("delimiter", f.delimiter, !f.Binary), o.text("null", f.null, !f.Binary)
	f.quote = o.character("quote", '"', f.csv)
	f.escape = o.character("escape", f.quote, f.csv)
	f.forceQuote = o.columns("force_quote", columns, f.csv && !n.IsFrom)
	f.forceNull, f.forceNotNull = o.columns("force_null", columns, f.csv && n.IsFrom), o.columns("force_not_null", columns, f.csv && n.IsFrom)
	for name := range o.args {
		o.failIf(true, "42601", "option %q not recognized", name)
	}
	delimiter := string(f.delimiter)
	o.failIf(f.matchHeader && !n.IsFrom, "0A000", `cannot use "match" with HEADER in COPY TO`)
	o.failIf(strings.ContainsAny(delimiter+f.null, "\r\n"), "22023", "COPY delimiter and null representation cannot use newline or carriage return")
	o.failIf(!f.csv && strings.Contains(`\.abcdefghijklmnopqrstuvwxyz0123456789`, delimiter), "22023", "COPY delimiter cannot be %q", delimiter)
	o.failIf(f.csv && f.delimiter == f.quote, "22023", "COPY delimiter and quote must be different")
	o.failIf(strings.Contains(f.null, delimiter) || f.csv && strings.Contains(f.null, string(f.quote)), "0A000", "COPY delimiter and quote must not appear in the NULL specification")
	return f, o.err
}

const (
	signature = "PGCOPY\n\xff\r\n\x00" // of the binary format
	endMarker = `\.`

	// In the text format, a backslash and one of the letters stand for a control character.
	letters, controls = "bfnrtv", "\b\f\n\r\t\v"
)
