package importer

import (
	"cmp"
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/listkey"
)

// The key that a script gets is a guess from names alone, see guessKey. Package listkey looks at the values of all columns, for a person to choose.

// A KeyProposal has the possible keys of a new table, each of which has a different value in every row.
type KeyProposal struct {
	Candidates []KeyCandidate // the best one first
	Likely     []string       // the first candidate, or nil if it is better to number the rows
	Guessed    []string       // the key of the draft, or nil if it numbers the rows
}

// A KeyCandidate is a possible key.
type KeyCandidate struct {
	Columns  []string
	Examples []string
}

// IsGuessed tells whether the draft has the likely key.
func (p *KeyProposal) IsGuessed() bool { return slices.Equal(p.Likely, p.Guessed) }

// ProposeKeys sets the Proposal of each new table for which the user has named no key, and which has a possible one.
func (f *File) ProposeKeys(ctx context.Context) error {
	for _, t := range f.Draft.Tables {
		if t.guessed == "" {
			continue
		}
		if err := f.proposeKey(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

func (f *File) proposeKey(ctx context.Context, t *Table) error {
	proposal := &KeyProposal{}
	columns := t.Columns
	list := listkey.Table{Name: t.Name}
	if t.Counted() {
		columns = columns[1:]
	} else {
		proposal.Guessed = t.Key
		list.Checked = []int{t.index(t.Key[0])}
	}
	for _, c := range columns {
		list.Columns = append(list.Columns, cmp.Or(c.From, c.Name))
		list.Kinds = append(list.Kinds, t.keyKind(c))
	}
	list.Scan = func(visit func([]string) error) error {
		texts := make([]string, len(columns))
		return f.source.scan(t, func(_ int64, row []cell) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			for i, v := range row[len(row)-len(texts):] {
				texts[i] = v.text
			}
			return visit(texts)
		})
	}

	candidates, err := listkey.Propose(list)
	if err != nil || len(candidates) == 0 {
		return err
	}

	for _, c := range candidates {
		key := slicesx.Map(c.Columns, func(i int) string { return columns[i].Name })
		proposal.Candidates = append(proposal.Candidates, KeyCandidate{Columns: key, Examples: slicesx.Map(c.Examples, short)})
	}
	if candidates[0].IsLikely {
		proposal.Likely = proposal.Candidates[0].Columns
	}
	t.Proposal = proposal
	return nil
}

// keyKind returns what the type of a sheet's column means for a key.
func (t *Table) keyKind(c Column) listkey.Kind {
	switch kind := c.kind(); {
	case c.isAmount():
		return listkey.Amount
	case kind == sqlvalue.Integer:
		return listkey.Whole
	case kind == sqlvalue.UUID:
		return listkey.UUID
	case kind.HasDay() && kind != sqlvalue.Date:
		return listkey.Moment
	case kind == sqlvalue.Date, t.sheet.HasDates(c.field):
		return listkey.Day
	case kind == sqlvalue.Text:
		return listkey.Text
	}
	return listkey.Other
}
