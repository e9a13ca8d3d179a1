package changeset

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// This file writes a Leaf as wire.Marshal does, but without reflection, because every changed row passes here.

// encodedSize estimates the bytes of the hashed part of a leaf.
func encodedSize[R Row](rows []R) int {
	const leafHeads, rowHeads = 12, 12
	size := leafHeads
	for _, row := range rows {
		r := rowset.Change(row)
		size += rowHeads + len(r.Key) + int(hashSize)
		if len(r.Old) > 0 && len(r.New) > 0 {
			size += int(hashSize)
		}
	}
	return size
}

// appendLeafHead appends what precedes the rows of a leaf.
func appendLeafHead(data []byte, transaction uint64, rows int) []byte {
	const fields = 2
	data = wire.AppendArray(data, fields)
	data = wire.AppendUint(data, transaction)
	return wire.AppendArray(data, rows)
}

func (r listedRow) appendTo(data []byte) []byte {
	const fields = 5
	data = wire.AppendArray(data, fields)
	data = wire.AppendBytes(data, r.Key)
	data = wire.AppendUint(data, r.OldSize)
	data = wire.AppendBytes(data, r.OldHash)
	data = wire.AppendUint(data, r.NewSize)
	return wire.AppendBytes(data, r.NewHash)
}
