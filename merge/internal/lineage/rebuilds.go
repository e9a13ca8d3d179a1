package lineage

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// After a rebuild, each row looks newly inserted: INSERT INTO item_new SELECT id, price FROM item has written it. Its real history is under
// its key in the dropped table. This file recognises such a copy, and continues the list of a row's writes there.

// unseenWritesAcrossRebuilds is UnseenWrites, but goes on in the old table where the target has rebuilt that of the row.
func (s *Side) unseenWritesAcrossRebuilds(block objectstore.Hash, key []byte) ([]Write, error) {
	writes, err := s.UnseenWrites(block, key)
	if err != nil {
		return nil, err
	}

	for visited := map[string]bool{string(key): true}; len(writes) > 0; {
		oldest := len(writes) - 1
		oldKey, err := s.rebuiltFrom(writes[oldest], s.Past.Target)
		if err != nil || oldKey == nil || visited[string(oldKey)] {
			return writes, err
		}
		visited[string(oldKey)] = true
		writes[oldest].isRebuild = true

		before, err := s.UnseenWrites(block, oldKey)
		if err != nil {
			return nil, err
		}
		isDeploy := func(write Write) bool { return write.Header.Kind == sqlcontract.KindDeploy }
		writes = append(writes, slices.DeleteFunc(before, isDeploy)...)
	}
	return nil, nil
}

// rebuiltFrom returns the state key of the row that a write has copied with its whole table, if the block head lacks that table. Otherwise
// it returns nil.
func (s *Side) rebuiltFrom(write Write, head objectstore.Hash) ([]byte, error) {
	text := write.Statements()
	if !write.Inserts() || !text.Sweeps() || len(text.Copies) == 0 {
		return nil, nil
	}
	versions, _, err := s.Blocks.VersionsIn(write.Block, write.Position, write.Header.Contract)
	if err != nil || len(versions) == 0 {
		return nil, err
	}

	c := versions[0].Contract()
	rebuilt, old := c.Table(text.Copies[0].ToTable), c.Table(text.Copies[0].FromTable)
	if rebuilt == nil || old == nil || rebuilt == old {
		return nil, nil
	}
	prefix, err := tablerow.Prefix(c.Name, rebuilt)
	if err != nil || !bytes.HasPrefix(write.Key, prefix) {
		return nil, err
	}
	b, err := s.Past.History.Read(head)
	if err != nil {
		return nil, err
	}
	if kept, err := s.Past.TableIn(b.State, c.Name, old.StoredAs()); err != nil || kept != nil {
		return nil, err
	}
	return tablerow.KeyIn(c.Name, rebuilt, old, write.Key)
}
