package lineage

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main and the branch have each added an artist 276 to a contract, and a merge has kept the branch's row as 277. The branch still calls it
// 276. So the record of the picked block claims where the row has gone, and this file reads these claims for later merges.

// PlacementsExtension is the key in MergeRecord.Extensions of a map from the position of a verdict to its PlacementClaims. The key is odd, so
// programs that do not know it ignore it.
const PlacementsExtension = 13

// A PlacementClaim names a placed row and its place by positions, because erasure does not clear a record.
type PlacementClaim struct {
	_        struct{} `cbor:",toarray"`
	Row      uint32   // among the changes that the verdict's transaction has in the block which the verdict names
	Distance uint64   // from the row's number to its new one; 0 if the row was joined
	Rival    *ChangePosition
	Follows  bool // see tablerow.Placement
}

// A ChangePosition names the change that has inserted the target's row with which another one was joined.
type ChangePosition struct {
	_                struct{} `cbor:",toarray"`
	Block            objectstore.Hash
	Transaction, Row uint32
}

// InsertionOf returns the position of the change that has inserted the target's row under a state key, or nil.
func (s *Side) InsertionOf(key []byte) (*ChangePosition, error) {
	insert, err := s.LastWrite(s.Past.Target, key, Write.Inserts)
	if insert == nil {
		return nil, err
	}
	changes, err := s.Blocks.Changes(insert.Block, insert.Position)
	if err != nil {
		return nil, err
	}
	row := slices.IndexFunc(changes, func(c sqlcontract.RowChange) bool { return bytes.Equal(c.Key, key) })
	return &ChangePosition{Block: insert.Block, Transaction: uint32(insert.Position), Row: uint32(row)}, nil
}

// A PlacedRow is a row of the source that an earlier merge has placed on the target.
type PlacedRow struct {
	tablerow.Placement
	KeyThere  []byte           // its state key on the source
	By        objectstore.Hash // the transaction that has inserted it there
	ClaimedIn objectstore.Hash // the block whose record has the claim
	// HeadThere is the source, or the branch from which a merge by cell has given it the row. Only PlacedRows sets it.
	HeadThere objectstore.Hash

	claim      PlacementClaim
	insertedIn objectstore.Hash // the block of By
}

// PlacedRows returns the rows of the source that merges on the target have placed, unless the source has seen those merges.
func (s *Side) PlacedRows() ([]PlacedRow, error) {
	return s.claimedRows(func(row *PlacedRow) (bool, error) {
		head, err := s.headThatHasFilled(s.Source, row.KeyThere, row.insertedIn)
		if err != nil {
			return false, err
		}
		row.HeadThere = head
		insert, err := s.LastWrite(head, row.KeyThere, func(write Write) bool { return write.Id == row.By })
		return insert != nil, err
	})
}

// RowsPlacedOnSource is PlacedRows for the rows of the target that merges on the source have placed.
func (s *Side) RowsPlacedOnSource() ([]PlacedRow, error) { return s.otherSide().PlacedRows() }

// ClaimsOfSource returns all rows that merges on the source have placed, unless the target has seen those merges.
func (s *Side) ClaimsOfSource() ([]PlacedRow, error) {
	return s.otherSide().claimedRows(func(*PlacedRow) (bool, error) { return true, nil })
}

// RowsPlacedApart returns the rows that merges on the source have placed, and that have reached the target in a restatement of its own. The
// target has other rows under their keys on the source.
func (s *Side) RowsPlacedApart() ([]PlacedRow, error) {
	return s.otherSide().claimedRows(func(row *PlacedRow) (bool, error) {
		isRestated, err := s.Past.HasRestated(row.By)
		if err != nil || !isRestated || row.Joins {
			return false, err
		}
		return s.HaveOtherOrigins(s.Source, s.Past.Target, row.Key)
	})
}

// claimedRows returns the selected rows of the claims that the target has and the source lacks. It skips a claim that is malformed, or
// whose blocks this replica lacks.
func (s *Side) claimedRows(selects func(*PlacedRow) (bool, error)) (rows []PlacedRow, err error) {
	if s.Source.IsZero() {
		return nil, nil
	}
	err = s.Past.EachMerge(s.Past.Target, s.Source, func(b branch.Block, record branch.MergeRecord) error {
		var claims map[uint64][]PlacementClaim
		data := record.Extensions[PlacementsExtension]
		if data == nil || record.Kind != branch.Picked || wire.Unmarshal(data, &claims) != nil {
			return nil
		}
		for i, v := range record.Verdicts {
			for _, claim := range claims[uint64(i)] {
				row, err := s.placedRow(v, claim, selects)
				if err != nil && !history.IsUnavailable(err) {
					return err
				}
				if row != nil {
					row.ClaimedIn = b.ID
					rows = append(rows, *row)
				}
			}
		}
		return nil
	})
	if history.IsUnavailable(err) {
		return rows, nil
	}
	return rows, err
}

// placedRow returns the row of a claim, or nil if the claim does not fit, or the row is not selected.
func (s *Side) placedRow(v branch.Verdict, claim PlacementClaim, selects func(*PlacedRow) (bool, error)) (*PlacedRow, error) {
	ran, err := s.Past.Find(v.Block, v.Transaction)
	if err != nil {
		return nil, err
	}
	changes, err := s.Blocks.Changes(v.Block, ran.Position)
	if err != nil || claim.Row >= uint32(len(changes)) {
		return nil, err
	}
	key := changes[claim.Row].Key
	row := &PlacedRow{KeyThere: key, By: v.Transaction, claim: claim, insertedIn: v.Block}
	row.Joins, row.Follows = claim.Rival != nil, claim.Follows
	if row.Key, err = s.placeOf(key, claim); row.Key == nil {
		return nil, err
	}
	if isSelected, err := selects(row); err != nil || !isSelected {
		return nil, err
	}
	return row, nil
}

// placeOf returns the state key to which a claim leads from another one, or nil if it does not fit.
func (s *Side) placeOf(key []byte, claim PlacementClaim) ([]byte, error) {
	if rival := claim.Rival; rival != nil {
		b, err := s.Past.History.Read(rival.Block)
		if err != nil || uint64(rival.Transaction) >= uint64(b.Transactions.Count) {
			return nil, err
		}
		changes, err := s.Blocks.Changes(rival.Block, int(rival.Transaction))
		if err != nil || rival.Row >= uint32(len(changes)) || !inOneTable(key, changes[rival.Row].Key) {
			return nil, err
		}
		return changes[rival.Row].Key, nil
	}

	_, cells, err := tablerow.SplitKey(key)
	if err != nil || len(cells) != 1 || !tablerow.IsNumber(cells[0]) {
		return nil, err
	}
	return tablerow.WithPrimaryKey(key, []any{cells[0].(int64) + int64(claim.Distance)})
}

func inOneTable(a, b []byte) bool {
	first, _, err := tablerow.SplitKey(a)
	if err != nil {
		return false
	}
	second, _, err := tablerow.SplitKey(b)
	return err == nil && first == second
}

// HoldsPlace tells whether no other row has taken the place of a placed row on the target.
func (s *Side) HoldsPlace(row PlacedRow) (bool, error) {
	head, err := s.headThatHasFilled(s.Past.Target, row.Key, row.ClaimedIn)
	if err != nil {
		return false, err
	}
	insert, err := s.LastWrite(head, row.Key, Write.Inserts)
	if insert == nil {
		return false, err
	}
	if rival := row.claim.Rival; rival != nil {
		return insert.Block == rival.Block && insert.Position == int(rival.Transaction), nil
	}
	return insert.OriginalID() == row.By, nil
}

// HasOtherRowAtOldKey tells whether the target is known to have another row under the key that the source uses for a placed row.
func (s *Side) HasOtherRowAtOldKey(row PlacedRow) (bool, error) {
	head, err := s.headThatHasFilled(s.Past.Target, row.KeyThere, row.ClaimedIn)
	if err != nil {
		return false, err
	}
	return s.HaveOtherOrigins(row.HeadThere, head, row.KeyThere)
}

// headThatHasFilled returns the block whose first-parent history tells which row a head has under a key. That is the head itself, unless a
// merge by cell has brought the block wanted, and has written the key. Such a merge takes over the keys of its source.
func (s *Side) headThatHasFilled(head objectstore.Hash, key []byte, wanted objectstore.Hash) (objectstore.Hash, error) {
	mayFill := func(write Write) bool { return write.Inserts() || write.Header.Kind == sqlcontract.KindPatch }
	for from := head; ; {
		write, err := s.LastWrite(from, key, mayFill)
		if write == nil || write.Header.Kind != sqlcontract.KindPatch {
			return head, err
		}
		block, err := s.Past.History.Read(write.Block)
		if err != nil {
			return head, err
		}
		bringsWanted, err := s.hasMerged(block, wanted)
		if err != nil {
			return head, err
		}

		switch {
		case bringsWanted:
			head, from = block.Parents[1], block.Parents[1]
		case write.Inserts():
			return head, nil
		default:
			from = block.Parents[0]
		}
	}
}

// hasMerged tells whether a block is the merge that has added another block to its branch.
func (s *Side) hasMerged(block branch.Block, other objectstore.Hash) (bool, error) {
	if len(block.Parents) < 2 {
		return false, nil
	}
	wasThere, err := s.Past.History.IsAncestor(other, block.Parents[0])
	if err != nil || wasThere {
		return false, err
	}
	return s.Past.History.IsAncestor(other, block.Parents[1])
}
