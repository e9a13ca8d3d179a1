package importer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/sqlc-dev/oliphant/ast"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
)

var (
	editedDump = lazyregexp.New(`^--\s+-- PostgreSQL database dump\s`)
	// dumpStart matches the beginning of what pg_dump writes, also below other comments, or, as its first group, dolt dump.
	dumpStart    = lazyregexp.New(`^(?:\s|--.*\n|(?s:/\*.*?\*/))*?--\r?\n-- PostgreSQL database dump\r?\n|(?m:^(SET FOREIGN_KEY_CHECKS=0;\r?\nSET UNIQUE_CHECKS=0;))`)
	literalValue = lazyregexp.New(`^(true|false|-?[0-9.]+(e[-+]?[0-9]+)?)$`)
	numberType   = lazyregexp.New(`^((tiny|small|medium|big)?int|integer|boolean|year|numeric|decimal|money|real|float|double)$`)
	bytesType    = lazyregexp.New(`^(bytea|(tiny|medium|long)?blob|(var)?binary)$`)
)

const notPlain = "Import the dump as pg_dump or dolt dump writes it without options; nothing was written."

// dumpSource reads a dump of PostgreSQL or Dolt. It runs no SQL of the dump: it copies tables, keys and rows to a temporary SQLite
// database, and reads that. Numbers are texts there, so that no digit is lost.
type dumpSource struct {
	*sqliteSource
	lexer
	dialect int
	dumped  map[string]*dumpTable
	indexes []string            // SQL for SQLite
	omitted map[string][]string // by kind, such as CHECK: the tables that have it, or the names

	// Of PostgreSQL:
	domains map[string]*domain
	enums   map[string]*pgvalue.Type
	views   []*ast.ViewStmt
}

// openDump reads the dump twice: first the schema, because pg_dump writes the keys after the rows, and then the rows.
func openDump(ctx context.Context, path string, dolt bool, o Options) (_ source, err error) {
	if err := o.checkForDatabase(); err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", path, err)
	}
	defer func() { _ = file.Close() }() // it was only read
	s := &dumpSource{sqliteSource: &sqliteSource{name: filepath.Base(path), shows: filepath.Base(path), only: o.Tables}, dialect: o.Dialect, dumped: map[string]*dumpTable{}, omitted: map[string][]string{}}
	s.domains, s.enums = map[string]*domain{}, map[string]*pgvalue.Type{}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	if err = s.pass(ctx, file, dolt); err != nil {
		return nil, err
	}
	if s.temp, err = tempdir.New("import"); err != nil {
		return nil, err
	}
	if s.conn, err = sqlite.Open(filepath.Join(s.temp.Path, "db"), sqlite.Options{NoPreupdate: true, CacheKiB: 16 << 10}); err != nil {
		return nil, err
	}
	s.conn.SetProgress(100, func() bool { return ctx.Err() != nil })
	if err = s.createTables(); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return s, s.pass(ctx, file, dolt)
}

// createTables makes the tables and indexes of the temporary database.
func (s *dumpSource) createTables() error {
	if err := s.conn.Exec("PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF; BEGIN"); err != nil {
		return s.broken(err)
	}
	for _, name := range slices.Sorted(maps.Keys(s.dumped)) {
		t := s.dumped[name]
		if t.parent != nil {
			continue
		}
		const next = "Correct its definition, or leave the table out of the dump; nothing was written."
		if len(t.columns) == 0 {
			return fault.New(fault.ImportRefused, next, "table %s of %s has no columns", short(name), s.name)
		}
		if err := s.conn.Exec("CREATE TABLE " + aergosql.Name(name) + " (" + t.definitions() + ")"); err != nil {
			return fault.New(fault.ImportRefused, next, "table %s of %s cannot be made: %v", short(name), s.name, err)
		}
	}

	for _, sql := range s.indexes {
		if err := s.conn.Exec(sql); err != nil {
			return fault.New(fault.ImportRefused, "Leave the index out of the dump.", "an index of %s cannot be made: %s: %v", s.name, short(sql), err)
		}
	}
	return nil
}

// pass reads the whole dump: its schema if there is no database yet, and otherwise its rows.
func (s *dumpSource) pass(ctx context.Context, file *os.File, dolt bool) error {
	text, err := csvfile.Decode(io.NewSectionReader(file, 0, 1<<62), s.name, "")
	if err != nil {
		return err
	}
	s.lexer = lexer{in: bufio.NewReader(text), file: s.name, dolt: dolt, line: 1, longest: limitsOf(s.dialect).read}
	for s.more() && ctx.Err() == nil {
		line := s.line
		switch ts := s.statement(); {
		case dolt && program(ts): // Dolt writes these last, and their bodies cannot be told from other statements
			if s.conn == nil {
				s.omit("views, triggers and procedures", "from line "+strconv.Itoa(line)+" on")
			}
			return s.err
		case ts.take("SET standard_conforming_strings"):
			s.escapes = len(ts) > 0 && containsFold([]string{"off", "false"}, ts[len(ts)-1].text)
		case ts.take("COPY"):
			for s.read() != '\n' && s.err == nil {
			}
			s.rows(ctx, ts, true)
		case ts.take("INSERT INTO"):
			s.rows(ctx, ts, false)
		case s.conn == nil && len(ts) > 0:
			s.declare(ts)
		}
	}
	if !dolt && !s.ended && ctx.Err() == nil {
		s.read() // reports the missing end
	}
	return cmp.Or(ctx.Err(), s.err)
}

// omit notes something that the draft will not have.
func (s *dumpSource) omit(kind, name string) { addName(s.omitted, kind, name) }

// declare notes what a statement adds to the schema.
func (s *dumpSource) declare(ts tokens) {
	switch {
	case ts.take("UPDATE"), ts.take("DELETE"), ts.take("REPLACE"), ts.take("INSERT"), ts.take("MERGE"), ts.take("WITH"):
		ts.take("FROM")
		ts.take("INTO")
		ts.take("ONLY")
		s.fail(notPlain, "this statement about %s is not expected in a dump", short(ts.name()))
	case ts.take("DO"), ts.take("CALL"):
		s.omit("statements that were not run", "line "+strconv.Itoa(s.line))
	case s.dolt:
		s.declareDolt(ts)
	default:
		s.declarePostgreSQL(ts)
	}
}

// rows reads the rows of a COPY or an INSERT, and stores them in the second pass.
func (s *dumpSource) rows(ctx context.Context, ts tokens, isCopy bool) {
	name := ts.name()
	t := s.dumped[name]
	if t == nil {
		s.fail("Make a dump with both schema and rows.", "the dump has rows of %s, but not its CREATE TABLE", short(name))
		return
	}
	name = t.root().name
	columns := s.listedColumns(t, ts.names())
	isPlainCopy := ts.take("FROM stdin") && len(ts) == 0
	if isCopy && !isPlainCopy {
		s.fail(notPlain, "the COPY of %s has options, or reads another file", short(name))
	}
	s.table = name
	defer func() { s.table = "" }()

	var insert *sqlite.Stmt
	if s.conn != nil && s.imports(t) {
		list := slicesx.Map(columns, func(c dumpColumn) string { return c.name })
		var err error
		if insert, _, err = s.conn.Prepare("INSERT INTO " + aergosql.Name(name) + " (" + aergosql.Names(list...) + ") VALUES (?" + strings.Repeat(", ?", max(len(list)-1, 0)) + ")"); err != nil {
			s.fail(notPlain, "%v", err)
			return
		}
		defer func() { _ = insert.Finalize() }()
	}
	for more := true; more && s.err == nil && ctx.Err() == nil; {
		var row []cell
		line := s.line
		if !isCopy {
			row, more = s.insertRow()
		} else if row = s.copyRow(); row == nil {
			return
		}
		if insert != nil && s.err == nil {
			if err := s.store(insert, columns, row); err != nil {
				s.line = line
				s.fail("To import the other tables, name them with --table; nothing was written.", "%v", err)
			}
		}
	}
}

// imports tells whether the user wants the rows of a table.
func (s *dumpSource) imports(t *dumpTable) bool {
	return len(s.only) == 0 || containsFold(s.only, t.root().name)
}

// listedColumns returns the columns that a COPY or an INSERT names. Without names, these are all columns in the order of the table, which
// a partition may have changed.
func (s *dumpSource) listedColumns(t *dumpTable, names []string) []dumpColumn {
	if names == nil {
		return t.columns
	}
	names = names[:min(len(names), maxDumpColumns+1)]
	if s.conn != nil || !s.imports(t) { // the first pass checks them
		return slicesx.Map(names, t.column)
	}

	for _, name := range names {
		if t.column(name).kind == "" {
			s.fail(notPlain, "table %s has no column %s", short(t.name), short(name))
		}
	}
	for _, c := range t.columns {
		if c.hasDefault && !slices.Contains(names, c.name) {
			s.fail("Run the file in its database system, and import a new dump; nothing was written.", "the rows of %s leave %s to its default, which the import does not compute", short(t.name), short(c.name))
		}
	}
	return slicesx.Map(names, t.column)
}

func (s *dumpSource) store(insert *sqlite.Stmt, columns []dumpColumn, row []cell) error {
	if len(row) != len(columns) {
		return errors.New("it has " + aergosql.Plural(len(row), "value") + " for " + aergosql.Plural(len(columns), "column"))
	}
	for i, v := range row {
		value, err := columns[i].value(v, s.dolt, s.dialect)
		if err = cmp.Or(err, insert.Bind(i+1, value)); err != nil {
			return err
		}
	}
	_, err := insert.Step()
	return cmp.Or(err, insert.Reset())
}

// value converts a value of the dump: bytes to a BLOB, a truth to 1 or 0, a number to its plain digits.
func (c dumpColumn) value(v cell, dolt bool, dialect int) (any, error) {
	switch {
	case v.kind == null:
		return nil, nil
	case len(v.text) == limitsOf(dialect).read:
		return nil, errors.New(short(c.name) + " is too long; store it as a file")
	case v.kind == blob, c.bytes && !dolt && strings.HasPrefix(v.text, `\x`):
		return hex.DecodeString(v.text[2:])
	case c.bytes && dolt:
		return []byte(v.text), nil
	case c.bytes:
		return nil, errors.New(short(c.name) + " is not written in hex: set bytea_output")
	case c.kind == "boolean" && containsFold([]string{"t", "true", "y", "yes", "on"}, v.text):
		return "1", nil
	case c.kind == "boolean" && containsFold([]string{"f", "false", "n", "no", "off"}, v.text):
		return "0", nil
	case c.kind == "money":
		if number, ok := tablefile.ReadMoney(v.text); ok {
			return number, nil
		}
		return nil, fmt.Errorf("the amount %q depends on the locale of the database: make the dump with PGOPTIONS=-clc_monetary=C, which gives every amount two decimals", short(v.text))
	case c.kind == "real" || c.kind == "float" || c.kind == "double":
		if f, err := strconv.ParseFloat(v.text, 64); err == nil && literalValue().MatchString(v.text) {
			return written(f).text, nil
		}
	case dialect > 1 && pgsql.IsWide(c.wide):
		if d, err := v.number(); err == nil { // NaN stays as it is
			return pgsql.Compact(d).String(), nil
		}
	case dialect == 1 && c.kind == "numeric" && c.scale == 0 && strings.Contains(v.text, "."): // 1.5 and 1.50 are one number
		return strings.TrimSuffix(strings.TrimRight(v.text, "0"), "."), nil
	}
	return v.text, nil
}

// tables adds the tables, with the types and generators that the dump declares.
func (s *dumpSource) tables(ctx context.Context, d *Draft) error {
	err := s.sqliteSource.tables(ctx, d)
	for _, t := range d.Tables {
		for i := range t.Columns {
			c := &t.Columns[i]
			dumped := s.dumped[t.From].column(c.From)
			c.guess, c.generator = d.newGuess(dumped.declared), dumped.generator
			c.typeNote = typeNote(dumped.wide)
			if len(dumped.labels) > 0 && d.Dialect > 1 {
				c.labels = dumped.labels
				d.note(t.Name+"."+c.Name, "is TEXT with a CHECK of its labels; unlike an enum, it sorts alphabetically")
			}
		}
	}
	return err
}

// scan reads the texts in columns of numbers as numbers.
func (s *dumpSource) scan(t *Table, fn func(at int64, row []cell) error) error {
	numbers := slicesx.Map(t.Columns, func(c Column) bool { return numberType().MatchString(s.dumped[t.From].column(c.From).kind) })
	return s.sqliteSource.scan(t, func(at int64, row []cell) error {
		for i, v := range row {
			if numbers[i] && v.kind == text {
				row[i] = read(v.text)
			}
		}
		return fn(at, row)
	})
}

// complete gives columns without values the type that the dump declares in dialect 1, adds its keys and rules, and lists what the draft lacks.
func (s *dumpSource) complete(ctx context.Context, d *Draft) error {
	for _, t := range d.Tables {
		for i := range t.Columns {
			c := &t.Columns[i]
			if declared := s.dumped[t.From].column(c.From); d.Dialect == 1 && c.empty() && numberType().MatchString(declared.kind) && declared.scale <= maxScale {
				c.Type, c.Scale = "INTEGER", declared.scale
			}
		}
	}
	if err := s.addKeysAndObjects(ctx, d); err != nil {
		return err
	}
	if err := s.addRules(ctx, d); err != nil {
		return err
	}

	s.lacks = listByKind(s.omitted)
	return s.leftOut(d)
}

// listByKind returns texts such as "CHECK (invoice, item)".
func listByKind(names map[string][]string) (list []string) {
	for _, kind := range slices.Sorted(maps.Keys(names)) {
		list = append(list, kind+" ("+strings.Join(names[kind], ", ")+")")
	}
	return list
}
