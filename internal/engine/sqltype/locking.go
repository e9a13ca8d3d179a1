package sqltype

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// LockStrength is the kind of a locking clause, from the weakest.
type LockStrength int

// The strengths.
const (
	ForKeyShare LockStrength = iota
	ForShare
	ForNoKeyUpdate
	ForUpdate
)

// strengthWords has the words after FOR, by strength.
var strengthWords = [][]string{{"KEY", "SHARE"}, {"SHARE"}, {"NO", "KEY", "UPDATE"}, {"UPDATE"}}

// LockWait says what a SELECT does with a row that is locked.
type LockWait int

// If the clauses of a SELECT differ, the highest holds.
const (
	Wait LockWait = iota
	SkipLocked
	NoWait
)

// Locking is a statement with the locking clauses of its SELECTs, such as FOR UPDATE. SQLite has no such clause.
type Locking struct {
	SQL     string // without the clauses
	Selects []*LockingSelect

	tokens []aergosql.Token // of SQL
}

// A LockingSelect is a SELECT with locking clauses.
type LockingSelect struct {
	Wait LockWait
	// Tables has the named tables whose rows it locks. Some may be views, or the names of a WITH.
	Tables []LockedTable
	// IsComputed is set if its rows do not stand for rows of those tables, as after GROUP BY.
	IsComputed bool

	at      int // where its clauses stood in SQL
	clauses []lockClause
	with    span // the WITH that it can see
	query   *query
	only    string // see Restrict
}

// A LockedTable is an entry of FROM. Its names are in lower case.
type LockedTable struct {
	TableName
	Alias    string
	Strength LockStrength
}

type lockClause struct {
	strength LockStrength
	of       []string // nil: all tables
}

// LockingOf finds the locking clauses of a statement.
func LockingOf(sql string) Locking {
	if !mayLock(sql) {
		return Locking{SQL: sql}
	}
	l := cutClauses(sql)
	if len(l.Selects) == 0 {
		return l
	}

	l.tokens = aergosql.Split(l.SQL)
	for _, s := range l.Selects {
		l.parse(s)
	}
	return l
}

// mayLock reports whether a text has the word FOR. It is much quicker than splitting the text into tokens.
func mayLock(sql string) bool {
	for i := 1; i+3 < len(sql); i++ {
		if sql[i]|0x20 == 'f' && sql[i+3] < '0' && unicode15.EqualFold(sql[i:i+3], "for") {
			return true
		}
	}
	return false
}

func cutClauses(sql string) (l Locking) {
	p := newParser(sql)
	var rest strings.Builder
	copied := 0
	for p.at = 1; p.at < len(p.tokens); {
		end := p.tokens[p.at-1].End
		s := &LockingSelect{}
		for p.lockClause(s) {
		}
		if p.failed {
			return Locking{SQL: sql} // SQLite reports the syntax error
		}
		if s.clauses == nil {
			p.at++
			continue
		}

		rest.WriteString(sql[copied:end])
		s.at, copied = rest.Len(), p.tokens[p.at-1].End
		l.Selects = append(l.Selects, s)
	}

	if tail := sql[copied:]; len(l.Selects) == 0 || !isEnd(tail) {
		rest.WriteString(tail)
	}
	l.SQL = rest.String()
	return l
}

// isEnd reports whether a text has no token but semicolons.
func isEnd(text string) bool {
	return !slices.ContainsFunc(aergosql.Split(text), func(t aergosql.Token) bool { return text[t.Start:t.End] != ";" })
}

// lockClause reads a locking clause if one comes next.
func (p *parser) lockClause(s *LockingSelect) bool {
	strength := slices.IndexFunc(strengthWords, func(words []string) bool { return p.sees("FOR") && p.sees(append([]string{"FOR"}, words...)...) })
	if strength < 0 {
		return false
	}
	p.at += 1 + len(strengthWords[strength])

	clause := lockClause{strength: LockStrength(strength)}
	if p.accept("OF") {
		p.list(func() { clause.of = append(clause.of, p.name().text) })
	}
	s.clauses = append(s.clauses, clause)
	if p.accept("NOWAIT") {
		s.Wait = NoWait
	} else if p.accept("SKIP", "LOCKED") {
		s.Wait = max(s.Wait, SkipLocked)
	}
	return true
}

// parse reads the SELECT whose clauses were cut.
func (l Locking) parse(s *LockingSelect) {
	p := &parser{sql: l.SQL, tokens: l.tokens, numbers: map[string]int{}}
	if p.at = l.levelStart(s.at); !p.sees("WITH") {
		p.at = 0
	}
	start := p.offset()
	if p.with() != nil {
		s.with = p.since(start)
	}

	p.at = l.levelStart(s.at)
	for depth := 0; p.at < len(p.tokens) && (depth > 0 || !p.sees("SELECT")); p.at++ {
		depth += l.nesting(p.at)
	}
	s.query = p.query()
	s.IsComputed = p.failed || !s.query.showsRows() || !s.addTables(s.query.arms[0].from)
}

// nesting returns by how much a token changes the number of open parentheses.
func (l Locking) nesting(token int) int {
	switch l.SQL[l.tokens[token].Start] {
	case '(':
		return 1
	case ')':
		return -1
	}
	return 0
}

// tokenAt returns the first token that begins at an offset or later.
func (l Locking) tokenAt(offset int) int {
	i, _ := slices.BinarySearchFunc(l.tokens, offset, func(t aergosql.Token, at int) int { return cmp.Compare(t.Start, at) })
	return i
}

// levelStart returns the first token within the innermost parentheses around an offset.
func (l Locking) levelStart(offset int) int {
	depth := 0
	for i := l.tokenAt(offset) - 1; i >= 0; i-- {
		if depth += l.nesting(i); depth > 0 {
			return i + 1
		}
	}
	return 0
}

// showsRows reports whether each row of a query comes from one row of each of its tables.
func (q *query) showsRows() bool {
	a := q.arms[0]
	isGrouped := a.distinct || a.groups != nil || a.having != nil || a.windows != nil
	if len(q.arms) > 1 || a.values || isGrouped {
		return false
	}
	return !slices.ContainsFunc(a.items, func(x *item) bool { return x.expr.summarizes() })
}

// summarizes reports whether an expression, which may be nil, calls an aggregate or a window function outside its subqueries.
func (e *expr) summarizes() bool {
	if e == nil {
		return false
	}
	isSummary := e.kind == callExpr && (e.window != nil || isAggregate(e))
	return isSummary || e.subject.summarizes() || slices.ContainsFunc(e.args, (*expr).summarizes)
}

// addTables adds the entries of FROM that the clauses lock. It reports false if it cannot tell their rows.
func (s *LockingSelect) addTables(from []*source) bool {
	for _, entry := range from {
		strength, isLocked := s.strengthFor(entry.alias)
		switch {
		case entry.keepsRight:
			return false
		case entry.keepsLeft, entry.called, entry.revision != "":
		case entry.nested != nil:
			if !s.addTables(entry.nested) {
				return false
			}
		case !isLocked:
		case entry.query != nil:
			return false
		default:
			s.Tables = append(s.Tables, LockedTable{TableName{entry.schema.text, entry.name.text}, entry.alias, strength})
		}
	}
	return true
}

func (s *LockingSelect) strengthFor(alias string) (strength LockStrength, isLocked bool) {
	for _, c := range s.clauses {
		if c.of == nil || slices.Contains(c.of, alias) {
			strength, isLocked = max(strength, c.strength), true
		}
	}
	return strength, isLocked
}

// AvoidsWaiting reports whether a SELECT has NOWAIT or SKIP LOCKED.
func (l Locking) AvoidsWaiting() bool {
	return slices.ContainsFunc(l.Selects, func(s *LockingSelect) bool { return s.Wait != Wait })
}
