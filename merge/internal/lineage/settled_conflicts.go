package lineage

import (
	"bytes"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A choice on the source holds as long as the target has the value that the person saw when they chose, see settled.go. The plan then does
// not ask again, and in the end gives the cell the source's value. If main has changed the price once more, that is a new conflict. This
// file tells the two cases apart.

// IsSettled tells whether somebody on the source has chosen for a conflict, and the target still has the value that they saw.
func (s *Side) IsSettled(row tablerow.Row, c model.Conflict) (bool, error) {
	settled, err := s.SettledOnSource()
	if err != nil {
		return false, err
	}
	if _, ok := settled[string(row.Key)]; !ok {
		return false, nil
	}
	seen, present, err := s.SeenAndPresent(row)
	if err != nil {
		return false, tablerow.IgnoreUnreadable(err)
	}
	if seen == nil && present == nil {
		isDeleted, err := s.HasDeletedAgain(s.Source, row.Key)
		return !isDeleted, err
	}
	if c.Column == model.WholeRow || seen == nil || present == nil {
		return tablerow.Same(seen, present), nil
	}
	mayBeCopy, err := s.MayHaveCopiedEdit(row, c.Column)
	return !mayBeCopy && sqlcontract.SameCell(seen[c.Column], present[c.Column]), err
}

// SeenAndPresent returns a row of the target as the source last saw it and as the head has it, in the columns of row.Table.
func (s *Side) SeenAndPresent(row tablerow.Row) (seen, present []any, err error) {
	base, head, err := s.States(s.Source)
	if err != nil {
		return nil, nil, err
	}
	if seen, err = s.RowIn(base, row); err != nil {
		return nil, nil, err
	}
	if seen, err = s.withPickedWrites(seen, row); err != nil {
		return nil, nil, err
	}
	present, err = s.RowIn(head, row)
	return seen, present, err
}

// MayHaveCopiedEdit tells whether a cell is in a column that the target's head lacks, and the target has changed the row since the source
// saw it. The source may then fill the cell from a value that it has not seen.
func (s *Side) MayHaveCopiedEdit(row tablerow.Row, cell int) (bool, error) {
	head, err := s.Past.History.Read(s.Past.Target)
	if err != nil {
		return false, err
	}
	atHead, err := s.rowPlaceIn(head.State, row)
	if atHead.table == nil || err != nil || atHead.cells[cell] >= 0 {
		return false, err
	}
	row.Table, row.Key = atHead.table, atHead.key
	seen, present, err := s.SeenAndPresent(row)
	return !tablerow.Same(seen, present), tablerow.IgnoreUnreadable(err)
}

// RevokesDeletion tells whether a conflict is about the deletion of a row that a choice on the source has brought back.
func (s *Side) RevokesDeletion(row tablerow.Row, c model.Conflict) (bool, error) {
	if c.Kind != model.KindRow || row.Theirs != nil || row.Ours == nil {
		return false, nil
	}
	settled, err := s.SettledOnSource()
	if err != nil {
		return false, err
	}
	if _, ok := settled[string(row.Key)]; !ok {
		return false, nil
	}
	chosen, err := s.RowOnSource(row)
	return chosen != nil, tablerow.IgnoreUnreadable(err)
}

// FollowsChoices tells whether restating can keep all choices of the source. It cannot where the target has changed a row again that a merge by
// cell has settled, because the chosen value may be in no transaction.
func (s *Side) FollowsChoices() (bool, error) {
	settled, err := s.SettledOnSource()
	if err != nil || len(settled) == 0 {
		return false, err
	}
	base, head, err := s.States(s.Source)
	if err != nil {
		return false, err
	}
	for key, by := range settled {
		seen, _, err := base.Get([]byte(key))
		if err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
		present, _, err := head.Get([]byte(key))
		if err != nil {
			return false, tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
		}
		if by.Transaction.IsZero() && !bytes.Equal(seen, present) {
			return false, nil
		}
	}
	return true, nil
}

// HasDeleted tells whether the target has deleted the very row that the source has in row.Theirs, after the source had picked it. present is
// the row at the target's head.
func (s *Side) HasDeleted(row tablerow.Row, present []any) (bool, error) {
	if present != nil || row.Theirs == nil {
		return false, nil
	}
	writes, err := s.UnseenWrites(s.Source, row.Key)
	if err != nil || len(writes) == 0 {
		return false, err
	}
	deleted, err := tablerow.Decode(row.Table, writes[0].Old)
	return tablerow.Same(deleted, row.Theirs), tablerow.IgnoreUnreadable(err)
}
