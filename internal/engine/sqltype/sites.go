package sqltype

// Sites has the places at which one statement reads and writes tables. Offsets are in bytes, and names are in lower case.
type Sites struct {
	Reads   []Site   // also those of the tables that a WITH defines, and of table functions
	Defined []string // the tables that a WITH defines
	Aliases []string // of result columns and of the entries of a FROM

	Target   Site     // the written table; zero for a query or a CALL
	Assigned []string // the columns after SET
	Inserts  bool     // it is an INSERT
	Values   []Value  // after SET, and in the VALUES of an INSERT
	Joins    bool     // it is an UPDATE with a FROM
	Choices  []Choice // one for an UPDATE, for a DELETE, and for each DO UPDATE
	// Equal has the SQL of the literal or parameter that the WHERE of an UPDATE or DELETE requires a column to equal.
	Equal map[string]string
}

// Site is the name of a table in a statement, without its alias.
type Site struct {
	Start, End  int
	Name, Alias string
	Aliased     bool // the alias is written
}

// Choice is the WHERE by which a statement chooses the rows to change, from the end of that keyword. If it has none, Start and End are
// the place for it.
type Choice struct{ Start, End int }

// Value is an expression that a statement stores. If an INSERT has no column list, Columns is nil, and Position counts from 0.
type Value struct {
	Start, End int
	Columns    []string
	Position   int
}

// SitesOf parses one query, INSERT, UPDATE, DELETE or CALL. The error is an [*Error].
func SitesOf(sql string) (Sites, error) {
	p := newParser(sql)
	p.numbers, p.outline = map[string]int{}, &outline{values: map[int]bool{}, qualified: map[int]bool{}}
	s := p.statement()
	if p.end(); p.failed {
		return Sites{}, p.failure
	}
	sites := Sites{Defined: p.outline.defined, Aliases: p.outline.aliases, Choices: p.outline.choices, Joins: s.body.from != nil, Equal: map[string]string{}}
	for _, read := range p.outline.read {
		sites.Reads = append(sites.Reads, read.site())
	}
	if s.target != nil && !s.target.called {
		sites.Target = s.target.site()
	}
	sites.Inserts, sites.Values = s.insert, s.insertedValues()
	for _, a := range s.set {
		v := Value{Start: a.value.start, End: a.value.end}
		for _, column := range a.columns {
			v.Columns = append(v.Columns, column.text)
		}
		sites.Assigned, sites.Values = append(sites.Assigned, v.Columns...), append(sites.Values, v)
	}
	for _, e := range equalities(s.body.where) {
		sites.Equal[e.args[0].text] = sql[e.args[1].start:e.args[1].end]
	}
	return sites, nil
}

func (s *statement) insertedValues() (list []Value) {
	if !s.insert || s.query == nil {
		return nil
	}
	for _, a := range s.query.arms {
		if !a.values {
			return nil
		}
		for i, x := range a.items {
			v := Value{Start: x.expr.start, End: x.expr.end, Position: i}
			if i < len(s.columns) {
				v.Columns = []string{s.columns[i].text}
			}
			list = append(list, v)
		}
	}
	return list
}

func (s *source) site() Site {
	return Site{Start: s.start, End: s.end, Name: s.name.text, Alias: s.alias, Aliased: s.aliased}
}

// choice reads the WHERE of a write, if it has one.
func (p *parser) choice(s *statement) *expr {
	start := p.since(0).end
	if p.sees("WHERE") {
		start = p.offset() + len("WHERE")
	}
	e := p.condition("WHERE", &s.body)
	if p.outline != nil {
		p.outline.choices = append(p.outline.choices, Choice{start, p.since(0).end})
	}
	return e
}
