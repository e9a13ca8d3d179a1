package prolly

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// parseNode checks the bytes of a foreign node as far as possible without other nodes. The node
// keeps data. parseNode does not compute the id.
func parseNode(kind object.Kind, data []byte) (*node, error) {
	if len(data) < headerSize {
		return nil, errors.New("the node is shorter than its header")
	}
	if len(data) > maxNode {
		return nil, fmt.Errorf("%d bytes are more than a node can have", len(data))
	}
	n := &node{data: data}
	n.readHeader()
	switch {
	case wire.Later(data[0], byte(Format2)):
		return nil, fault.Unknown("state format", data[0])
	case n.format() != Format1 && n.format() != Format2:
		return nil, fmt.Errorf("state format %d is not known, only 1 and 2", data[0])
	case n.level > MaxLevel:
		return nil, fmt.Errorf("level %d is above %d", n.level, MaxLevel)
	case kind != kindOf(n.level):
		return nil, fmt.Errorf("level %d does not fit kind %v", n.level, kind)
	case n.count == 0 || n.count > maxEntries:
		return nil, fmt.Errorf("%d entries, not 1 to %d", n.count, maxEntries)
	}
	if n.rests > len(data) {
		return nil, errors.New("the node ends within its tables of offsets")
	}
	if err := n.parseKeys(); err != nil {
		return nil, err
	}
	if n.level == 0 {
		return n, n.parseLeafValues()
	}
	return n, n.parseInnerValues()
}

// readHeader sets the fields that follow from the header of n.data.
func (n *node) readHeader() {
	n.level, n.count = int(n.data[1]), int(binary.BigEndian.Uint16(n.data[2:]))
	n.prefixEnd = headerSize + int(binary.BigEndian.Uint16(n.data[4:]))
	n.keyEnds = n.prefixEnd
	n.valueEnds = n.keyEnds + 2*n.count
	n.rests = n.valueEnds
	if n.level == 0 {
		n.rests += 4 * n.count
	}
}

// ErasedValues counts the values that a verified object lacks. Two copies of a leaf can differ in that, and still have one id.
func ErasedValues(kind object.Kind, data []byte) int {
	if kind != object.KindLeaf {
		return 0
	}
	n := node{data: data}
	n.readHeader()
	n.values = n.rests + int(binary.BigEndian.Uint16(data[n.valueEnds-2:]))
	return n.erasedValues()
}

func (n *node) erasedValues() (count int) {
	for i := range n.count {
		if tag, _ := n.value(i); tag == tagErased {
			count++
		}
	}
	return count
}

// sum counts the rows of the subtree.
func (n *node) sum() {
	n.total = 0
	for i := range n.count {
		n.total += n.rows(i)
	}
}

func (n *node) parseKeys() error {
	prefix := n.prefixEnd - headerSize
	end, limit := 0, len(n.data)-n.rests
	for i := range n.count {
		begin := end
		end = int(binary.BigEndian.Uint16(n.data[n.keyEnds+2*i:]))
		if end < begin || end > limit {
			return fmt.Errorf("entry %d: key out of bounds", i)
		}
		if size := prefix + end - begin; size < 1 || size > MaxKey {
			return fmt.Errorf("entry %d: key of %d bytes, not 1 to %d", i, size, MaxKey)
		}
		if i > 0 && bytes.Compare(n.rest(i-1), n.rest(i)) >= 0 {
			return fmt.Errorf("entry %d: its key is not above the previous key", i)
		}
	}
	n.values = n.rests + end
	first, last := n.rest(0), n.rest(n.count-1)
	if n.count == 1 && len(first) > 0 || n.count > 1 && commonPrefix(first, last) > 0 {
		return errors.New("the prefix is shorter than the common prefix of the keys")
	}
	if w := n.weight() - prefix - len(first) - entryWeight; w > span {
		return fmt.Errorf("the entries after the first weigh %d, at most %d are allowed", w, span)
	}
	return nil
}

func (n *node) parseLeafValues() error {
	end, limit := 0, len(n.data)-n.values
	for i := range n.count {
		begin := end
		end = int(binary.BigEndian.Uint32(n.data[n.valueEnds+4*i:]))
		if end <= begin || end > limit {
			return fmt.Errorf("entry %d: value out of bounds", i)
		}
		size := end - begin - 1
		switch tag := n.data[n.values+begin]; tag {
		case tagInline:
			if size > MaxInline {
				return fmt.Errorf("entry %d: a value of %d bytes inside the leaf, at most %d are allowed", i, size, MaxInline)
			}
		case tagOutside, tagErased:
			if size != object.HashSize {
				return fmt.Errorf("entry %d: hash of %d bytes", i, size)
			}
		default:
			return fmt.Errorf("entry %d: unknown value tag %d", i, tag)
		}
	}
	n.total = uint64(n.count)
	if end != limit {
		return fmt.Errorf("%d bytes after the end", limit-end)
	}
	return nil
}

func (n *node) parseInnerValues() error {
	if got, want := len(n.data)-n.values, n.count*innerValue; got != want {
		return fmt.Errorf("%d bytes of child ids and counts, not %d", got, want)
	}
	for i := range n.count {
		rows := n.rows(i)
		if rows == 0 || rows > maxRows || n.total+rows > maxRows {
			return fmt.Errorf("entry %d: impossible row count %d", i, rows)
		}
		n.total += rows
	}
	return nil
}

// NodeHash checks the stored bytes of a node (bounds, order, limits, no duplicates,
// nothing after the end) and returns its id. Pass it as objectstore.Options.NodeHash.
// Foreign nodes are checked only here. Erasing values does not change the id of a leaf.
func NodeHash(kind object.Kind, stored []byte) (object.Hash, error) {
	n, err := parseNode(kind, stored)
	if err != nil {
		return object.Hash{}, fmt.Errorf("check %v of the state map: %w", kind, err)
	}
	return n.hash(), nil
}
