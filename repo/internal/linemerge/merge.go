// Package linemerge compares and merges texts line by line, as diff3 does.
package linemerge

import (
	"iter"
	"slices"
	"strings"
)

// Merge merges two texts with the same base, line by line. If both changed the same lines in
// different ways, the result has both forms between markers. open is the number of these conflicts.
func Merge(base, ours, theirs, ourName, theirName string) (text string, open int) {
	var out strings.Builder
	write := func(lines []string) {
		for _, l := range lines {
			out.WriteString(l)
		}
	}
	mark := func(s string) {
		if out.Len() > 0 && !strings.HasSuffix(out.String(), "\n") {
			out.WriteString("\n")
		}
		out.WriteString(s + "\n")
	}
	for was, now := range diff3(base, ours, theirs) {
		switch mine, yours := now[0], now[1]; {
		case slices.Equal(mine, yours), slices.Equal(was, yours):
			write(mine)
		case slices.Equal(was, mine):
			write(yours)
		default:
			open++
			mark("<<<<<<< " + ourName)
			write(mine)
			mark("=======")
			write(yours)
			mark(">>>>>>> " + theirName)
		}
	}
	return out.String(), open
}

// Distance returns the number of lines that differ between two texts.
func Distance(a, b string) (n int) {
	for was, now := range diff3(a, b, b) {
		if !slices.Equal(was, now[0]) {
			n += len(was) + len(now[0])
		}
	}
	return n
}

// CompareChanges tells whether text has any of the changes from older to newer, and whether it has the older lines in place of any.
func CompareChanges(older, newer, text string) (kept, undone bool) {
	for was, now := range diff3(older, newer, text) {
		kept = kept || !slices.Equal(was, now[0]) && slices.Equal(now[0], now[1])
		undone = undone || !slices.Equal(was, now[0]) && slices.Equal(was, now[1])
	}
	return kept, undone
}

// diff3 splits three texts at the lines that all three have. It yields each part between these
// lines, as it is in the base and in the two other texts, and each of these lines.
func diff3(base, ours, theirs string) iter.Seq2[[]string, [2][]string] {
	split := func(s string) []string {
		lines := strings.SplitAfter(s, "\n")
		if last := len(lines) - 1; lines[last] == "" {
			lines = lines[:last]
		}
		return lines
	}
	b, o, t := split(base), split(ours), split(theirs)
	toOurs, toTheirs := matchLines(b, o), matchLines(b, t)
	return func(yield func([]string, [2][]string) bool) {
		for i, j, k := 0, 0, 0; i < len(b) || j < len(o) || k < len(t); {
			next := i // the next line that all three texts have
			for next < len(b) && (toOurs[next] < 0 || toTheirs[next] < 0) {
				next++
			}
			nextOurs, nextTheirs := len(o), len(t)
			if next < len(b) {
				nextOurs, nextTheirs = toOurs[next], toTheirs[next]
			}
			if !yield(b[i:next], [2][]string{o[j:nextOurs], t[k:nextTheirs]}) {
				return
			}
			if i, j, k = next, nextOurs, nextTheirs; i < len(b) {
				line := b[i : i+1]
				if !yield(line, [2][]string{line, line}) {
					return
				}
				i, j, k = i+1, j+1, k+1
			}
		}
	}
}

// matchLines returns, for each line of a, the index of the matching line of b in ascending order,
// or -1. First it matches lines that occur once in both texts, as far as their order allows, and
// then the neighbours of matched lines. Hostile texts cannot make it slow.
func matchLines(a, b []string) []int {
	count := func(lines []string) map[string]int {
		n := map[string]int{}
		for _, l := range lines {
			n[l]++
		}
		return n
	}
	inA, inB, at := count(a), count(b), map[string]int{}
	for j, l := range b {
		at[l] = j
	}
	var ends []int // the last line of the best ascending sequence of each length
	before := make([]int, len(a))
	for i, l := range a {
		if inA[l] != 1 || inB[l] != 1 {
			continue
		}
		n, _ := slices.BinarySearchFunc(ends, at[l], func(end, j int) int { return at[a[end]] - j })
		if before[i] = -1; n > 0 {
			before[i] = ends[n-1]
		}
		if n == len(ends) {
			ends = append(ends, i)
		} else {
			ends[n] = i
		}
	}
	anchors := []int{len(a)}
	if len(ends) > 0 {
		for i := ends[len(ends)-1]; i >= 0; i = before[i] {
			anchors = append(anchors, i)
		}
	}
	match := slices.Repeat([]int{-1}, len(a))
	i, j := 0, 0
	for _, x := range slices.Backward(anchors) {
		y := len(b)
		if x < len(a) {
			y = at[a[x]]
			match[x] = y
		}
		for ; i < x && j < y && a[i] == b[j]; i, j = i+1, j+1 {
			match[i] = j
		}
		for p, q := x-1, y-1; p >= i && q >= j && a[p] == b[q]; p, q = p-1, q-1 {
			match[p] = q
		}
		i, j = x+1, y+1
	}
	return match
}
