package compiler

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// A part is a table or an index of dialect 2 that was compiled from a source of its own. So a table depends only on its text and on
// the name of its contract, and an index also on its table. A part does not keep the source of any version in memory.
//
// Invariant: once a part is in a partCache, only checked changes.
type part struct {
	id        uint64
	source    *aergosql.Source // partHeader and the text of the section
	tableName string           // in small letters; for a table its own
	tableID   uint64           // of an index: the id of the table for which it was compiled

	object   ir.Object
	mentions []ir.Mention // without those of other tables
	longest  int          // see compiler
	steps    uint64       // its share of Work
	creation uint64       // the work of creating it, which counts only towards the limit

	// Of a table:
	table      *ir.Table
	firstSteps uint64             // what it adds to steps as the first object of a schema, see readEmptySchema
	references []int              // the tokens REFERENCES
	unique     []sqlite.SchemaRow // the indexes of its UNIQUE constraints
	checked    atomic.Pointer[checkedDML]
}

// partHeader precedes the statement in the source of a part.
const partHeader = "DIALECT 2;"

// errNeedsWhole means that only compiling the whole source gives the right result.
var errNeedsWhole = errors.New("the source cannot be compiled in parts")

// parsePart returns a new part that is not compiled yet, and its parser.
func parsePart(contract string, s sqltext.Section, id uint64) (*part, *parser, error) {
	source, err := aergosql.NewSourceIn(2, contract, partHeader+s.Text)
	if err != nil {
		return nil, nil, err
	}
	p, err := parse(source, options{dialect: 2})
	if err != nil {
		return nil, nil, err
	}
	if len(p.objects) != 1 || p.objects[0].Type != s.Kind || hasSubquery(source) {
		return nil, nil, errNeedsWhole
	}

	o := p.objects[0]
	name := o.from + 2
	if s.Unique {
		name++
	}
	if s.Kind == "index" {
		name += 2 // ON table
	}
	return &part{id: id, source: source, tableName: aergosql.NameOf(source.Val(name))}, p, nil
}

// hasSubquery reports whether an expression of a source might name another table.
func hasSubquery(s *aergosql.Source) bool {
	for i := range s.Tokens {
		if word := s.Upper(i); word == "SELECT" || word == "VALUES" || word == "IN" && !s.Op(i+1, "(") {
			return true
		}
	}
	return false
}

// text returns the text of the part's section.
func (p *part) text() string { return p.source.Text[len(partHeader):] }

// readEmptySchema lets SQLite read the schema of a new scratch database, and returns the steps of that. In a whole source they
// count only if the first table has a DEFAULT, because createObject counts no steps.
func (c *compiler) readEmptySchema() (steps uint64, err error) {
	_, err = c.constantValue("NULL", false)
	return c.steps, err
}

func hasDefault(o *object) bool {
	isDefault := func(x clause) bool { return x.kind == defaultClause || x.kind == storedClause }
	return slices.ContainsFunc(o.definitions, func(d definition) bool { return slices.ContainsFunc(d.clauses, isDefault) })
}

// compilePart completes a part from its parser. table is the part itself, or the table of an index, which the scratch database has.
func (c *compiler) compilePart(p *part, parsed *parser, table *part) error {
	o := parsed.objects[0]
	if p == table {
		p.table = tableOf(o, 0)
	}
	c.parser, c.uses, c.longest = parsed, nil, 0
	c.contract.Tables = []*ir.Table{table.table}

	steps, work := c.steps, c.work()
	c.noteDeclared(o)
	if err := c.bindAndCreate(o); err != nil {
		return err
	}

	p.tableID, p.object, p.mentions, p.longest = table.id, o.Object, c.mentions(), c.longest
	p.steps, p.creation = c.steps-steps, c.work()-work
	for i := o.from; p == table && i < o.to; i++ {
		if c.Has(i, "REFERENCES") {
			p.references = append(p.references, i)
		}
	}
	return nil
}

// appendMentions appends the mentions of a part whose section begins at an offset. tables are those of the version.
func (p *part) appendMentions(list []ir.Mention, offset int, tables map[string]*ir.Table) []ir.Mention {
	first, own := len(list), tables[p.tableName]
	for _, x := range p.mentions {
		x.Table = own
		list = append(list, x)
	}
	if len(p.references) > 0 {
		m := mentions{Editor: &sqltext.Editor{Source: p.source}, tables: tables, list: list[first:]}
		for _, i := range p.references {
			m.parent(i)
		}
		list = append(list[:first], m.sorted()...)
	}

	shift := offset - len(partHeader)
	for i := first; i < len(list); i++ {
		list[i].Start += shift
		list[i].End += shift
	}
	return list
}

// schemaRows returns the rows of sqlite_schema for a part, without their pages.
func (p *part) schemaRows() []sqlite.SchemaRow {
	return slices.Concat([]sqlite.SchemaRow{schemaRow(p.object)}, p.unique)
}

func schemaRow(o ir.Object) sqlite.SchemaRow {
	return sqlite.SchemaRow{Type: o.Type, Name: o.Name, Table: o.Table, SQL: o.SQL}
}

// A partCache has recently compiled parts. A full cache is emptied. It is safe for concurrent use.
type partCache struct {
	lastID atomic.Uint64

	mu    sync.Mutex
	parts map[partKey]*part
	bytes int // of the keys
}

type partKey struct{ contract, text string }

// recentParts serves all engines, as parts depend on their texts alone.
var recentParts partCache

// maxPartBytes bounds the texts in a partCache beyond those of the source that is being compiled. A part takes many times its text in memory.
const maxPartBytes = 2 << 20

// find returns the part of each section, or nil. isFirst is true if the cache has not been asked about the contract before.
func (k *partCache) find(contract string, sections []sqltext.Section) (parts []*part, isFirst bool) {
	k.mu.Lock()
	defer k.mu.Unlock()

	parts = make([]*part, len(sections))
	live := 0
	for i, s := range sections {
		if s.Kind != "" {
			parts[i] = k.parts[partKey{contract, s.Text}]
			live += len(s.Text)
		}
	}
	_, isKnown := k.parts[partKey{contract: contract}]

	if k.parts == nil || k.bytes > maxPartBytes+live {
		k.parts, k.bytes = map[partKey]*part{}, 0
	}
	k.put(partKey{contract: contract}, nil)
	return parts, !isKnown
}

// knows reports whether find has been asked about a contract.
func (k *partCache) knows(contract string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, isKnown := k.parts[partKey{contract: contract}]
	return isKnown
}

func (k *partCache) add(contract string, parts []*part) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, p := range parts {
		k.put(partKey{contract, p.text()}, p)
	}
}

// put needs the lock.
func (k *partCache) put(key partKey, p *part) {
	if _, exists := k.parts[key]; !exists {
		k.bytes += len(key.contract) + len(key.text)
	}
	k.parts[key] = p
}
