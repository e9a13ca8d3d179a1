package tabletext

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// A file without a key has only the content and the place of a line to tell which row it is. A line that replaces another one keeps the id of
// that, even if the match is doubtful. It matters only if somebody else has changed the row too, and then the merger looks at the doubt.

// matchByContent returns the stored row of each line of a file without a key, and sets the keys.
func (d *draft) matchByContent() (rowOfLine []int, err error) {
	rowOfLine = d.noMatches()
	if d.keepsKey() {
		copy(rowOfLine, d.untouched)
		d.matchEqualTexts(rowOfLine)
		d.matchByRareCells(rowOfLine)
		d.matchByPlace(rowOfLine)
	}

	d.keys = make([]string, len(d.lines))
	for line, row := range rowOfLine {
		if row != noRow {
			d.keys[line] = d.was.rows[row].key
		}
	}
	return rowOfLine, d.giveIDs()
}

// giveIDs fills in the keys of the new lines. They have 48 bits that depend on the content, so the same new line has the same id on all
// branches.
func (d *draft) giveIDs() error {
	given := map[string]bool{}
	repetitions := map[int64]int{}
	for line := range d.keys {
		for d.keys[line] == "" {
			content := d.seedOf(line)
			repetitions[content]++
			id := hashOf(strconv.FormatInt(content, 16)+" "+strconv.Itoa(repetitions[content])) >> 15
			if d.was == nil { // keys in the order of the lines are stored several times faster
				id = int64(line)<<24 | id>>24
			}
			key, err := wire.AppendKey(nil, fmt.Sprintf("%012x", id))
			if err != nil {
				return err
			}

			isStored := false
			if d.was != nil {
				if _, isStored, err = d.was.state.Hash(slices.Concat(d.was.Prefix, key)); err != nil {
					return err
				}
			}
			if !isStored && !given[string(key)] {
				d.keys[line], given[string(key)] = string(key), true
			}
		}
	}
	return nil
}

// seedOf returns a hash of the values of a line.
func (d *draft) seedOf(line int) int64 {
	var content strings.Builder
	for i := range d.columns {
		content.WriteString(d.text(&d.lines[line], i))
		content.WriteByte(0)
	}
	return hashOf(content.String())
}

// matchByRareCells finds the edited lines wherever they are. Such a line has most texts of its row, and one that no other row has.
func (d *draft) matchByRareCells(rowOfLine []int) {
	isMatched := d.matchedRows(rowOfLine)
	if !slices.Contains(isMatched, false) || !slices.Contains(rowOfLine, noRow) {
		return
	}
	owners := d.ownersOfRareCells(isMatched)

	for line := range rowOfLine {
		if rowOfLine[line] != noRow {
			continue
		}
		texts := d.textsOfLine(line)
		for i, text := range texts {
			row, isRare := owners[cellText{i, text}]
			if isRare && !isMatched[row] && keepsMostTexts(d.textsOfRow(row), texts) {
				rowOfLine[line], isMatched[row] = row, true
				break
			}
		}
	}
}

type cellText struct {
	column int
	text   string
}

// ownersOfRareCells returns the unmatched rows by those of their cells that no other row has.
func (d *draft) ownersOfRareCells(isMatched []bool) map[cellText]int {
	owners := map[cellText]int{}
	for row := range d.was.rows {
		if isMatched[row] {
			continue
		}
		for i, text := range d.textsOfRow(row) {
			if text != "" {
				owners[cellText{i, text}] = row
			}
		}
	}

	for row := range d.was.rows {
		for i, text := range d.textsOfRow(row) {
			if owner, isKnown := owners[cellText{i, text}]; isKnown && owner != row {
				delete(owners, cellText{i, text})
			}
		}
	}
	return owners
}

func keepsMostTexts(old, new []string) bool {
	filled, kept := 0, 0
	for i, text := range old {
		if text == "" {
			continue
		}
		filled++
		if text == new[i] {
			kept++
		}
	}
	return 2*kept >= filled
}

// matchByPlace pairs the remaining rows with the remaining lines that are between the same two lines.
func (d *draft) matchByPlace(rowOfLine []int) {
	isMatched := d.matchedRows(rowOfLine)
	if !slices.Contains(isMatched, false) {
		return
	}
	order := make([]int64, len(rowOfLine))
	for line, row := range rowOfLine {
		order[line] = int64(row)
		if row == noRow {
			order[line] = noPosition
		}
	}
	anchors := append(ascendingPart(order), int64(len(d.was.rows)))

	var lines []int
	nextRow := 0
	for line, anchor := range anchors {
		if anchor == noPosition {
			if rowOfLine[line] == noRow {
				lines = append(lines, line)
			}
			continue
		}

		var rows []int
		for ; nextRow < int(anchor); nextRow++ {
			if !isMatched[nextRow] {
				rows = append(rows, nextRow)
			}
		}
		for _, p := range d.pairSimilar(rows, lines) {
			rowOfLine[p.line] = p.row
		}
		lines = lines[:0]
	}
}

// A linePair is a stored row and the line that it has become.
type linePair struct {
	row  int
	line int
}

// pairSimilar pairs as many rows and lines as it can, the most similar ones first. If there are very many, it pairs them in their order.
func (d *draft) pairSimilar(rows, lines []int) (pairs []linePair) {
	const maxComparisons = 10_000
	if len(rows)*len(lines) > maxComparisons || len(lines) == 0 {
		for i := range min(len(rows), len(lines)) {
			pairs = append(pairs, linePair{rows[i], lines[i]})
		}
		return pairs
	}

	type candidate struct {
		linePair
		similarity float64
	}
	var candidates []candidate
	for _, row := range rows {
		old := d.textsOfRow(row)
		for _, line := range lines {
			candidates = append(candidates, candidate{linePair{row, line}, similarity(old, d.textsOfLine(line))})
		}
	}
	slices.SortStableFunc(candidates, func(a, b candidate) int { return cmp.Compare(b.similarity, a.similarity) })

	for _, c := range candidates {
		isTaken := func(p linePair) bool { return p.row == c.row || p.line == c.line }
		if !slices.ContainsFunc(pairs, isTaken) {
			pairs = append(pairs, c.linePair)
		}
	}
	return pairs
}

// similarity adds up for each cell which part of its text has stayed at its beginning and its end.
func similarity(old, new []string) (sum float64) {
	for i, a := range old {
		b := new[i]
		shorter, same := min(len(a), len(b)), 0
		for same < shorter && a[same] == b[same] {
			same++
		}
		for back := 1; same < shorter && a[len(a)-back] == b[len(b)-back]; back++ {
			same++
		}
		sum += float64(same) / float64(max(len(a), len(b), 1))
	}
	return sum
}
