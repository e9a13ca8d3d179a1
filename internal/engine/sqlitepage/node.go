package sqlitepage

import "encoding/binary"

// The first byte of a b-tree page.
const (
	indexInterior = 2
	tableInterior = 5
	indexLeaf     = 10
	tableLeaf     = 13
)

// maxPayload is the size of the largest entry that SQLite can write.
const maxPayload = 1<<31 - 1

// A node is a b-tree page without its reserved bytes.
type node struct {
	data            []byte
	isLeaf, isTable bool // a table b-tree has rowids as its keys, and entries only in its leaves
	cells           int
	pointers        []byte // two bytes for each cell
}

// A cell is an entry, or in an interior page of a table b-tree only a key.
type cell struct {
	child    uint32
	rowid    int64
	local    []byte // the start of the record
	overflow overflow
}

// node reads a b-tree page other than the first of the file. It is valid until the reader reads another page.
func (r *Reader) node(number uint32) (node, error) {
	data, err := r.read(number)
	if err != nil {
		return node{}, err
	}

	kind := data[0]
	n := node{data: data[:r.Usable], isLeaf: kind == tableLeaf || kind == indexLeaf, isTable: kind == tableLeaf || kind == tableInterior}
	n.cells = int(binary.BigEndian.Uint16(data[3:]))
	headerSize := 12
	if n.isLeaf {
		headerSize = 8
	}

	isKnownKind := n.isLeaf || n.isTable || kind == indexInterior
	if !isKnownKind || headerSize+2*n.cells > r.Usable {
		return node{}, ErrDamaged
	}
	n.pointers = data[headerSize:]
	return n, nil
}

func (n *node) lastChild() uint32 { return binary.BigEndian.Uint32(n.data[8:]) }

// readCell decodes the cell at a place.
func (n *node) readCell(i int, c *cell) error {
	offset := int(binary.BigEndian.Uint16(n.pointers[2*i:]))
	if offset+4 > len(n.data) {
		return ErrDamaged
	}
	rest := n.data[offset:]
	*c = cell{}
	if !n.isLeaf {
		c.child, rest = binary.BigEndian.Uint32(rest), rest[4:]
	}

	var size int64
	if n.isLeaf || !n.isTable {
		size, rest = varint(rest)
	}
	if n.isTable {
		c.rowid, rest = varint(rest)
	}
	if rest == nil || size < 0 || size > maxPayload {
		return ErrDamaged
	}

	local := n.localSize(int(size))
	if local > len(rest) {
		return ErrDamaged
	}
	c.local, rest = rest[:local], rest[local:]
	if local == int(size) {
		return nil
	}
	if len(rest) < 4 {
		return ErrDamaged
	}
	c.overflow = overflow{first: binary.BigEndian.Uint32(rest), size: int(size) - local}
	return nil
}

// localSize returns how many bytes of an entry are on its page.
func (n *node) localSize(size int) int {
	usable := len(n.data)
	most := usable - 35
	if !n.isTable {
		most = (usable-12)*64/255 - 23
	}
	if size <= most {
		return size
	}

	least := (usable-12)*32/255 - 23
	if local := least + (size-least)%(usable-4); local <= most {
		return local
	}
	return least
}

// varint decodes an integer of one to nine bytes. rest is nil if the data ends before it.
func varint(data []byte) (value int64, rest []byte) {
	for i, b := range data {
		if i == 8 {
			return value<<8 | int64(b), data[i+1:]
		}
		value = value<<7 | int64(b&0x7f)
		if b < 0x80 {
			return value, data[i+1:]
		}
	}
	return 0, nil
}
