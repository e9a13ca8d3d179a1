package changelog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Words has the names with which changes are described. All results are plain text.
type Words struct {
	Person func(account string) string
	Table  func(contractAndTable string) string
	// BranchOf returns the name of the branch on which a block was made, or "" if the reader cannot know it.
	BranchOf func(block objectstore.Hash) string
	Requests []mergerequest.Request // the merged ones, the newest first
}

// A Sentence says who has done what.
type Sentence struct {
	Person  string // empty if Text needs none
	Text    string
	Failed  bool
	Message string   // of the person, unless Text has it
	Details []string // what else the line has done
}

// Line describes a line. Its import or its file comes first, because the other changes only prepare that.
func (w Words) Line(l Line) Sentence {
	lead := l.lead()
	s := w.change(l, lead)
	for i, c := range l.changes {
		if i != lead {
			s.Details = append(s.Details, w.detail(c, l.changes[lead], l.Branch))
		}
	}
	if l.more > 0 {
		s.Details = append(s.Details, "and "+w.count(l.more, "more call"))
	}
	return s
}

// Changes describes each change of a line by itself, but not those that only prepare or complete an import.
func (w Words) Changes(l Line) []Sentence {
	lead := l.lead()
	sentences := []Sentence{w.change(l, lead)}
	for i, c := range l.changes {
		if i != lead && !slices.ContainsFunc(l.changes, c.setsUp) {
			sentences = append(sentences, w.change(l, i))
		}
	}
	if l.more > 0 {
		sentences = append(sentences, Sentence{Text: "and " + w.count(l.more, "more call")})
	}
	return sentences
}

// change describes the change at an index of a line.
func (w Words) change(l Line, index int) Sentence {
	c := l.changes[index]
	if c.kind == imported {
		c.origin = slicesx.Find(l.changes, func(setup Change) bool { return setup.setsUp(c) }).origin
	}
	s := w.sentence(c, w.phrase(c, l.Branch))
	if upstream := w.pulledBranch(l); upstream != "" { // its rows are those of the branch itself, once more
		s, c.rows = w.sentence(c, "updated "+l.Branch+" from "+upstream), rowCounts{}
	}

	isProposedByRequest := c.kind == merged && strings.Replace(s.Message, ":", ",", 1) == "Merge "+w.source(c.source, l.Branch)
	if isProposedByRequest { // it only repeats the sentence
		s.Message = ""
	}

	rowsAreDetail := slices.Contains([]kind{merged, picked, deployed, action}, c.kind)
	if rowsAreDetail && c.rows.total() > 0 {
		s.Details = append(s.Details, w.rows(c.rows))
	}
	if c.excluded > 0 {
		s.Details = append(s.Details, w.count(c.excluded, "call")+" left out")
	}
	return s
}

// pulledBranch returns the upstream of a merge that has replayed its own branch on top of that, as a pull does. Otherwise it returns "".
func (w Words) pulledBranch(l Line) string {
	if !l.IsMerge() || w.BranchOf(l.changes[0].source) != l.Branch {
		return ""
	}
	if upstream := w.BranchOf(l.Parents[0]); upstream != l.Branch {
		return upstream
	}
	return ""
}

// source names what a merge into a branch has brought: the oldest request that has asked for it, or else its branch.
func (w Words) source(block objectstore.Hash, into string) string {
	for _, q := range slices.Backward(w.Requests) {
		if q.Source == block.String() && q.Into == into {
			return fmt.Sprintf("request %d, %s", q.Number, human.Subject(q.Title))
		}
	}
	if name := w.BranchOf(block); name != "" {
		return "the branch " + name
	}
	return "a branch"
}

// Cell describes a change of one row, which needs no numbers and no table.
func (w Words) Cell(c Change) Sentence {
	switch c.kind {
	case edit:
		return w.sentence(c, "edited the row")
	case imported:
		return w.sentence(c, "imported "+cmp.Or(c.file(), "a file"))
	case deployed:
		return w.sentence(c, "changed the table")
	case merged:
		return w.sentence(c, "merged a branch")
	case reverted:
		return w.sentence(c, "reverted a change")
	}
	return w.sentence(c, w.phrase(c, ""))
}

func (w Words) sentence(c Change, text string) Sentence {
	s := Sentence{Text: text, Failed: c.failed}
	if c.person == "" {
		s.Text = strings.ToUpper(text[:1]) + text[1:]
	} else {
		s.Person = w.Person(string(c.person))
	}
	if c.file() == "" {
		s.Message = human.Subject(c.message)
	}
	return s
}

// detail describes a change beside the main one of its line.
func (w Words) detail(c, main Change, branch string) string {
	text := w.phrase(c, branch)
	if c.person != main.person {
		text = w.Person(string(c.person)) + " " + text
	}
	if c.message != main.message && c.message != "" {
		text += " “" + human.Subject(c.message) + "”"
	}
	return text
}

// fileMessage is the message that the import page proposes.
var fileMessage = lazyregexp.New(`^Import (.{1,90}\.[A-Za-z]\w{1,6})$`)

// file returns the name of an imported file, if the message has it.
func (c Change) file() string {
	match := fileMessage().FindStringSubmatch(c.message)
	if c.kind != imported || match == nil {
		return ""
	}
	return human.Clean(match[1])
}

// phrase returns what follows the name of the person.
func (w Words) phrase(c Change, branch string) string {
	if c.failed {
		return w.attempt(c) + ", which was refused"
	}
	switch c.kind {
	case edit:
		return w.editPhrase(c)
	case imported:
		return w.importPhrase(c)
	case deployed:
		return list(w.schemaPhrases(c), ", ")
	case action:
		return "ran " + w.calls(c)
	case savedFile:
		return "saved " + w.files(c)
	case deletedFile:
		return "deleted " + w.files(c)
	case granted, revoked:
		return w.rolePhrase(c)
	case reverted:
		return "reverted a change: " + w.rows(c.rows)
	case merged:
		return "merged " + w.source(c.source, branch)
	case picked:
		return "copied changes from another branch"
	case began:
		return "created the ledger"
	case unseen:
		return "no change that you can see"
	case missing:
		return "a change that this replica does not have"
	}
	if c.calls == 0 {
		return "an empty block"
	}
	return "recorded the time"
}

func (w Words) attempt(c Change) string {
	switch c.kind {
	case action:
		return "tried " + w.calls(c)
	case deployed:
		return "tried to change the definition of " + c.contract
	case reverted:
		return "tried to revert a change"
	}
	return "tried to edit " + c.contract
}

func (w Words) editPhrase(c Change) string {
	switch {
	case c.rows.total() == 0:
		return "made an edit in " + c.contract + " that changed no row"
	case c.rows.uncounted > 0:
		return "changed " + w.count(c.rows.total(), "row") + " in " + c.contract
	case len(c.rows.tables) > 1:
		return "edited " + w.rows(c.rows)
	}

	t := c.rows.tables[0]
	rows := w.count(c.rows.total(), "row")
	switch c.rows.total() {
	case t.Added:
		return "added " + rows + " to " + w.tableOf(t)
	case t.Changed:
		return "changed " + rows + " of " + w.tableOf(t)
	case t.Removed:
		return "removed " + rows + " from " + w.tableOf(t)
	}
	return "edited " + w.rows(c.rows)
}

func (w Words) importPhrase(c Change) string {
	file := cmp.Or(c.file(), human.Subject(c.origin), "a file")
	if c.rows.uncounted > 0 || len(c.rows.tables) == 0 {
		return "imported " + file + " into " + c.contract + ": " + w.count(c.rows.total(), "row")
	}
	first := c.rows.tables[0]
	if namesTable := strings.HasPrefix(file, first.Table+"."); namesTable && len(c.rows.tables) == 1 {
		return "imported " + file + ": " + countsOf(first)
	}
	return "imported " + file + " into " + w.rows(c.rows)
}

func (w Words) rolePhrase(c Change) string {
	if c.givesToTeam() {
		return "gave " + c.contract + " to the team"
	}
	if c.calls > 1 || c.subject == "" {
		verb := map[kind]string{granted: "granted ", revoked: "revoked "}[c.kind]
		return verb + w.count(c.calls, "role") + " in " + cmp.Or(c.contract, "a contract")
	}
	role := "the role " + human.Subject(c.subject) + " in " + c.contract
	if c.kind == granted {
		return "gave " + w.Person(string(c.grantee)) + " " + role
	}
	return "took " + role + " from " + w.Person(string(c.grantee))
}

func (w Words) calls(c Change) string {
	if c.calls == 1 {
		return human.BriefCall(c.subject)
	}
	return c.contract + "." + c.action + " " + w.count(c.calls, "time")
}

func (w Words) files(c Change) string {
	if c.calls > 1 || c.subject == "" {
		return w.count(c.calls, "file")
	}
	return "the file " + human.Subject(c.subject)
}

// rows returns counts such as "item: 20 new, 15 changed; sale: 1 new".
func (w Words) rows(r rowCounts) string {
	if r.uncounted > 0 || len(r.tables) == 0 {
		return w.count(r.total(), "row")
	}
	var tables []string
	for _, t := range r.tables {
		tables = append(tables, w.tableOf(t)+": "+countsOf(t))
	}
	return list(tables, "; ")
}

// countsOf returns counts such as "20 new, 15 changed".
func countsOf(t ledger.TableCount) string {
	var parts []string
	for i, n := range []int{t.Added, t.Changed, t.Removed} {
		if n > 0 {
			parts = append(parts, human.Grouped(n)+" "+[]string{"new", "changed", "removed"}[i])
		}
	}
	return strings.Join(parts, ", ")
}

func (w Words) tableOf(t ledger.TableCount) string {
	if t.Contract == ledger.FilesContract {
		return "the files"
	}
	return w.Table(t.Contract + "." + t.Table)
}

func (w Words) count(n int, one string) string { return human.Grouped(n) + " " + noun(n, one) }

func noun(n int, one string) string {
	if n == 1 {
		return one
	}
	return one + "s"
}

// list joins the first names, and counts the others.
func list(names []string, separator string) string {
	if len(names) <= maxNames {
		return strings.Join(names, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], separator), len(names)-maxNames)
}
