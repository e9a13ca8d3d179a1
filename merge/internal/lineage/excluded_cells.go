package lineage

import (
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An earlier merge into main has excluded an edit of the branch, and the branch still has it. A later merge has no step for that edit,
// because main has its block. So a row that is copied from the branch would bring its values unnoticed. This file finds them.

// ExcludedCells returns the changes of a row on the source that earlier merges have kept out of the target, newest first. It reads only
// the history that this replica has.
func (s *Side) ExcludedCells(row tablerow.Row) (cells []tablerow.CellChange, err error) {
	writes, err := s.WritesOfRow(s.Source, row.Key)
	if err != nil && !history.IsUnavailable(err) {
		return nil, err
	}

	for _, write := range writes {
		isExcluded, err := s.hasExcluded(write)
		if err != nil {
			return nil, err
		}
		if !isExcluded {
			continue
		}
		updated, err := s.updatedCells(write, row)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		cells = append(cells, updated...)
	}
	return cells, nil
}

// hasExcluded tells whether the target has the block of a call, but not its effect.
func (s *Side) hasExcluded(write Write) (bool, error) {
	if write.Header.Kind != sqlcontract.KindCall {
		return false, nil
	}
	hasRun, err := s.Past.HasRun(write.Id)
	if err != nil || hasRun {
		return false, err
	}
	return s.Past.History.IsAncestor(write.Block, s.Past.Target)
}

// updatedCells returns the cells of a row that a write has set.
func (s *Side) updatedCells(write Write, row tablerow.Row) ([]tablerow.CellChange, error) {
	block, err := s.Past.History.Read(write.Block)
	if err != nil {
		return nil, err
	}
	table, _, err := s.placeIn(block.State, row)
	if err != nil || table == nil {
		return nil, err
	}
	change, err := tablerow.ReadChange(table, write.RowChange)
	if err != nil {
		return nil, err
	}
	return change.UpdatedCells(), nil
}
