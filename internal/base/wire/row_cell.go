package wire

import "fmt"

// EncodedCell returns the bytes of the cell at a position of a row, or nil if the row ends before it. Equal cells have equal bytes. It does
// not check the row as DecodeRow does.
func EncodedCell(row []byte, position int) ([]byte, error) {
	major, cells, at, err := readHead(row, 0)
	if err != nil {
		return nil, err
	}
	if major != majorArray {
		return nil, fmt.Errorf("%w: a row is an array", ErrNotCanonical)
	}
	if uint64(position) >= cells {
		return nil, nil
	}

	start := at
	for range position + 1 {
		start = at
		if at, err = endOfCell(row, start); err != nil {
			return nil, err
		}
	}
	return row[start:at], nil
}

// endOfCell returns the index after the cell that begins at row[start].
func endOfCell(row []byte, start int) (int, error) {
	major, size, end, err := readHead(row, start)
	if err != nil {
		return 0, err
	}

	switch {
	case major == majorBytes || major == majorText:
		if size > uint64(len(row)-end) {
			return 0, errShort(start)
		}
		end += int(size)
	case row[start] == cborDouble || row[start] == cborFraction:
		_, end, err = readNumber(row, start)
	}
	return end, err
}
