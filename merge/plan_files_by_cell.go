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

// A merge by cell matches the rows of a plain database, here called a file, only by key and column name. If one side has renamed a column
// or changed a key, the result can be valid and still wrong. This file compares the plan with the merge of package filemerge, which follows
// such changes. What no choice can fix stops the merge before anybody resolves a conflict.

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
	f, err := p.files.NewFile(name)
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

func flawTexts(flaws []plaindb.Flaw) []string {
	return slicesx.Map(flaws, func(flaw plaindb.Flaw) string { return flaw.Text })
}
