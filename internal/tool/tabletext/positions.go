package tabletext

import (
	"math"
	"slices"
	"sort"
)

const (
	// noPosition is that of a new line.
	noPosition = math.MinInt64

	// spacing is the gap between the lines of a new file.
	spacing = 1 << 36
	// leastSpacing is the gap that lines get if they have to make room.
	leastSpacing = 1 << 20
	// maxPosition leaves room to compute with positions. SQL may have given a row a higher one.
	maxPosition = 1 << 61

	// blocksPerGap says how small a part of a gap new lines take. So the lines that two branches insert in one place stay together.
	blocksPerGap = 1024
)

// place returns ascending positions for the lines of a file. It keeps as many of their old ones as it can. seed returns a number that
// depends on the content of a line, so that different lines get different positions on different branches.
func place(old []int64, seed func(line int) int64) []int64 {
	positions := ascendingPart(old)
	for from := 0; from < len(positions); from++ {
		if positions[from] != noPosition {
			continue
		}
		b := blockAround(positions, from, from)
		if len(b.lines) == len(positions) || b.gap() < 4*b.steps() {
			b = b.withRoom()
			b.spread(b.low, b.gap()/b.steps())
			continue
		}

		quarter := b.gap() / 4
		b.spread(b.low+quarter+seed(from)%(2*quarter), max(b.gap()/b.steps()/blocksPerGap, 1))
	}
	return positions
}

// A block has successive lines that get new positions between two others.
type block struct {
	all      []int64
	lines    []int64 // all[from:to]
	from, to int
	low      int64
	high     int64
}

// blockAround returns the block from one line up to another, and over the lines after it that have no position.
func blockAround(positions []int64, from, to int) block {
	for to < len(positions) && positions[to] == noPosition {
		to++
	}
	b := block{all: positions, lines: positions[from:to], from: from, to: to}
	if from > 0 {
		b.low = positions[from-1]
	}
	switch {
	case to == len(positions):
		b.high = b.low + spacing*b.steps()
	case from == 0:
		b.high = positions[to]
		b.low = b.high - spacing*b.steps()
	default:
		b.high = positions[to]
	}
	return b
}

func (b block) gap() int64 { return b.high - b.low }

func (b block) steps() int64 { return int64(len(b.lines)) + 1 }

// withRoom adds neighbours to the block until its lines can be leastSpacing apart. That is so at either end of the file.
func (b block) withRoom() block {
	for more := 1; b.gap()/b.steps() < leastSpacing; more *= 2 {
		b = blockAround(b.all, max(b.from-more, 0), min(b.to+more, len(b.all)))
	}
	return b
}

func (b block) spread(start, step int64) {
	for i := range b.lines {
		b.lines[i] = start + int64(i+1)*step
	}
}

// ascendingPart returns a copy of some positions in which all but a longest ascending sequence are noPosition.
func ascendingPart(positions []int64) []int64 {
	if isAscending(positions) {
		return slices.Clone(positions)
	}

	var ends []int // for each length, the line at which the sequence with the lowest end stops
	previous := make([]int, len(positions))
	for i, p := range positions {
		if p < -maxPosition || p > maxPosition {
			continue
		}
		length := len(ends)
		if length > 0 && positions[ends[length-1]] >= p {
			length = sort.Search(length, func(n int) bool { return positions[ends[n]] >= p })
		}

		previous[i] = -1
		if length > 0 {
			previous[i] = ends[length-1]
		}
		if length == len(ends) {
			ends = append(ends, i)
		}
		ends[length] = i
	}

	kept := slices.Repeat([]int64{noPosition}, len(positions))
	if len(ends) > 0 {
		for i := ends[len(ends)-1]; i >= 0; i = previous[i] {
			kept[i] = positions[i]
		}
	}
	return kept
}

// isAscending tells whether ascendingPart keeps all positions that there are.
func isAscending(positions []int64) bool {
	last := int64(-maxPosition - 1)
	for _, p := range positions {
		if p == noPosition {
			continue
		}
		if p <= last || p > maxPosition {
			return false
		}
		last = p
	}
	return true
}
