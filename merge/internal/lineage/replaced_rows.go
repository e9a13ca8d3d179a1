package lineage

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/verdict"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides insert a different customer 7, and somebody resolves the conflict. The merge then keeps the target's row, or writes the
// source's values over it, which looks like an ordinary update. Later edits of the row that has lost must not change the one that has won.
// This file finds such choices in the history of the target.

// HasReplaced tells whether a choice on the target has put another row in the place of one that the author of a block knew.
func (s *Side) HasReplaced(block objectstore.Hash, key []byte) (bool, error) {
	writes, err := s.UnseenWrites(block, key)
	if err != nil {
		return false, err
	}
	for _, write := range writes {
		if isUpdate := len(write.Old) > 0 && len(write.New) > 0; !isUpdate {
			continue
		}
		if replaces, err := s.ReplacesRow(write.Header, key); err != nil || replaces {
			return replaces, err
		}
	}
	return false, nil
}

// ReplacesRow tells whether a transaction restates an edit that was made for another row with the same key. Its change is then a choice
// between the two rows. That is so if the original has inserted its row, if the target has reused the key, or if it has rejected that row
// before.
func (s *Side) ReplacesRow(h sqlcontract.Header, key []byte) (bool, error) {
	write, err := s.originalWrite(h, key)
	if write == nil || write.Inserts() {
		return write != nil, err
	}
	if reused, err := s.IsReused(write.Block, key); err != nil || reused {
		return reused, err
	}
	insert, err := s.LastWrite(write.Block, key, Write.Inserts)
	if insert == nil {
		return false, err
	}
	return s.HasRejected(*insert, key)
}

// HasRejected tells whether somebody has chosen the target's row instead of the one that a transaction, or its original, inserts.
func (s *Side) HasRejected(insert Write, key []byte) (bool, error) {
	for _, id := range slices.Compact([]objectstore.Hash{insert.Id, insert.OriginalID()}) {
		verdicts, err := s.Past.Restatements(id, objectstore.Hash{})
		if err != nil {
			return false, err
		}
		if !slices.ContainsFunc(verdicts, func(r history.Restatement) bool { return r.Text == verdict.RestatedWithChoicesText }) {
			continue
		}
		arrived, err := s.LastWrite(s.Past.Target, key, func(write Write) bool { return write.Id != id && write.OriginalID() == id })
		return arrived == nil, err
	}
	return false, nil
}

// Arrival returns the write that has put the row which a block has under a key there, or nil. That is an insertion, or an update that
// restates one: a choice has then put the inserted row in the place of another.
func (s *Side) Arrival(block objectstore.Hash, key []byte) (*Write, error) {
	var failure error
	bringsRow := func(write Write) bool {
		if write.Inserts() || len(write.New) == 0 {
			return write.Inserts()
		}
		original, err := s.originalWrite(write.Header, key)
		failure = errors.Join(failure, err)
		return original != nil && original.Inserts()
	}
	write, err := s.LastWrite(block, key, bringsRow)
	if err := errors.Join(failure, err); err != nil {
		return nil, err
	}
	return write, nil
}

// originalWrite returns the change of a row by the edit that a transaction restates, or nil.
func (s *Side) originalWrite(h sqlcontract.Header, key []byte) (*Write, error) {
	original, restates := h.Restates()
	if !restates {
		return nil, nil
	}
	places, err := s.Past.Places(original.Transaction)
	if err != nil {
		return nil, err
	}
	for _, place := range places {
		write, err := s.LastWrite(place, key, func(Write) bool { return true })
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return nil, err
		}
		if write != nil && write.Id == original.Transaction {
			return write, nil
		}
	}
	return nil, nil
}

// HasDeclined tells whether the target has excluded a transaction, or restated one with choices, in a merge that the source has not seen.
// If not, the target has rejected no row since.
func (s *Side) HasDeclined() (bool, error) {
	if s.declined != nil {
		return *s.declined, nil
	}
	isDeclined := func(r sqlcontract.Receipt) bool {
		return verdict.IsOmission(r) || verdict.Restated(r) && r.Said.Text == verdict.RestatedWithChoicesText
	}

	declined := false
	err := s.Past.EachMerge(s.Past.Target, s.Source, func(b branch.Block, record branch.MergeRecord) error {
		texts, err := s.Past.ExclusionsIn(b, record, isDeclined)
		declined = declined || len(texts) > 0
		return err
	})
	if err != nil {
		return false, err
	}
	s.declined = &declined
	return declined, nil
}
