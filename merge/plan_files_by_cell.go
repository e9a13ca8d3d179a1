package merge

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell of a plain database is judged twice. What no choice can fix stops it before anybody resolves a conflict. The file
// itself is checked when the patch is written.

// judgeFilesByCell returns a finding for each file of a plan in which a check finds problems.
func judgeFilesByCell(plan Plan, check func(plan Plan, name string) ([]string, error)) (findings []finding.Finding, err error) {
	for _, name := range slices.Sorted(maps.Keys(plan.plain)) {
		m := plan.plain[name]
		if m.ours.Source == "" || m.theirs.Source == "" {
			continue
		}
		problems, err := check(plan, name)
		if err != nil && !errors.Is(err, wire.ErrErased) {
			return nil, err
		}
		if len(problems) > 0 {
			text := "a merge by cell would leave " + name + " in a wrong state: " + strings.Join(problems, "; ")
			findings = append(findings, finding.Finding{Kind: Misplaced, Text: text})
		}
	}
	return findings, nil
}

// problemsBeforeChoices is the first check.
func (p *Planner) problemsBeforeChoices(plan Plan, name string) ([]string, error) {
	m := plan.plain[name]
	f, err := p.files.FileNamed(name)
	if f == nil {
		return nil, err
	}
	merged, in, err := p.files.Merge(f, p.terms.Source, nil)
	switch {
	case err != nil:
		return nil, err
	case merged.FollowsRows:
		return []string{"rows, columns or tables have other keys or names on the two sides"}, nil
	case slices.Equal(merged.Obstacles, []string{filemerge.CrosswiseObstacle}): // a merge by cell asks about the cells in which the bases differ
		return nil, nil
	case len(merged.Obstacles) > 0:
		return merged.Obstacles, nil
	case merged.MissesIndex:
		return []string{"a full-text index would lack the rows of an earlier merge"}, nil
	case hasMoreColumns(m.merged, merged.Schema):
		return []string{"a dropped column or table would come back"}, nil
	case p.terms.CanRestate && plan.asksWorseThan(name, merged):
		return []string{"it has conflicts that come only from earlier merges"}, nil
	case merged.Rows == in.Theirs.Rows:
		return nil, nil
	case len(merged.Problems) > 0 || m.ours.Source == m.theirs.Source:
		return merged.Problems, nil
	}

	flaws, err := merged.NewFlaws(m.ours, m.theirs)
	return flawTexts(slices.DeleteFunc(flaws, func(flaw plaindb.Flaw) bool { return !flaw.InSchema })), err
}

// hasMoreColumns tells whether a schema has a table or a column that another one lacks.
func hasMoreColumns(schema, other *plaindb.Schema) bool {
	return slices.ContainsFunc(schema.Tables, func(t *plaindb.Table) bool {
		same := other.Table(t.Name)
		return !t.Internal && (same == nil || len(t.Columns) > len(same.Columns))
	})
}

// asksWorseThan tells whether the plan has more conflicts in a file than its merged version has. Conflicts also count if a transaction has
// run on both sides, because the engine cannot always tell what a choice means for that.
func (p Plan) asksWorseThan(name string, merged plainmerge.Result) bool {
	conflicts := 0
	for _, row := range p.Rows {
		if row.Contract == name {
			conflicts += len(row.Conflicts)
		}
	}
	hasRunTwice := slices.ContainsFunc(p.seen, func(r sqlcontract.SeenRow) bool { return !r.Overrules.IsZero() })
	needsChoice := conflicts > 0 || len(merged.Orphans) > 0
	return conflicts > len(merged.Conflicts) || needsChoice && hasRunTwice
}

// DecidePatched returns the findings that forbid a merge by cell, after Plan.Write has written its patch in s. Where the schemas are equal,
// the engine has checked all that the merge can break.
func (p *Planner) DecidePatched(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	if p.terms.AllowChanged {
		return nil, nil
	}
	if violations, err := p.accountForPatch(s, plan); err != nil || len(violations) > 0 {
		return publish(violations), err
	}
	_, patch := s.Last()
	broken, err := judgeFilesByCell(plan, func(plan Plan, name string) ([]string, error) {
		m := plan.plain[name]
		if m.ours.Source == m.theirs.Source {
			return nil, nil
		}
		changes := Net(append(slices.Clip(plan.Outcomes), Outcome{Changes: patch}))
		merged, err := filemerge.WithChanges(plaindb.Version{Schema: m.merged, Rows: m.ours.Rows}, changes)
		if err != nil {
			return nil, err
		}
		flaws, err := merged.NewFlaws(m.ours, m.theirs)
		return flawTexts(flaws), err
	})
	return publish(broken), err
}

func flawTexts(flaws []plaindb.Flaw) []string {
	return slicesx.Map(flaws, func(flaw plaindb.Flaw) string { return flaw.Text })
}
