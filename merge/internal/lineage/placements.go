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
	KeyThere []byte           // its state key on the source
	By       objectstore.Hash // the transaction that has inserted it there

	claim PlacementClaim
}

// PlacedRows returns the rows of the source that merges on the target have placed, unless the source has seen those merges. It skips a claim
// that is malformed, or whose blocks this replica lacks.
func (s *Side) PlacedRows() (rows []PlacedRow, err error) {
	if s.Source.IsZero() {
		return nil, nil
	}
	err = s.Past.EachMerge(s.Past.Target, s.Source, func(_ branch.Block, record branch.MergeRecord) error {
		var claims map[uint64][]PlacementClaim
		data := record.Extensions[PlacementsExtension]
		if data == nil || record.Kind != branch.Picked || wire.Unmarshal(data, &claims) != nil {
			return nil
		}
		for i, v := range record.Verdicts {
			for _, claim := range claims[uint64(i)] {
				row, err := s.placedRow(v, claim)
				if err != nil && !history.IsUnavailable(err) {
					return err
				}
				if row != nil {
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

// RowsPlacedOnSource is PlacedRows for the rows of the target that merges on the source have placed.
func (s *Side) RowsPlacedOnSource() ([]PlacedRow, error) { return s.otherSide().PlacedRows() }

// placedRow returns the row of a claim, or nil if the claim does not fit, or the source has never had that row.
func (s *Side) placedRow(v branch.Verdict, claim PlacementClaim) (*PlacedRow, error) {
	ran, err := s.Past.Find(v.Block, v.Transaction)
	if err != nil {
		return nil, err
	}
	changes, err := s.Blocks.Changes(v.Block, ran.Position)
	if err != nil || claim.Row >= uint32(len(changes)) {
		return nil, err
	}
	key := changes[claim.Row].Key
	insert, err := s.LastWrite(s.Source, key, func(write Write) bool { return write.Id == v.Transaction })
	if insert == nil {
		return nil, err
	}

	row := &PlacedRow{KeyThere: key, By: v.Transaction, claim: claim}
	row.Joins, row.Follows = claim.Rival != nil, claim.Follows
	if row.Key, err = s.placeOf(key, claim); row.Key == nil {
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
	insert, err := s.LastWrite(s.Past.Target, row.Key, Write.Inserts)
	if insert == nil {
		return false, err
	}
	if rival := row.claim.Rival; rival != nil {
		return insert.Block == rival.Block && insert.Position == int(rival.Transaction), nil
	}
	return insert.OriginalID() == row.By, nil
}
