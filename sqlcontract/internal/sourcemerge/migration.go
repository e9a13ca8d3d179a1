package sourcemerge

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// migrations prepares the MIGRATION blocks of both sides for the merge. The block that ran in the deploy of theirs gets the number
// of ours, or is left out if ours has run it, too. No other block may run now or in a later deploy.
func (m *merger) migrations(base, ours, theirs source) (source, source) {
	known := index(slices.Concat(base, ours))
	var active *part
	at := 0
	for i, p := range theirs {
		switch {
		case p.block == 0:
		case p.block == m.BaseVersion:
			active, at, theirs[i] = p, i, m.adapted(p)
		case p.block >= m.OursVersion && known[p.key] == nil:
			m.conflict(p.name + " did not run in its deploy, but would run here")
		}
	}
	if active != nil {
		ours = slices.DeleteFunc(ours, func(p *part) bool { return p.key == active.key && p.block >= m.OursVersion })
		if effect := effectOf(active); effect != "" && m.timesRun(ours, effect) > timesIn(base, effect, m.BaseVersion) {
			theirs = slices.Delete(theirs, at, at+1)
		} else {
			m.Migration = active.body
		}
	}
	if p := slicesx.Find(ours, func(p *part) bool { return p.block == m.OursVersion }); p != nil {
		m.conflict(p.name + " of the current version would run, too")
	}
	return ours, theirs
}

// timesIn counts the blocks with an effect for the versions before a number.
func timesIn(s source, effect string, before int) (n int) {
	for _, p := range s {
		if p.block > 0 && p.block < before && effectOf(p) == effect {
			n++
		}
	}
	return n
}

// timesRun counts the blocks of ours that have an effect and have run.
func (m *merger) timesRun(ours source, effect string) int {
	return timesIn(slices.DeleteFunc(slices.Clone(ours), func(p *part) bool {
		return p.block == 0 || p.block >= m.OursVersion || effectOf(p) != effect || p.block+1 < m.OursVersion && m.version(p.block + 1)[p.key] == nil
	}), effect, m.OursVersion)
}

// effectOf returns the statements of a block in canonical form, without the columns that it only copies.
func effectOf(p *part) string {
	ed := sqltext.NewEditor("", p.body)
	editCopies(ed, func(c *sqltext.Copy) { c.Remove(func(string) bool { return true }) })
	words := sqltext.Significant(ed.Edited())
	return strings.Join(words[min(5, len(words)-2):len(words)-2], " ") // between MIGRATION FROM n AS BEGIN and END;
}

// adapted returns a block of theirs for the version of ours. It also copies the columns that ours has added.
func (m *merger) adapted(p *part) *part {
	ed := sqltext.NewEditor("", p.body)
	ed.Replace(2, 3, strconv.Itoa(m.OursVersion))
	editCopies(ed, func(c *sqltext.Copy) {
		added, removed := m.Columns(c.Table)
		c.Remove(func(column string) bool { return slices.Contains(removed, column) })
		for _, column := range added {
			if !slices.ContainsFunc(c.Columns, func(have string) bool { return aergosql.NameOf(have) == column }) {
				c.Columns, c.Values = append(c.Columns, aergosql.Name(column)), append(c.Values, aergosql.Name(column))
			}
		}
	})
	q := *p
	q.body, q.block = ed.Edited(), m.OursVersion
	q.code = sqltext.Canonical(q.body)
	q.key = "active " + q.code
	return &q
}

// editCopies lets edit change each statement of a block that copies the rows of a table from its old version.
func editCopies(ed *sqltext.Editor, edit func(*sqltext.Copy)) {
	for i := range ed.Tokens {
		if c, ok := sqltext.ReadCopy(ed, i); ok {
			before := c.String()
			if edit(&c); c.String() != before {
				ed.Replace(i, c.End, c.String())
			}
		}
	}
}
