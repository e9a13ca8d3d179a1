package tabletext

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// Blank lines between two lines have a position of their own. If they belonged to a neighbour, two people who insert a line beside them
// would each bring them along.

// A blankRun has successive blank lines.
type blankRun struct {
	position int64
	text     string // see withAnySeparator
}

func (b blankRun) property() property {
	return property{name: blankProperty + strconv.FormatInt(b.position, 10)}
}

// blankRunsOf returns the runs among the facts of a file, in their order.
func blankRunsOf(facts properties) (runs []blankRun) {
	for p, text := range facts {
		number, isRun := strings.CutPrefix(p.name, blankProperty)
		if position, err := strconv.ParseInt(number, 10, 64); isRun && err == nil {
			runs = append(runs, blankRun{position, text})
		}
	}
	slices.SortFunc(runs, func(a, b blankRun) int {
		return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.text, b.text))
	})
	return runs
}

// placeLines returns the positions of the lines, and adds the facts about the blank lines before them. old has their earlier positions.
func (w *fileWriter) placeLines(old []int64) []int64 {
	if !slices.ContainsFunc(w.lines, func(line csvfile.Line) bool { return line.Before != "" }) {
		return place(old, w.seedOf)
	}

	var stored []blankRun
	if w.was != nil {
		stored = blankRunsOf(w.was.layout[wholeFile])
	}
	kept := ascendingPart(old)

	var items []int64 // the positions of the lines and the runs
	var lineOfItem []int
	last := int64(noPosition)
	for line := range w.lines {
		if text := w.blankBefore(line); text != "" {
			for len(stored) > 0 && stored[0].position <= last {
				stored = stored[1:]
			}
			position := int64(noPosition)
			if len(stored) > 0 && stored[0].text == text && stored[0].position < nextPosition(kept[line:]) {
				position, last = stored[0].position, stored[0].position
			}
			items, lineOfItem = append(items, position), append(lineOfItem, line)
		}
		items, lineOfItem = append(items, kept[line]), append(lineOfItem, line)
		last = max(last, kept[line])
	}

	items = place(items, func(item int) int64 { return w.seedOf(lineOfItem[item]) })
	for item, line := range lineOfItem {
		if isRun := item+1 < len(items) && lineOfItem[item+1] == line; isRun {
			run := blankRun{items[item], w.blankBefore(line)}
			w.layout.set(wholeFile, run.property(), run.text)
		}
		kept[line] = items[item]
	}
	return kept
}

func (w *fileWriter) blankBefore(line int) string {
	if w.lines[line].Before == "" {
		return ""
	}
	return withAnySeparator(w.lines[line].Before, w.Separator)
}

// nextPosition returns the first position in a list, or the highest possible one. It does not look far, because a long block of new lines
// with blank ones between them would take quadratic time.
func nextPosition(positions []int64) int64 {
	const lookAhead = 1000
	for _, p := range positions[:min(len(positions), lookAhead)] {
		if p != noPosition {
			return p
		}
	}
	return maxPosition
}
