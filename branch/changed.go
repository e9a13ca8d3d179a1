package branch

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The index says which blocks changed a row, and which changed a table. An entry's key ends with
// the block's number, inverted so that the newest block comes first, and the first bytes of its id.
// Its value is empty.
const (
	changedRow   = "row/"   // + state key of the row
	changedTable = "table/" // + state key prefix of the table
	numberSize   = 8
	idSize       = 8
)

// PutChanged adds the rows that a block changed to the index. keys are state keys; keys of one
// table should follow one another.
func PutChanged(b objectstore.Batch, block Block, keys [][]byte) error {
	end := append(binary.BigEndian.AppendUint64(nil, ^uint64(block.Number)), block.ID[:idSize]...)
	var table, entry []byte
	for _, key := range keys {
		if table == nil || !bytes.HasPrefix(key, table) {
			tuple, err := wire.DecodeKey(key)
			if err != nil || len(tuple) < 2 {
				return fmt.Errorf("indexing block %s: a state key cannot be read: %w", block.ID.Short(), err)
			}
			if table, err = wire.AppendKey(nil, tuple[:2]...); err != nil {
				return err
			}
			if err := b.SetIndex(slices.Concat([]byte(changedTable), table, end), []byte{}); err != nil {
				return err
			}
		}
		entry = append(entry[:0], changedRow...)
		entry = append(append(entry, key...), end...)
		if err := b.SetIndex(entry, []byte{}); err != nil {
			return err
		}
	}
	return nil
}

// maxBatchedRows is the number of entries for rows that SpillRows leaves in the batch of their block.
const maxBatchedRows = 50_000

// SpillRows lets index write the entries of a block to its batch. If the block changes very many rows, their entries are committed to db
// at once, so that the batch stays small. Should the block never be stored, readers skip them like those of another branch.
func SpillRows(db *objectstore.DB, batch objectstore.Batch, index func(objectstore.Batch) error) error {
	s := &spilling{Batch: batch, early: db.NewSeries()}
	defer s.early.Close()
	if err := index(s); err != nil {
		return err
	}
	return s.early.Commit()
}

type spilling struct {
	objectstore.Batch
	early *objectstore.Series
	rows  int
}

func (s *spilling) SetIndex(key, value []byte) error {
	if bytes.HasPrefix(key, []byte(changedRow)) {
		if s.rows++; s.rows > maxBatchedRows {
			return s.early.SetIndex(key, value)
		}
	}
	return s.Batch.SetIndex(key, value)
}

// Changed calls fn for each block on the first-parent chain of head that changed a row whose state
// key begins with prefix, newest first. If table is true, prefix must be that of a whole table. scan
// reads the store's index ((*objectstore.DB).ScanIndex). fn returns false to stop.
func (h *History) Changed(scan func(prefix []byte, fn func(key, value []byte) error) error, head objectstore.Hash,
	prefix []byte, table bool, fn func(Block) (bool, error)) error {

	found, err := changing(scan, prefix, table)
	if err != nil {
		return err
	}
	top, err := h.node(head)
	if err != nil {
		return err
	}
	for _, f := range found {
		number := ^binary.BigEndian.Uint64(f[:])
		if number > top.number {
			continue // of another branch
		}
		id, err := h.AtNumber(head, Number(number))
		if err != nil {
			return err
		}
		if !bytes.Equal(id[:idSize], f[numberSize:]) {
			continue
		}
		b, err := h.Read(id)
		if err != nil {
			return err
		}
		if more, err := fn(b); err != nil || !more {
			return err
		}
	}
	return nil
}

// ChangedAfter is Changed for one row and for the blocks whose numbers are greater than after. It reads no older entry of the index.
func (h *History) ChangedAfter(scan func(prefix []byte, fn func(key, value []byte) error) error, head objectstore.Hash,
	row []byte, after Number, fn func(Block) (bool, error)) error {

	older := errors.New("the remaining entries are older")
	return h.Changed(func(prefix []byte, entry func(key, value []byte) error) error {
		err := scan(prefix, func(key, value []byte) error {
			if end := key[len(prefix):]; len(end) == numberSize+idSize && Number(^binary.BigEndian.Uint64(end)) <= after {
				return older
			}
			return entry(key, value)
		})
		if errors.Is(err, older) {
			return nil
		}
		return err
	}, head, row, false, fn)
}

// ChangedNumbers returns the numbers of the blocks that changed a row of some tables, newest first. prefix begins the state
// keys of all rows of these tables. The blocks may be of any branch.
func ChangedNumbers(scan func(prefix []byte, fn func(key, value []byte) error) error, prefix []byte) ([]Number, error) {
	found, err := changing(scan, prefix, true)
	numbers := make([]Number, len(found))
	for i, f := range found {
		numbers[i] = Number(^binary.BigEndian.Uint64(f[:]))
	}
	return slices.Compact(numbers), err
}

// changing reads from the index which blocks changed rows, newest first. Each entry has the bitwise complement of the number of
// each block, and the first bytes of its id.
func changing(scan func(prefix []byte, fn func(key, value []byte) error) error, prefix []byte, table bool) (found [][numberSize + idSize]byte, err error) {
	space := changedRow
	if table {
		space = changedTable
	}
	err = scan(append([]byte(space), prefix...), func(key, _ []byte) error {
		if len(key) < len(space)+len(prefix)+numberSize+idSize {
			return fmt.Errorf("the index of changed rows is damaged: key %x", key)
		}
		found = append(found, [numberSize + idSize]byte(key[len(key)-numberSize-idSize:]))
		return nil
	})
	slices.SortFunc(found, func(a, b [numberSize + idSize]byte) int { return bytes.Compare(a[:], b[:]) })
	return slices.Compact(found), err
}

// ChangedAnywhere returns the blocks of all lines that changed a row. key is the state key.
func ChangedAnywhere(db *objectstore.DB, key []byte) (blocks []objectstore.Hash, err error) {
	space := append([]byte(changedRow), key...)
	err = db.ScanIndex(space, func(entry, _ []byte) error {
		if len(entry) != len(space)+numberSize+idSize {
			return nil // the entry belongs to a longer key
		}
		ids, err := blocksLike(db, entry[len(entry)-idSize:])
		blocks = append(blocks, ids...)
		return err
	})
	return blocks, err
}

// ChangedKeys returns the state keys with a prefix that any block has changed.
func ChangedKeys(db *objectstore.DB, prefix []byte) (keys [][]byte, err error) {
	err = db.ScanIndex(append([]byte(changedRow), prefix...), func(entry, _ []byte) error {
		end := len(entry) - numberSize - idSize
		if end <= len(changedRow)+len(prefix) {
			return fmt.Errorf("the index of changed rows is damaged: key %x", entry)
		}
		keys = append(keys, bytes.Clone(entry[len(changedRow):end]))
		return nil
	})
	slices.SortFunc(keys, bytes.Compare)
	return slices.CompactFunc(keys, bytes.Equal), err
}

// maxAlike is how many objects may have ids that begin with the same idSize bytes.
const maxAlike = 8

// blocksLike gives the stored blocks whose ids begin with some bytes.
func blocksLike(store objectstore.Store, first []byte) (blocks []objectstore.Hash, err error) {
	ids, err := store.Prefix(hex.EncodeToString(first), maxAlike)
	for _, id := range ids {
		kind, _, err := store.Get(id)
		if err != nil {
			return nil, err
		}
		if kind == objectstore.KindBlock {
			blocks = append(blocks, id)
		}
	}
	return blocks, err
}

// The index maps transactions to their places. An entry's key has the first half of the transaction id and the first half of the
// block id; half an id is long enough to prevent collisions. The value is the position in the block, 4 bytes big-endian.
const (
	placed    = "tx/"
	placeSize = objectstore.HashSize / 2
)

func placeKey(tx, block objectstore.Hash) []byte {
	return slices.Concat([]byte(placed), tx[:placeSize], block[:placeSize])
}

// Place is the location of a transaction: a block and the position in it.
type Place struct {
	Block    objectstore.Hash
	Position int
}

// Places gives the places of a transaction, in the order of the blocks' ids.
func Places(db *objectstore.DB, tx objectstore.Hash) (places []Place, err error) {
	prefix := placeKey(tx, objectstore.Hash{})[:len(placed)+placeSize]
	err = db.ScanIndex(prefix, func(key, value []byte) error {
		if len(key) != len(prefix)+placeSize || len(value) != 4 {
			return errors.New("the index of transactions is damaged")
		}
		ids, err := db.Prefix(hex.EncodeToString(key[len(prefix):]), 1)
		if len(ids) == 0 { // the block is lost; return the partial id, so that reading it fails
			ids = make([]objectstore.Hash, 1)
			copy(ids[0][:], key[len(prefix):])
		}
		places = append(places, Place{ids[0], int(binary.BigEndian.Uint32(value))})
		return err
	})
	return places, err
}

// Transactions calls fn for each transaction of the index whose id begins with these bytes, once for each place. It
// gives only the first half of the id; the other half is zero. Places takes such an id, too.
func Transactions(db *objectstore.DB, first []byte, fn func(half objectstore.Hash)) error {
	return db.ScanIndex(append([]byte(placed), first[:min(len(first), placeSize)]...), func(key, _ []byte) error {
		var half objectstore.Hash
		copy(half[:placeSize], key[len(placed):])
		fn(half)
		return nil
	})
}

// Placed tells whether the index says that a block lists a transaction.
func Placed(db *objectstore.DB, tx, block objectstore.Hash) (bool, error) {
	return objectstore.Exists(db.Index(placeKey(tx, block)))
}

// PutPlaces adds the places of a block's transactions to the index.
func PutPlaces(b objectstore.Batch, block objectstore.Hash, ids []objectstore.Hash) error {
	for i, id := range ids {
		if err := b.SetIndex(placeKey(id, block), binary.BigEndian.AppendUint32(nil, uint32(i))); err != nil {
			return err
		}
	}
	return nil
}

// RevertKey is the index key for a revert of a transaction or block. All reverts of the same id
// begin with RevertPrefix.
func RevertKey(of, revert objectstore.Hash) []byte { return append(RevertPrefix(of), revert[:]...) }

// RevertPrefix is the beginning of the index keys for all reverts of a transaction or block.
func RevertPrefix(of objectstore.Hash) []byte { return append([]byte("back/"), of[:]...) }

// RestatementPrefix is the beginning of the index keys for all transactions that restate an original. Their ids follow.
func RestatementPrefix(original objectstore.Hash) []byte {
	return append([]byte("again/"), original[:]...)
}

// PutRestatement adds a transaction that restates another one to the index.
func PutRestatement(b objectstore.Batch, tx, original objectstore.Hash) error {
	return b.SetIndex(append(RestatementPrefix(original), tx[:]...), []byte{})
}

// PutReverts adds the reverted ids of a revert to the index.
func PutReverts(b objectstore.Batch, revert objectstore.Hash, of []objectstore.Hash) error {
	for _, id := range of {
		if err := b.SetIndex(RevertKey(id, revert), []byte{}); err != nil {
			return err
		}
	}
	return nil
}
