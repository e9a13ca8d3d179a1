package sourcemerge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// A part is a top-level statement, or a piece of a CREATE TABLE.
type part struct {
	key  string // identifies the part in all versions of the source
	name string // for people, such as "column item.price"
	// group is set for a part without a name, whose key is its text. A changed one is a new part of the same group.
	group string

	lead  string // blanks and comments before the part
	body  string
	trail string // comments after it on the same line; in a table with commaMark at the place of the comma
	code  string // body in canonical form

	table *table // nil unless the part is a CREATE TABLE
	block int    // the number in MIGRATION FROM n, or 0
}

// commaMark stands for the comma after a definition, which the last one lacks. No source has this byte.
const commaMark = "\x00"

func (p *part) text() string {
	if p == nil {
		return ""
	}
	return p.lead + p.body + p.trail
}

// canonical returns the code of a part, or "" for a missing one.
func (p *part) canonical() string {
	if p == nil {
		return ""
	}
	return p.code
}

// table is a CREATE TABLE in pieces.
type table struct {
	name                 string
	head, tail           part // up to the opening parenthesis, and from the closing one
	columns, constraints []*part
}

func (t *table) parts() []*part {
	return slices.Concat([]*part{&t.head}, t.columns, t.constraints, []*part{&t.tail})
}

// source is a parsed source. Its last part has no body, only the comments at the end.
type source []*part

// readRuleGroup and the name of a table are the group of its read rules.
const readRuleGroup = "read rule "

const endKey = "end"

func parse(text string) (list source) {
	ed := sqltext.NewEditor("", text)
	all, at := ed.Tokens, 0
	for len(all) > 0 {
		ed.Tokens = all
		n := ed.End(0)
		next := len(text)
		if n < len(all) {
			next = all[n].Start
		}
		p := &part{lead: text[at:all[0].Start], body: ed.Between(0, n), trail: sameLine(text[all[n-1].End:next])}
		p.code = sqltext.Canonical(p.body)
		p.identify(ed, n)
		list, at, all = append(list, p), all[n-1].End+len(p.trail), all[n:]
	}
	return append(list, &part{key: endKey, lead: text[at:], code: endKey})
}

// partTexts returns the text of each part that parse returns, without reading the tables and indexes.
func partTexts(text string) (texts []string) {
	at := 0
	add := func(s sqltext.Section, end, next int) {
		end = s.Start + end + len(sameLine(s.Text[end:next]))
		texts = append(texts, text[at:end])
		at = end
	}

	for _, s := range sqltext.Sections(text) {
		if s.Kind != "" {
			add(s, s.End, len(s.Text))
			continue
		}
		ed := sqltext.NewEditor("", s.Text)
		for i := 0; i < len(ed.Tokens); {
			i = ed.End(i)
			add(s, ed.Tokens[i-1].End, ed.Offset(i))
		}
	}
	return append(texts, text[at:])
}

// identify names the statement that has the first n tokens of ed.
func (p *part) identify(ed *sqltext.Editor, n int) {
	name := func(i int) string { return aergosql.NameOf(ed.Val(i)) }
	switch {
	case ed.Has(0, "CREATE", "TABLE"):
		p.name, p.key = "table "+name(2), "table "+name(2)
		if defs := sqltext.Definitions(ed.Source, 0, n); len(defs) > 0 {
			p.key = "table " + storageName(ed, defs[len(defs)-1].To+1, n, name(2))
			p.splitTable(ed, defs, n)
		}
		return
	case ed.Has(0, "CREATE", "UNIQUE"):
		p.name = "index " + name(3)
	case ed.Has(0, "CREATE"):
		p.name = name(1) + " " + name(2)
	case ed.Has(0, "INVARIANT"):
		p.name = "invariant " + name(1)
	case ed.Has(0, "USE"):
		if p.name = "USE … AS " + name(n-2); !ed.Has(n-3, "AS") {
			p.name = "USE LEDGER " + name(n-2)
		}
	case ed.Has(0, "MERGE"):
		p.name, p.group, p.key = "a merge rule of "+name(3), "rule "+name(3), "rule "+name(3)+" "+p.code
		return
	case ed.Has(0, "READ"):
		p.name, p.group, p.key = "a read rule of "+name(3), readRuleGroup+name(3), p.code
		return
	case ed.Has(0, "MIGRATION"):
		number, _ := aergosql.ParseInteger(ed.Val(2)) // the source has compiled
		p.name, p.key, p.block = "MIGRATION FROM "+ed.Val(2), p.code, int(number)
		return
	case ed.Has(0, "OWNER"):
		p.name = "OWNER MAY NOT"
	case ed.Has(0, "ROLE"):
		p.name = "ROLE … MAY WRITE"
	default:
		p.name = ed.Upper(0)
	}
	p.key = p.name
}

// splitTable fills in p.table. The code of the table does not depend on the order of its definitions, because branches that
// have merged each other's columns have them in different orders.
func (p *part) splitTable(ed *sqltext.Editor, defs []sqltext.Definition, n int) {
	t := &table{name: aergosql.NameOf(ed.Val(2))}
	gap := func(i int) string { return ed.Text[ed.Tokens[i-1].End:ed.Tokens[i].Start] }
	piece := func(key, name, lead string, from, to int) part {
		body := ed.Between(from, to)
		return part{key: p.key + " " + key, name: name, lead: lead, body: body, code: sqltext.Canonical(body)}
	}
	t.head = piece("head", "the name of "+p.name, "", 0, defs[0].From)
	lead := gap(defs[0].From)
	for _, d := range defs {
		def := piece("", "", lead, d.From, d.To)
		after := ""
		if ed.Op(d.To, ",") {
			after = gap(d.To + 1)
		}
		def.trail, lead = aroundComma(gap(d.To), after)
		switch name := aergosql.NameOf(ed.Val(d.From)); {
		case d.Dropped:
			name = aergosql.NameOf(ed.Val(d.From + 2))
			def.key, def.name = def.key+"column "+name, "column "+t.name+"."+name
		case !d.Constraint:
			def.key, def.name = def.key+"column "+storageName(ed, d.From+1, d.To, name), "column "+t.name+"."+name
		case name == "constraint":
			name = aergosql.NameOf(ed.Val(d.From + 1))
			def.key, def.name = def.key+"constraint "+name, "constraint "+name+" of "+p.name
		case name == "primary":
			def.key, def.name = def.key+name, "the primary key of "+p.name
		default:
			def.group = def.key + name
			def.key, def.name = def.key+def.code, "a "+ed.Upper(d.From)+" constraint of "+p.name
		}
		if d.Constraint && !d.Dropped {
			t.constraints = append(t.constraints, &def)
		} else {
			t.columns = append(t.columns, &def)
		}
	}
	t.tail = piece("tail", "the options of "+p.name, lead, defs[len(defs)-1].To, n)
	p.table, p.code = t, t.canonical()
}

func (t *table) canonical() string {
	return strings.Join(slices.Sorted(slices.Values(slicesx.Map(t.parts(), (*part).canonical))), "\n")
}

// storageName returns the name after STORED AS among some tokens, or else name.
func storageName(ed *sqltext.Editor, from, to int, name string) string {
	for i, depth := from, 0; i+2 < to; i++ {
		switch {
		case ed.Op(i, "("):
			depth++
		case ed.Op(i, ")"):
			depth--
		case depth == 0 && ed.Has(i, "STORED", "AS"):
			return aergosql.NameOf(ed.Val(i + 2))
		}
	}
	return name
}

// aroundComma divides the blanks and comments before and after the comma of a definition between its trail and the next lead.
func aroundComma(before, after string) (trail, lead string) {
	first, second := sameLine(before), sameLine(after)
	switch rest := before[len(first):]; {
	case strings.Contains(rest, "\n") && after != "": // the comma begins a line
		after, second = rest+after, ""
	case after == "":
		after = rest
	}
	if endsInLineComment(first) {
		return commaMark + first, after
	}
	return first + commaMark + second, after[len(second):]
}

// sameLine returns the beginning of a gap between tokens, up to the end of the last comment that begins on its first line.
func sameLine(gap string) string {
	end := 0
	for t := range aergosql.Scan(gap) {
		text := gap[t.Start:t.End]
		if strings.TrimSpace(text) == "" {
			if strings.Contains(text, "\n") {
				break
			}
			continue
		}
		if end = t.Start + len(strings.TrimRight(text, "\r")); strings.HasPrefix(text, "--") {
			break
		}
	}
	return gap[:end]
}

// comments returns the comments in a text.
func comments(text string) (list []string) {
	text = strings.ReplaceAll(text, commaMark, "")
	for _, t := range aergosql.Lex(text) {
		if comment := strings.TrimSpace(text[t.Start:t.End]); t.Kind == aergosql.Space && comment != "" {
			list = append(list, comment)
		}
	}
	return list
}

func endsInLineComment(trail string) bool {
	list := comments(trail)
	return len(list) > 0 && strings.HasPrefix(list[len(list)-1], "--")
}

// join writes parts one after another. The first commas of them that have a commaMark get a comma.
func join(parts []*part, commas int) string {
	var b strings.Builder
	open := false // the line ends in a comment
	for _, p := range parts {
		text := p.text()
		if open && text != "" && !strings.HasPrefix(strings.TrimLeft(text, " \t\r"), "\n") {
			b.WriteString("\n")
		}
		comma := ""
		if commas > 0 && strings.Contains(p.trail, commaMark) {
			comma, commas = ",", commas-1
		}
		b.WriteString(strings.ReplaceAll(text, commaMark, comma))
		open = endsInLineComment(p.trail)
	}
	return b.String()
}

// index maps the keys of parts to them. Unnamed parts that are equal share one entry.
func index(parts []*part) map[string]*part {
	m := make(map[string]*part, len(parts))
	for _, p := range parts {
		m[p.key] = p
	}
	return m
}

// withPieces returns the statements of a source and the pieces of its tables.
func (s source) withPieces() []*part {
	all := slices.Clone(s)
	for _, p := range s {
		if p.table != nil {
			all = append(all, p.table.parts()...)
		}
	}
	return all
}

// PartAt names the statement of a source that has an offset.
func PartAt(text string, offset int) string {
	name := "the contract"
	for _, p := range parse(text) {
		if p.name != "" && offset >= 0 {
			name, offset = p.name, offset-len(p.text())
		}
	}
	return name
}
