package merge

import (
	"encoding/binary"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file is the storage of a compact plan, see compact.go. It changes no result.

// packedRows collects very many rows of a patch in chunks of bytes. Growing slices would be held twice whenever they move, and
// millions of small values would fragment the heap and keep the garbage collector busy. The zero value is empty.
type packedRows struct {
	chunks           [][]byte // for each row: its flags, then key, old and new value, each after its length
	changed, touched int
}

const (
	chunkBytes = 256 << 10

	flagChanged = 1
	flagTouched = 2
)

// add copies a row. It is changed if it has an old or a new value.
func (p *packedRows) add(c sqlcontract.RowChange, touched bool) {
	var flags byte
	if c.Old != nil || c.New != nil {
		flags, p.changed = flagChanged, p.changed+1
	}
	if touched {
		flags, p.touched = flags|flagTouched, p.touched+1
	}
	size, last := 1+3*binary.MaxVarintLen32+len(c.Key)+len(c.Old)+len(c.New), len(p.chunks)-1
	if last < 0 || cap(p.chunks[last])-len(p.chunks[last]) < size {
		p.chunks, last = append(p.chunks, make([]byte, 0, size*max(1, chunkBytes/size))), last+1
	}
	chunk := append(p.chunks[last], flags)
	for _, field := range [][]byte{c.Key, c.Old, c.New} {
		chunk = append(binary.AppendUvarint(chunk, uint64(len(field))), field...)
	}
	p.chunks[last] = chunk
}

// unpack returns the rows without copying their bytes. Both lists have room for spare more.
func (p *packedRows) unpack(spare int) *patchRows {
	w := &patchRows{make([]sqlcontract.RowChange, 0, p.changed+spare), make([][]byte, 0, p.touched+spare)}
	for _, rest := range p.chunks {
		for len(rest) > 0 {
			var c sqlcontract.RowChange
			flags := rest[0]
			c.Key, rest = cutField(rest[1:])
			c.Old, rest = cutField(rest)
			c.New, rest = cutField(rest)
			if flags&flagChanged != 0 {
				w.changes = append(w.changes, c)
			}
			if flags&flagTouched != 0 {
				w.touched = append(w.touched, c.Key)
			}
		}
	}
	return w
}

// cutField returns the first field, or nil if it is empty.
func cutField(data []byte) (field, rest []byte) {
	size, n := binary.Uvarint(data)
	if data = data[n:]; size == 0 {
		return nil, data
	}
	return data[:size:size], data[size:]
}
