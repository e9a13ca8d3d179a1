package compiler

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// manyParts is the number of sections from which assembling a contract saves time.
const manyParts = 16

// recompile returns what compile would return for a source, or nil. It leaves to compile the sources that have an error or few tables, and
// the first version of each contract, because most processes see no second one.
func (k *partCache) recompile(name, source string) *ir.Contract {
	if aergosql.DialectOf(source) < 2 || len(source) > aergosql.SourceLimit(2) || ir.CheckContractName(name, false) != nil {
		return nil
	}
	sections := sqltext.Sections(source)
	if len(sections) < manyParts {
		return nil
	}
	parts, isFirst := k.find(name, sections)
	if isFirst {
		return nil
	}

	a := &assembly{cache: k, sections: sections, parts: parts}
	if err := a.compile(name, source); err != nil {
		return nil // compile reports the first error of the source, with the work until then
	}
	return a.contract
}

// An assembly makes a contract of dialect 2 from parts. Its compiler has only the tokens of the other statements.
type assembly struct {
	*compiler
	cache    *partCache
	sections []sqltext.Section
	parts    []*part // by section; nil for other statements

	tables   map[string]*part // by name in small letters
	ordered  []*part          // as in Contract.Schema
	compiled []*part          // those that the cache lacked
	prepared []*relatedTable  // those whose DML had to be prepared
}

func (a *assembly) compile(name, source string) error {
	if err := a.parseRest(name, source); err != nil {
		return err
	}
	defer a.close()

	err := run(a.checkSchemaName, a.completeParts, a.checkObjects, a.addParts, a.checkSchema, a.code, a.checkWork)
	if err != nil {
		return err
	}
	a.contract.Code = objectstore.Sum(objectstore.KindCode, []byte(source))
	ir.CompilationOf(a.contract).Mentions = a.allMentions()
	return a.recordWork(a.contract, nil)
}

// parseRest parses all but the tables and indexes.
func (a *assembly) parseRest(name, source string) error {
	var ranges [][2]int
	for _, s := range a.sections {
		if s.Kind == "" {
			ranges = append(ranges, [2]int{s.Start, s.Start + len(s.Text)})
		}
	}
	s, err := aergosql.NewPartialSource(2, name, source, ranges)
	if err != nil {
		return err
	}
	p, err := parse(s, options{dialect: 2})
	if err != nil {
		return err
	}

	for _, r := range ranges[1:] {
		if _, beginsStatement := slices.BinarySearch(p.starts, r[0]); !beginsStatement { // the table before it is inside a statement
			return errNeedsWhole
		}
	}
	missedPart := slices.ContainsFunc(p.objects, func(o *object) bool { return o.Type == "table" || o.Type == "index" })
	if missedPart || len(p.contract.Functions) > 0 { // the binder looks for functions in the expressions of a table too
		return errNeedsWhole
	}
	a.compiler = &compiler{parser: p, auth: &Authorizer{creatingSchema: true, dialect: 2}}
	return nil
}

// completeParts compiles the parts that the cache lacks, and the indexes whose tables have changed.
func (a *assembly) completeParts() error {
	a.tables = make(map[string]*part, len(a.sections))
	parsers := map[*part]*parser{}
	for _, kind := range []string{"table", "index"} {
		for i, s := range a.sections {
			if s.Kind != kind {
				continue
			}
			if !a.isValid(a.parts[i]) {
				p, parsed, err := parsePart(a.Name, s, a.cache.lastID.Add(1))
				if err != nil {
					return err
				}
				a.parts[i], parsers[p] = p, parsed
				a.compiled = append(a.compiled, p)
			}
			if kind == "table" {
				a.tables[a.parts[i].tableName] = a.parts[i]
			}
		}
	}
	if len(a.tables) == 0 {
		return errNeedsWhole
	}
	if len(a.compiled) == 0 {
		return nil
	}

	if err := a.compileParts(parsers); err != nil {
		return err
	}
	a.cache.add(a.Name, a.compiled)
	return nil
}

// isValid reports whether a part of the cache holds for this version. For an index, a.tables must be complete.
func (a *assembly) isValid(p *part) bool {
	if p == nil || p.table != nil {
		return p != nil
	}
	table := a.tables[p.tableName]
	return table != nil && table.id == p.tableID
}

// compileParts compiles a.compiled in a scratch database that has only them and the tables of their indexes.
func (a *assembly) compileParts(parsers map[*part]*parser) error {
	c := &compiler{parser: a.parser, auth: &Authorizer{creatingSchema: true, dialect: 2}, isPart: true}
	defer c.close()
	if err := c.open(); err != nil {
		return err
	}
	firstSteps, err := c.readEmptySchema()
	if err != nil {
		return err
	}

	created := map[*part]bool{}
	err = c.conn.CreateAll(len(a.compiled), func(i int) error {
		p := a.compiled[i]
		table := a.tables[p.tableName]
		isTable := parsers[p].objects[0].Type == "table"
		if table == nil || isTable && table != p {
			return errNeedsWhole
		}
		if !isTable && !created[table] {
			if err := c.conn.Exec(table.object.SQL); err != nil {
				return err
			}
		}
		created[table] = true
		if hasDefault(parsers[p].objects[0]) {
			p.firstSteps = firstSteps
		}
		return c.compilePart(p, parsers[p], table)
	})
	if err != nil {
		return err
	}

	rows, err := c.conn.Schema()
	if err != nil {
		return err
	}
	for _, r := range rows {
		if table := a.tables[aergosql.Fold(r.Table)]; r.SQL == "" && parsers[table] != nil {
			table.unique = append(table.unique, r)
		}
	}
	return nil
}

// checkObjects makes the checks of the parser and of readForeignKeys that need all objects.
func (a *assembly) checkObjects() error {
	names := make(map[string]bool, len(a.parts))
	for _, o := range a.objects {
		names[aergosql.Fold(o.Name)] = true
	}
	for _, p := range a.parts {
		if p == nil {
			continue
		}
		name := aergosql.Fold(p.object.Name)
		if names[name] {
			return errNeedsWhole
		}
		names[name] = true
	}
	if len(a.tables) > a.limit(maxTables) || len(names)-len(a.tables) > a.limit(maxObjects) {
		return errNeedsWhole
	}

	for _, p := range a.tables {
		for _, k := range ir.ForeignKeys(p.table) {
			if a.tables[k.Parent] == nil {
				return errNeedsWhole
			}
		}
	}
	return nil
}

// addParts gives the contract its tables and indexes, and counts their work.
func (a *assembly) addParts() error {
	var tables, indexes []*part
	for i, p := range a.parts {
		if p == nil {
			continue
		}
		a.steps += p.steps
		a.longest = max(a.longest, p.longest)
		if p.table == nil {
			indexes = append(indexes, p)
			continue
		}
		t := ir.CopyTable(p.table)
		t.Line, _ = a.At(a.sections[i].Start)
		a.contract.Tables = append(a.contract.Tables, t)
		tables = append(tables, p)
	}

	byName := func(p, q *part) int { return cmp.Compare(p.object.Name, q.object.Name) }
	slices.SortFunc(tables, byName)
	slices.SortFunc(indexes, byName)
	a.ordered = append(tables, indexes...)
	a.steps += a.ordered[0].firstSteps
	a.contract.Schema = slices.Grow(a.contract.Schema, len(a.ordered)+len(a.objects))
	for _, p := range a.ordered {
		a.contract.Schema = append(a.contract.Schema, p.object)
	}
	return nil
}

// checkWork gives up far below the limit of work. Near it, the verdict depends on the work that SQLite does while it creates the schema.
func (a *assembly) checkWork() error {
	const workSchemaRow = 100 // more than a CREATE takes to read one row of sqlite_schema
	most := a.work()
	for _, p := range a.ordered {
		most += p.creation + workSchemaRow*uint64(1+len(p.unique))
	}
	if most > WorkLimit(2)/2 {
		return errNeedsWhole
	}
	return nil
}

// allMentions merges the mentions of the parts with those of the other statements.
func (a *assembly) allMentions() []ir.Mention {
	rest, tables := a.mentions(), tablesByName(a.contract)
	size := len(rest)
	for _, p := range a.ordered {
		size += len(p.mentions) + 2*len(p.references)
	}

	list := make([]ir.Mention, 0, size)
	for i, s := range a.sections {
		if p := a.parts[i]; p != nil {
			list = p.appendMentions(list, s.Start, tables)
		}
		for len(rest) > 0 && rest[0].Start < s.Start+len(s.Text) {
			list, rest = append(list, rest[0]), rest[1:]
		}
	}
	return list
}
