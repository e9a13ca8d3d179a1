package sourcemerge

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Input has the three sources of a merge. Each of them compiles, except that Base is empty if both sides created the contract.
type Input struct {
	Base, Ours, Theirs string
	// BaseVersion is the number that Base had where Theirs replaced it, or 0. OursVersion is the number of Ours.
	BaseVersion, OursVersion int
	// Version returns the source of an earlier version of ours. It returns false if the merge must not read more.
	Version func(number int) (source string, ok bool)
	// Columns returns the names of the stored columns of a table that ours has added and removed since the base.
	Columns func(table string) (added, removed []string)
}

// Result is a merged source. It is valid only if there are no conflicts.
type Result struct {
	Source       string
	Conflicts    []string // each says what is wrong with one part, such as "both changed action pay"
	Ours, Theirs []Edit   // the parts of Source that only one side has written
	Migration    string   // the block of theirs that runs in the deploy of Source, or ""
}

// Edit is a part that one side has added or changed.
type Edit struct {
	Name string // such as "action pay"
	SQL  string // for a column or a constraint, it begins with the name of the table
}

// Merge merges the changes from Base to Theirs into Ours.
func Merge(in Input) Result {
	m := &merger{Input: in, earlier: map[int]map[string]*part{}}
	base, ours, theirs := parse(in.Base), parse(in.Ours), parse(in.Theirs)
	if in.Base == "" {
		base = nil
	}
	ours, theirs = m.migrations(base, ours, theirs)
	merged := m.list(base, ours, theirs, "")
	m.keepHidden(ours, theirs, merged)
	m.Source = join(merged, 0)
	return m.Result
}

// keepHidden finds the tables that have read rules on both sides, but would have none after the merge, and so be open to all.
func (m *merger) keepHidden(ours, theirs, merged []*part) {
	groups := func(list []*part) map[string]bool {
		return slicesx.Set(slicesx.Map(list, func(p *part) string { return p.group }))
	}
	there, left := groups(theirs), groups(merged)
	for _, p := range ours {
		if table, isRule := strings.CutPrefix(p.group, readRuleGroup); isRule && there[p.group] && !left[p.group] {
			m.conflict("together they remove all read rules of " + table)
		}
	}
}

type merger struct {
	Input
	Result
	earlier map[int]map[string]*part // by version of ours and key
}

func (m *merger) conflict(text string) {
	if !slices.Contains(m.Conflicts, text) {
		m.Conflicts = append(m.Conflicts, text)
	}
}

// list merges the statements of a source, or the columns or constraints of the table within.
func (m *merger) list(base, ours, theirs []*part, within string) (merged []*part) {
	b, o, t := index(base), index(ours), index(theirs)
	m.groups(base, ours, theirs)
	for _, key := range order(base, ours, theirs) {
		if p := m.part(b[key], o[key], t[key], within); p != nil {
			merged = append(merged, p)
		}
	}
	return merged
}

// order returns the keys of both sides in the order of ours, or in that of theirs if theirs has moved parts. A key that only the
// other side has goes before the next part of the base that follows it there, or else to the end.
func order(base, ours, theirs []*part) (keys []string) {
	b := index(base)
	shared := func(list []*part, with map[string]*part) []string {
		return slices.DeleteFunc(slicesx.Map(list, func(p *part) string { return p.key }), func(key string) bool { return with[key] == nil })
	}
	first, second := ours, theirs
	if !slices.Equal(shared(base, index(theirs)), shared(theirs, b)) {
		first, second = theirs, ours
	}
	has, before, waiting := index(first), map[string][]string{}, []string(nil)
	for _, p := range second {
		if has[p.key] == nil {
			waiting = append(waiting, p.key)
		} else if b[p.key] != nil || p.key == endKey {
			before[p.key], waiting = append(before[p.key], waiting...), nil
		}
	}
	for _, p := range first {
		keys = append(append(keys, before[p.key]...), p.key)
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(append(keys, waiting...), func(key string) bool {
		again := seen[key]
		seen[key] = true
		return again
	})
}

// groups finds the unnamed parts that both sides have removed, but have replaced differently.
func (m *merger) groups(base, ours, theirs []*part) {
	b, o, t := index(base), index(ours), index(theirs)
	added := func(list []*part) map[string][]string {
		keys := map[string][]string{}
		for _, p := range list {
			if p.group != "" && b[p.key] == nil && (o[p.key] == nil || t[p.key] == nil) {
				keys[p.group] = append(keys[p.group], p.key)
			}
		}
		return keys
	}
	here, there := added(ours), added(theirs)
	for _, p := range base {
		if p.group != "" && o[p.key] == nil && t[p.key] == nil && len(here[p.group])+len(there[p.group]) > 0 {
			m.conflict("both changed " + p.name)
		}
	}
}

// part merges one part. Each argument and the result are nil if that source lacks the part.
func (m *merger) part(b, o, t *part, within string) *part {
	base, ours, theirs := b.canonical(), o.canonical(), t.canonical()
	switch {
	case b != nil && o != nil && t != nil && b.table != nil && b.body != o.body && b.body != t.body:
		return m.table(b, o, t)
	case b == nil && ours == theirs && o.table != nil && o.body != t.body: // the comments of its columns must agree, too
		return m.table(withoutComments(t), o, t)
	case ours == theirs, theirs == base, ours != base && m.made(o, base, theirs):
		if b != nil && t != nil && o != nil && o.body == b.body { // theirs has changed at most comments, blanks or the order of columns
			return m.withComments(t, b, o)
		}
		if ours != theirs && ours != base {
			m.Result.Ours = append(m.Result.Ours, edits(b, o, within)...)
		}
		return m.withComments(o, b, t)
	case ours == base:
		m.Result.Theirs = append(m.Result.Theirs, edits(b, t, within)...)
		return m.withComments(t, b, o)
	case b == nil:
		m.conflict("both added a different " + t.name)
	case o == nil:
		m.conflict("it changes " + t.name + ", which does not exist here")
	case t == nil:
		m.conflict("it removes " + o.name + ", which was changed here")
	default:
		m.conflict("both changed " + o.name)
	}
	return o
}

// maxLookBack is the number of earlier versions in which made looks for a change.
const maxLookBack = 64

// made tells whether ours has made the change of theirs to a part, and has changed the part further since without dropping it.
func (m *merger) made(ours *part, base, theirs string) bool {
	if ours == nil || theirs == "" || strings.HasPrefix(ours.code, "dropped column ") {
		return false
	}
	for number := m.OursVersion - 1; number > max(m.OursVersion-1-maxLookBack, 0); number-- {
		switch m.version(number)[ours.key].canonical() {
		case theirs:
			return true
		case base:
			return false
		}
	}
	return false
}

// version returns the parts of a version of ours by their keys.
func (m *merger) version(number int) map[string]*part {
	if m.earlier[number] == nil {
		if text, ok := m.Version(number); ok {
			m.earlier[number] = index(parse(text).withPieces())
		}
	}
	return m.earlier[number]
}

// table merges a table that both sides have changed.
func (m *merger) table(b, o, t *part) *part {
	base, ours, theirs := b.table, o.table, t.table
	merged := table{
		head:        *m.part(&base.head, &ours.head, &theirs.head, ""),
		columns:     m.list(base.columns, ours.columns, theirs.columns, ours.name+" "+theirs.name),
		constraints: m.list(base.constraints, ours.constraints, theirs.constraints, ours.name+" "+theirs.name),
		tail:        *m.part(&base.tail, &ours.tail, &theirs.tail, ""),
	}
	p := *o
	p.body = join(merged.parts(), len(merged.columns)+len(merged.constraints)-1)
	return m.withComments(&p, b, t)
}

// withoutComments returns a table with the columns of p, but without comments around it or after its columns.
func withoutComments(p *part) *part {
	t := *p.table
	t.columns = slicesx.Map(t.columns, func(column *part) *part {
		bare := *column
		bare.trail = commaMark
		return &bare
	})
	return &part{table: &t}
}

// edits describes what a side has added to a part or changed in it. Either part may be nil.
func edits(base, side *part, within string) (list []Edit) {
	switch {
	case side == nil || side.block != 0:
		return nil
	case base == nil || side.table == nil:
		return []Edit{{side.name, strings.TrimSpace(within + " " + side.body)}}
	}
	was := index(base.table.parts())
	for _, p := range slices.Concat(side.table.columns, side.table.constraints) {
		if was[p.key].canonical() != p.code {
			list = append(list, edits(nil, p, side.table.name)...)
		}
	}
	return list
}

// withComments returns the part that has won, with the changes that the other side has made to the comments.
func (m *merger) withComments(won, base, other *part) *part {
	if won == nil || other == nil || other.text() == base.text() {
		return won
	}
	p, was := *won, cmp.Or(base, &part{})
	if p.lead == was.lead {
		p.lead = other.lead
	}
	switch mine, yours := comments(p.trail), comments(other.trail); {
	case slices.Equal(mine, yours), slices.Equal(yours, comments(was.trail)):
	case slices.Equal(mine, comments(was.trail)):
		p.trail = other.trail
	case strings.Contains(p.trail, commaMark): // such a comment may give the unit of a column
		m.conflict("both changed the comment after " + p.name)
	}
	known := slicesx.Set(slices.Concat(comments(was.text()), comments(p.text())))
	for _, comment := range comments(other.text()) {
		if !known[comment] {
			indent := p.lead[strings.LastIndexByte(p.lead, '\n')+1:]
			if strings.TrimSpace(indent) != "" || !strings.Contains(p.lead, "\n") {
				indent, p.lead = "", strings.TrimLeft(p.lead+"\n", " ")
			}
			p.lead += comment + "\n" + indent
		}
	}
	return &p
}
