package aergosql

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
)

// Format lays out a contract or a file of tests: keywords in capitals, two blanks for
// each BEGIN, one statement a line, the columns of a table aligned. The author decides
// about line breaks and indentation inside a statement, comments, and bodies on one line.
// Format changes only blanks and the case of keywords, and checks this before it returns.
// Formatting twice gives the same text.
//
// name is the file's name in errors. An error is a *fault.Error of code AG0301: a token
// that SQLite would refuse. Format does not compile.
func Format(name, text string) (string, error) {
	f := &formatter{}
	if err := f.read(name, text); err != nil {
		return "", err
	}
	f.structure()
	f.keywords()
	f.breaks()
	out := f.write()
	if err := EqualTokens(text, out); err != nil {
		return "", err
	}
	return out, nil
}

// lexeme is a token or comment with its layout in the source and in the result.
type lexeme struct {
	kind    Kind
	text    string
	comment bool // kind is kSpace
	lines   int  // line ends before the lexeme: 0, 1, or 2 for more
	blank   bool // a blank comes before the lexeme
	column  int  // column in the source, from 0
	line    int

	upper string // a word in capitals, else ""
	start bool   // begins a statement
	depth int    // number of blocks around the lexeme; END, ELSE and ELSEIF count as outside their block
	paren int    // number of open parentheses
	flat  bool   // in a block that stays on one line
	opens bool   // last word before the statements of a block: BEGIN, THEN, DO, ELSE, AS of a TEST
	shuts bool   // END, ELSE or ELSEIF: closes a block
	first int    // index of the lexeme that begins the statement
	table bool   // in a CREATE TABLE
	word  bool   // a keyword
	after int    // line breaks before the lexeme in the result; 2 leaves an empty line
}

type formatter struct {
	list []lexeme
	test bool // the text is a file of tests
}

// read cuts the text into lexemes.
func (f *formatter) read(name, text string) error {
	line, column := 0, 0
	lines, blank := 0, false
	for _, t := range Lex(text) {
		s := text[t.Start:t.End]
		comment := t.Kind == Space && (strings.HasPrefix(s, "--") || strings.HasPrefix(s, "/*"))
		switch {
		case t.Kind == Bad && s != ":": // tests have a colon in AS bob:
			return ErrorAt(name, text, t.Start, CodeSyntax, "", "this is not a token of SQL")
		case t.Kind == Space && !comment:
			lines, blank = lines+strings.Count(s, "\n"), true
		default:
			x := lexeme{kind: t.Kind, text: s, comment: comment, lines: min(lines, 2), blank: blank, column: column, line: line}
			if comment && strings.HasPrefix(s, "--") {
				x.text = strings.TrimRight(s, " \t\r\f\v")
			}
			if t.Kind == Word && !(len(f.list) > 0 && f.list[len(f.list)-1].text == ".") { // :row.end is a name
				x.upper = unicode15.ToUpper(s)
			}
			f.list = append(f.list, x)
			lines, blank = 0, false
		}
		line += strings.Count(s, "\n")
		if at := strings.LastIndexByte(s, '\n'); at >= 0 {
			column, s = 0, s[at+1:]
		}
		column += utf8.RuneCountInString(s) + strings.Count(s, "\t")
	}
	return nil
}

// next gives the index of the next token after i, comments skipped, or -1.
func (f *formatter) next(i int) int {
	for i++; i < len(f.list); i++ {
		if !f.list[i].comment {
			return i
		}
	}
	return -1
}

func (f *formatter) upper(i int) string {
	if i < 0 {
		return ""
	}
	return f.list[i].upper
}

// structure finds statements and blocks.
func (f *formatter) structure() {
	type block struct{ open int }
	var blocks []block
	start, first := true, 0
	paren, cases := 0, 0
	head := "" // word after which a block begins: BEGIN, THEN, DO, AS
	table := false
	for i := range f.list {
		x := &f.list[i]
		x.depth, x.paren, x.first, x.table = len(blocks), paren, first, table && !start
		if x.comment {
			if start {
				x.first = -1
			}
			continue
		}
		if start {
			x.start, first, x.first = true, i, i
			start, paren, cases, head, table = false, 0, 0, "", false
			x.paren = 0
			second := f.upper(f.next(i))
			switch {
			case len(blocks) > 0 && (x.upper == "END" || x.upper == "ELSE" || x.upper == "ELSEIF"):
				x.shuts, x.depth = true, len(blocks)-1
				if x.upper == "END" {
					open := blocks[len(blocks)-1].open
					blocks = blocks[:len(blocks)-1]
					f.flatten(open, i)
					break
				}
				if head = "THEN"; x.upper == "ELSE" {
					x.opens, start, head = true, true, ""
				}
			case len(blocks) > 0 && x.upper == "IF":
				head = "THEN"
			case len(blocks) > 0 && x.upper == "FOR":
				head = "DO"
			case len(blocks) == 0 && x.upper == "CREATE" && (second == "ACTION" || second == "TRIGGER"), len(blocks) == 0 && x.upper == "MIGRATION":
				head = "BEGIN"
			case len(blocks) == 0 && x.upper == "CREATE" && second == "TABLE":
				table = true
			case len(blocks) == 0 && x.upper == "TEST":
				head, f.test = "AS", true
			}
			continue
		}
		switch {
		case x.text == "(":
			paren++
		case x.text == ")":
			paren = max(paren-1, 0)
			x.paren = paren
		case x.upper == "CASE" && head != "BEGIN": // before BEGIN, case is a name, as in RETURNS (case TEXT)
			cases++
		case x.upper == "END" && cases > 0:
			cases--
		case x.upper != "" && x.upper == head && paren == 0 && cases == 0:
			x.opens, start = true, true
			if !(f.list[first].shuts && head == "THEN") { // ELSEIF continues the block of its IF
				blocks = append(blocks, block{i})
			}
			if head == "AS" || head == "BEGIN" {
				x.depth = 0
			}
		case x.text == ";":
			start = true
		}
	}
}

// flatten marks the blocks that stay on one line, and everything in a test.
func (f *formatter) flatten(open, end int) {
	if f.test || f.list[open].line == f.list[end].line {
		for i := open; i <= end; i++ {
			f.list[i].flat = true
		}
	}
}

// breaks decides where lines end.
func (f *formatter) breaks() {
	for i := range f.list {
		x := &f.list[i]
		if i == 0 {
			continue
		}
		x.after = x.lines
		p := f.list[i-1]
		if x.after > 0 || x.comment && !strings.HasPrefix(x.text, "/*") {
			continue
		}
		ends := p.text == ";" && p.kind == Op && (x.start || x.comment && x.first < 0) || p.opens && p.upper != "AS"
		within := p.flat && x.flat
		if (ends || x.shuts) && !within || p.comment && strings.HasPrefix(p.text, "--") {
			x.after = 1
		}
	}
}

// indent returns the indentation of a line that begins with lexeme i.
func (f *formatter) indent(i int, base map[int]int) int {
	x := f.list[i]
	if x.comment && x.first < 0 || x.start {
		if f.test && x.depth == 1 && x.lines > 0 { // the author may indent statements on another branch
			if edge := f.edge(i); edge.lines > 0 {
				return 2 + max(0, x.column-edge.column)
			}
		}
		return 2 * x.depth
	}
	at := base[x.first]
	if x.opens && x.upper == "BEGIN" {
		return at
	}
	more := max(0, x.column-f.list[x.first].column)
	if x.table {
		switch {
		case x.paren == 0:
			return at
		case x.paren == 1:
			return at + 2
		}
		more = max(more, 2)
	}
	return at + more
}

// edge returns the first lexeme in the body of the test that contains lexeme i.
func (f *formatter) edge(i int) lexeme {
	for i > 0 && !f.list[i-1].opens {
		i--
	}
	return f.list[i]
}

func (f *formatter) write() string {
	var lines []outLine
	base := map[int]int{} // indentation of the statement, by its first lexeme
	for i := 0; i < len(f.list); {
		j := i + 1
		for j < len(f.list) && f.list[j].after == 0 {
			j++
		}
		l := outLine{empty: i > 0 && f.list[i].after == 2, indent: f.indent(i, base), from: i, to: j}
		for k := i; k < j; k++ {
			if f.list[k].start {
				base[k] = l.indent
			}
		}
		if last := f.list[j-1]; j-1 > i && last.comment && strings.HasPrefix(last.text, "--") {
			l.comment, l.column, l.to = last.text, last.column, j-1
		}
		lines = append(lines, l)
		i = j
	}
	f.align(lines)
	for n := range lines {
		f.print(&lines[n])
	}
	f.comments(lines)
	var b strings.Builder
	for _, l := range lines {
		if l.empty {
			b.WriteByte('\n')
		}
		b.WriteString(l.text)
		if l.comment != "" {
			b.WriteString(strings.Repeat(" ", max(1, l.column-utf8.RuneCountInString(l.text))) + l.comment)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// outLine is a line of the result: the lexemes from from up to to, and the comment at the end.
type outLine struct {
	empty      bool
	indent     int
	from, to   int
	name, kind int // widths of the name and the type of a column; 0 keeps the author's blanks
	text       string
	comment    string
	column     int // where the comment begins
}

func (f *formatter) print(l *outLine) {
	var b strings.Builder
	b.WriteString(strings.Repeat(" ", l.indent))
	var typeEnd, typeWidth int
	if l.kind > 0 {
		typeEnd, typeWidth = f.columnType(*l)
	}
	for i := l.from; i < l.to; i++ {
		x := f.list[i]
		if i > l.from && f.spaced(i) {
			b.WriteByte(' ')
			if p := f.list[i-1]; f.test && p.text == ";" && p.flat && x.start { // a table of calls
				b.WriteString(strings.Repeat(" ", max(0, x.column-p.column-2)))
			}
		}
		switch {
		case i == l.from && l.name > 0:
			b.WriteString(x.text + strings.Repeat(" ", l.name-utf8.RuneCountInString(x.text)))
		case i == typeEnd-1 && l.kind > 0:
			b.WriteString(x.text + strings.Repeat(" ", max(0, l.kind-typeWidth)))
		default:
			b.WriteString(x.text)
		}
	}
	l.text = strings.TrimRight(b.String(), " ")
}

// spaced tells whether there is a blank before lexeme i.
func (f *formatter) spaced(i int) bool {
	p, x := f.list[i-1], f.list[i]
	switch {
	case x.comment || p.comment:
		return x.blank || x.comment && strings.HasPrefix(x.text, "--")
	case x.kind == Op && (x.text == "," || x.text == ";" || x.text == ")"), p.kind == Op && p.text == "(":
		return false
	case p.kind == Op && p.text == "," && i >= 4 && f.list[i-3].text == "(" && (f.list[i-4].upper == "DECIMAL" || f.list[i-4].upper == "NUMERIC"):
		return x.blank // DECIMAL(12,2)
	case p.kind == Op && p.text == ",", p.kind == Op && p.text == ";":
		return true
	case x.text == "." && named(p), p.text == "." && named(x) && i > 1 && named(f.list[i-2]):
		return false
	case f.arrow(i - 1): // the > of =>
		return false
	case i > 1 && f.arrow(i-2), compares(x), compares(p):
		return true
	}
	return x.blank
}

func named(x lexeme) bool { return x.kind == Word || x.kind == Quoted }

// arrow tells whether the lexeme is the = of =>, which SQLite reads as two tokens.
func (f *formatter) arrow(i int) bool {
	return f.list[i].text == "=" && i+1 < len(f.list) && f.list[i+1].text == ">" && f.list[i+1].kind == Op && !f.list[i+1].blank
}

func compares(x lexeme) bool {
	if x.kind != Op {
		return false
	}
	switch x.text {
	case "=", "==", "<", ">", "<=", ">=", "<>", "!=", "||":
		return true
	}
	return false
}

// align aligns the types of a table's columns. It keeps the author's alignment of the rest of the
// line.
func (f *formatter) align(lines []outLine) {
	for n := 0; n < len(lines); {
		if !f.column(lines[n]) {
			n++
			continue
		}
		first := f.list[lines[n].from].first
		var group []int
		for ; n < len(lines) && (f.list[lines[n].from].first == first); n++ {
			if f.column(lines[n]) {
				group = append(group, n)
			}
		}
		name, kind := 0, 0
		padded, third := true, -1
		lengths := map[int]bool{}
		for _, g := range group {
			l := lines[g]
			name = max(name, utf8.RuneCountInString(f.list[l.from].text))
			end, width := f.columnType(l)
			kind = max(kind, width)
			if l.to > end && f.list[end].text != "," {
				at := f.list[end].column
				if third < 0 {
					third = at
				}
				padded = padded && at == third
				lengths[width] = true
			}
		}
		for _, g := range group {
			if lines[g].name = name; padded && len(lengths) > 1 {
				lines[g].kind = kind
			}
		}
	}
}

// columnType returns the index after the type of the column that a line declares, and the width of the type. The type includes
// its numbers, as in DECIMAL(12,2).
func (f *formatter) columnType(l outLine) (end, width int) {
	end, width = l.from+2, len(f.list[l.from+1].text)
	for ; end < l.to && (f.list[end].paren > 1 || f.list[end-1].paren > 1 || end == l.from+2 && f.list[end].text == "("); end++ {
		if width += len(f.list[end].text); f.spaced(end) {
			width++
		}
	}
	return end, width
}

// column tells whether a line begins with the name and type of a table's column.
func (f *formatter) column(l outLine) bool {
	x := f.list[l.from]
	if !x.table || x.paren != 1 || x.start || l.to < l.from+2 || x.comment || !named(x) {
		return false
	}
	if before := f.previous(l.from); before != "(" && before != "," {
		return false
	}
	switch x.upper {
	case "PRIMARY", "UNIQUE", "CHECK", "FOREIGN", "CONSTRAINT":
		return false
	}
	return f.list[l.from+1].kind == Word
}

// before returns the index of the token before i, comments skipped, or -1.
func (f *formatter) before(i int) int {
	for i--; i >= 0 && f.list[i].comment; {
		i--
	}
	return max(i, -1)
}

// previous returns the text of the token before i.
func (f *formatter) previous(i int) string {
	if i = f.before(i); i < 0 {
		return ""
	}
	return f.list[i].text
}

// comments aligns the comments at the ends of a table's lines. If the author aligned them and there
// is room, it uses that column. Other comments stay where they are.
func (f *formatter) comments(lines []outLine) {
	for n := 0; n < len(lines); {
		x := f.list[lines[n].from]
		end := n + 1
		for x.table && end < len(lines) && f.list[lines[end].from].first == x.first {
			end++
		}
		column, least, same := -1, 0, true
		for _, l := range lines[n:end] {
			if l.comment == "" {
				continue
			}
			if column < 0 {
				column = l.column
			}
			same = same && column == l.column
			least = max(least, utf8.RuneCountInString(l.text)+1)
		}
		if !same || column < least {
			column = least
		}
		for k := n; k < end; k++ {
			lines[k].column = column
		}
		n = end
	}
}

// EqualTokens checks that two texts differ only in blanks and in the case of keywords.
func EqualTokens(a, b string) error {
	x, y := &formatter{}, &formatter{}
	if err := x.read("", a); err != nil {
		return err
	}
	if err := y.read("", b); err != nil {
		return err
	}
	same := len(x.list) == len(y.list)
	for i := 0; same && i < len(x.list); i++ {
		p, q := x.list[i], y.list[i]
		same = p.kind == q.kind && p.comment == q.comment && (p.text == q.text || p.kind == Word && unicode15.EqualFold(p.text, q.text))
	}
	if !same {
		return fmt.Errorf("the file was not formatted, because that would change its meaning")
	}
	return nil
}
