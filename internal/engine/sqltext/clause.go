package sqltext

import "github.com/aergo-git/aergo-git/internal/engine/aergosql"

// The kinds of clauses.
const (
	PrimaryKey    = "PRIMARY KEY"
	NotNull       = "NOT NULL"
	Null          = "NULL"
	Unique        = "UNIQUE"
	Check         = "CHECK"
	Default       = "DEFAULT"
	Collate       = "COLLATE"
	ForeignKey    = "FOREIGN KEY"
	Generated     = "GENERATED" // AS (expression)
	Identity      = "IDENTITY"
	StoredAs      = "STORED AS"
	StoredDefault = "STORED DEFAULT"
	Note          = "POSTGRESQL" // of a column; a table's constraint includes its notes
)

// A Clause is a constraint or another part of a definition after the type of its column: the tokens [From, To).
type Clause struct {
	Kind     string
	From, To int
	Body     int // the first token after CONSTRAINT name; From if the clause has no name
}

// Name returns the name of a constraint in small letters, or "".
func (c Clause) Name(s *aergosql.Source) string {
	if c.Body == c.From {
		return ""
	}
	return aergosql.NameOf(s.Val(c.From + 1))
}

// Clauses splits a definition into its clauses. A column's type ends where its first clause begins.
func Clauses(s *aergosql.Source, d Definition) []Clause {
	var list []Clause
	first, named := d.From, -1
	if !d.Constraint {
		first++
	}
	for i := first; i < d.To && !d.Dropped; i++ {
		switch kind := clauseAt(s, i, d.Constraint); {
		case s.Op(i, "("):
			i = Closing(s, i)
		case s.Has(i, "CONSTRAINT"):
			named = i
			i++
		case kind != "":
			c := Clause{Kind: kind, From: i, To: d.To, Body: i}
			if named >= 0 {
				c.From, named = named, -1
			}
			if n := len(list); n > 0 {
				list[n-1].To = c.From
			}
			list = append(list, c)
			if kind == Default || kind == Collate || kind == NotNull || kind == StoredDefault || kind == StoredAs {
				i = skipOperand(s, i, kind)
			}
		}
	}
	return list
}

// skipOperand returns the last token that belongs to the clause at token i whatever it says, such as the NULL of DEFAULT NULL.
func skipOperand(s *aergosql.Source, i int, kind string) int {
	if kind == StoredDefault || kind == StoredAs {
		i++
	}
	if s.Op(i+1, "(") {
		return i
	}
	return i + 1
}

// clauseAt returns the kind of the clause that begins at token i, or "".
func clauseAt(s *aergosql.Source, i int, ofTable bool) string {
	switch word := s.Upper(i); {
	case word == "PRIMARY":
		return PrimaryKey
	case word == "UNIQUE", word == "CHECK":
		return word
	case word == "FOREIGN", word == "REFERENCES" && !ofTable:
		return ForeignKey
	case ofTable, s.Has(i-1, "SET"), s.Has(i-1, "BY"), s.Has(i-1, "REFERENCES"):
		return ""
	case IsNote(s, i):
		return Note
	case word == "NULL", word == "DEFAULT", word == "COLLATE":
		return word
	case s.Has(i, "NOT", "NULL"):
		return NotNull
	case s.Has(i, "GENERATED", "ALWAYS", "AS", "IDENTITY"), s.Has(i, "GENERATED", "BY"), word == "AUTO_INCREMENT":
		return Identity
	case word == "GENERATED", word == "AS" && s.Op(i+1, "(") && !s.Has(i-1, "ALWAYS"):
		return Generated
	case s.Has(i, "STORED", "AS"):
		return StoredAs
	case s.Has(i, "STORED", "DEFAULT"):
		return StoredDefault
	}
	return ""
}

// Closing returns the parenthesis that closes the one at token i, or the last token.
func Closing(s *aergosql.Source, i int) int {
	for depth := 0; i < len(s.Tokens)-1; i++ {
		if s.Op(i, "(") {
			depth++
		} else if s.Op(i, ")") {
			if depth--; depth == 0 {
				break
			}
		}
	}
	return i
}

// IsArrow reports whether token i begins the => of a named argument. SQLite's tokenizer gives two tokens for it.
func IsArrow(s *aergosql.Source, i int) bool {
	return s.Op(i, "=") && s.Op(i+1, ">") && s.Tokens[i].End == s.Tokens[i+1].Start
}

// A Declaration is a statement of a source that creates something with a name: the tokens [From, To), with the semicolon.
type Declaration struct {
	Kind     string // table, index, view, trigger, action, function, invariant; "rule", ReadRule and "migration" have no name
	Name     string // in small letters
	At       int    // the token of the name
	From, To int
}

// ReadRule is the Kind of a READ RULE. As in a merge rule, At is its word ON, which the table follows.
const ReadRule = "read rule"

// Declarations lists the declarations of a source in order.
func (ed *Editor) Declarations() []Declaration {
	var list []Declaration
	for from, to := 0, 0; from < len(ed.Tokens); from = to {
		to = ed.End(from)
		kind := from
		switch {
		case ed.Has(from, "READ", "RULE"):
			list = append(list, Declaration{Kind: ReadRule, At: from + 2, From: from, To: to})
			continue
		case ed.Has(from, "CREATE", "UNIQUE"):
			kind += 2
		case ed.Has(from, "CREATE"), ed.Has(from, "MERGE", "RULE"):
			kind++
		case !ed.Has(from, "INVARIANT") && !ed.Has(from, "MIGRATION"):
			continue
		}
		d := Declaration{Kind: aergosql.Fold(ed.Val(kind)), At: kind + 1, From: from, To: to}
		if d.Kind != "rule" && d.Kind != "migration" {
			d.Name = aergosql.NameOf(ed.Val(d.At))
		}
		list = append(list, d)
	}
	return list
}
