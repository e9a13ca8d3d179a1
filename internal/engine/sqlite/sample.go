package sqlite

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// This file reads pages of B-trees in the format of https://sqlite.org/fileformat2.html#b_tree_pages.

const (
	sampledLeaves = 16 // of each B-tree
	maxTreeDepth  = 20 // as in SQLite

	// The bits of the first byte of a page.
	pageHasRowids = 0x01
	pageIsLeaf    = 0x08
)

// page is a page of a B-tree. Invariant: it holds its header and the offsets of its cells.
type page []byte

func (p page) isLeaf() bool { return p[0]&pageIsLeaf != 0 }

func (p page) cellCount() int { return int(binary.BigEndian.Uint16(p[3:])) }

func (p page) headerSize() int {
	if p.isLeaf() {
		return 8
	}
	return 12
}

// cell returns the page from the start of cell i.
func (p page) cell(i int) []byte {
	start := int(binary.BigEndian.Uint16(p[p.headerSize()+2*i:]))
	return p[min(start, len(p)-4):]
}

// child returns the number of a page below an interior page, which has one more child than it has cells.
func (p page) child(i int) uint32 {
	if i == p.cellCount() {
		return binary.BigEndian.Uint32(p[8:])
	}
	return binary.BigEndian.Uint32(p.cell(i))
}

// record returns the part of entry i of an index's leaf that is certain to be on the page.
func (p page) record(i int) []byte {
	size, rest := cutVarint(p.cell(i))
	if usable := uint64(len(p) - 12); size > usable*64/255-23 {
		size = usable*32/255 - 23
	}
	return rest[:min(size, uint64(len(rest)))]
}

// readPage reads a page of the snapshot that the connection has of a schema.
func (c *Conn) readPage(schema string, number uint32) (_ page, err error) {
	if c.pages == nil {
		if c.pages, _, err = c.Prepare("SELECT data FROM main.sqlite_dbpage WHERE pgno = ?1 AND schema = ?2"); err != nil {
			return nil, err
		}
	}
	if err := c.pages.BindAll(int64(number), schema); err != nil {
		return nil, err
	}
	found, err := c.pages.Step()
	if err != nil {
		return nil, err
	}

	var data []byte
	if found {
		data, _ = c.pages.Column(0).([]byte)
	}
	if err := c.pages.Reset(); err != nil {
		return nil, err
	}
	const smallestPage = 512
	if p := page(data); len(p) >= smallestPage && p.headerSize()+2*p.cellCount() <= len(p) {
		return p, nil
	}
	return nil, fmt.Errorf("page %d is not a page of a B-tree", number)
}

// leaf is a sampled page at the bottom of a B-tree.
type leaf struct {
	page
	number   uint32
	estimate int64 // of the entries of the whole tree, if all paths are like the one to this page
}

// leafAt returns the leaf at a position from 0 to 1 in a B-tree.
func (c *Conn) leafAt(schema string, root uint32, position float64) (leaf, error) {
	number, leaves := root, int64(1)
	for range maxTreeDepth {
		p, err := c.readPage(schema, number)
		if err != nil {
			return leaf{}, err
		}
		if p.isLeaf() {
			entries := leaves * int64(p.cellCount())
			if p[0]&pageHasRowids == 0 { // the interior pages of an index hold one entry between any two leaves
				entries += leaves - 1
			}
			return leaf{p, number, entries}, nil
		}

		children := p.cellCount() + 1
		position *= float64(children)
		chosen := min(int(position), children-1)
		position -= float64(chosen)
		number, leaves = p.child(chosen), leaves*int64(children)
	}
	return leaf{}, errors.New("the B-tree is too deep")
}

// sample has evenly spaced leaves of a B-tree, in order. A small tree gives the same leaf several times.
type sample []leaf

func (c *Conn) sampleTree(schema string, root uint32) (s sample, err error) {
	for i := range sampledLeaves {
		l, err := c.leafAt(schema, root, (float64(i)+0.5)/sampledLeaves)
		if err != nil {
			return nil, err
		}
		if s = append(s, l); l.number == root {
			break
		}
	}
	return s, nil
}

// entries estimates the number of entries of the tree.
func (s sample) entries() (sum int64) {
	for _, l := range s {
		sum += l.estimate
	}
	return sum / int64(len(s))
}

// keyChanges counts how often a prefix of the key differs between consecutive entries of a sample.
type keyChanges struct{ withinLeaves, betweenLeaves int64 }

// rowsPerKey estimates IndexStatistics.RowsPerKey from the sample of an index.
func (s sample) rowsPerKey(rows int64, columns int) []int64 {
	changes := make([]keyChanges, columns)
	var neighbours, entries, values int64
	var previous []byte
	for i, l := range s {
		if i > 0 && l.number == s[i-1].number {
			continue
		}
		for cell := range l.cellCount() {
			record := l.record(cell)
			if entries++; beginsWithNull(record) { // no equation finds a NULL
				continue
			}
			if values++; cell > 0 {
				neighbours++
			}
			for column := equalFields(previous, record, columns); column < columns; column++ {
				if cell == 0 {
					changes[column].betweenLeaves++
				} else {
					changes[column].withinLeaves++
				}
			}
			previous = record
		}
	}

	rows = rows * values / max(entries, 1)
	estimates := make([]int64, columns)
	for i, c := range changes {
		if estimates[i] = c.rowsPerKey(rows, neighbours); i > 0 {
			estimates[i] = min(estimates[i], estimates[i-1])
		}
	}
	return estimates
}

func (c keyChanges) rowsPerKey(rows, neighbours int64) int64 {
	seen := max(c.withinLeaves+c.betweenLeaves, 1)
	switch {
	case seen <= sampledLeaves/2:
		// A column with a handful of values, such as a status, is seldom uniform. SQLite assumes that a range has a quarter of
		// the rows, and such a column must not look more selective than that.
		return max(rows/seen, rows*2/5, 1)
	case c.withinLeaves == 0:
		return max(rows/seen, 1)
	}
	return max(min(rows/seen, neighbours/c.withinLeaves), 1)
}

// equalFields returns how many of the first fields two records have in common. NULL equals nothing, as in a search.
func equalFields(a, b []byte, most int) int {
	aTypes, aData := splitRecord(a)
	bTypes, bData := splitRecord(b)
	for n := range most {
		var aType, bType uint64
		aType, aTypes = cutVarint(aTypes)
		bType, bTypes = cutVarint(bTypes)
		size := fieldSize(aType)
		complete := size <= uint64(min(len(aData), len(bData)))
		if aType == 0 || aType != bType || !complete || !bytes.Equal(aData[:size], bData[:size]) {
			return n
		}
		aData, bData = aData[size:], bData[size:]
	}
	return most
}

func beginsWithNull(record []byte) bool {
	types, _ := splitRecord(record)
	first, _ := cutVarint(types)
	return first == 0
}

// splitRecord returns the serial types of a record, and its values.
func splitRecord(record []byte) (types, data []byte) {
	headerSize, rest := cutVarint(record)
	start := len(record) - len(rest)
	end := max(int(min(headerSize, uint64(len(record)))), start)
	return record[start:end], record[end:]
}

func fieldSize(serialType uint64) uint64 {
	if serialType >= 12 {
		return (serialType - 12) / 2
	}
	return [...]uint64{0, 1, 2, 3, 4, 6, 8, 8, 0, 0, 0, 0}[serialType]
}

// cutVarint reads a size or a serial type, which has fewer than nine bytes. At the end of the data it gives 0.
func cutVarint(data []byte) (n uint64, rest []byte) {
	for i, b := range data {
		if n = n<<7 | uint64(b&0x7f); b < 0x80 {
			return n, data[i+1:]
		}
	}
	return 0, nil
}
