package listkey

import (
	"cmp"
	"slices"
)

// parts returns the first columns that may be in a key of several columns.
func (s *survey) parts() []*column {
	var parts []*column
	for _, c := range s.columns {
		if len(parts) < combinedParts && c.canBePart() {
			parts = append(parts, c)
		}
	}
	return parts
}

func (c *column) canBePart() bool {
	if c.isOut || c.isProse() || c.longest+2 > MaxBytes/widestKey {
		return false
	}
	return c.canIdentify() || c.kind == Whole && c.isNamedPart()
}

// isNamedPart tells whether the header marks the column as a part of a key.
func (c *column) isNamedPart() bool {
	return c.isNamed() || positioning().MatchString(c.name) || translating().MatchString(c.name)
}

// leads tells whether the key is made of the first columns, and their headers mark them.
func (k key) leads() bool {
	return k[len(k)-1].at == len(k)-1 && k.unnamedParts() == 0
}

func (k key) unnamedParts() (count int) {
	for _, c := range k {
		if !c.isNamedPart() {
			count++
		}
	}
	return count
}

// combinations returns the unique keys of several columns that have no column to spare, the best one first.
func (s *survey) combinations() []key {
	parts := s.parts()
	var unique []key
	repeating := []key{nil}
	for range widestKey {
		var wider []key
		for _, narrow := range repeating {
			for _, c := range parts {
				k := append(slices.Clip(narrow), c)
				isInOrder := len(narrow) == 0 || narrow[len(narrow)-1].at < c.at
				switch {
				case !isInOrder, slices.ContainsFunc(unique, k.contains):
				case k.isUnique():
					unique = append(unique, k)
				default:
					wider = append(wider, k)
				}
			}
		}
		repeating = wider
	}

	unique = slices.DeleteFunc(unique, func(k key) bool { return len(k) == 1 })
	slices.SortStableFunc(unique, func(a, b key) int {
		return cmp.Or(cmp.Compare(a.unnamedParts(), b.unnamedParts()), cmp.Compare(a[len(a)-1].at, b[len(b)-1].at))
	})
	return unique
}

func (k key) contains(other key) bool {
	return !slices.ContainsFunc(other, func(c *column) bool { return !slices.Contains(k, c) })
}

// isDeliberate tells whether somebody keeps a combination unique. If chance would give n pairs of equal rows, it gives none with a probability
// of about e^-n. Names and places are evidence too, but less so in a table with dates, where the same parties may meet again.
func (s *survey) isDeliberate(k key) bool {
	const (
		repeatsIfLeading = 2
		repeatsOtherwise = 8
	)
	if k.leads() && translating().MatchString(k[len(k)-1].name) {
		return true
	}
	if k.leads() && !s.hasDates() {
		return s.repeatsByChance(k) >= repeatsIfLeading
	}
	isAtFront := k[0].at <= 1
	return isAtFront && s.repeatsByChance(k) >= repeatsOtherwise
}

// repeatsByChance returns how many pairs of rows would have the same key, on average, if each column were shuffled.
func (s *survey) repeatsByChance(k key) float64 {
	allPairs := float64(s.rows) * float64(s.rows-1) / 2
	repeats := allPairs
	for _, c := range k {
		equalPairs := 0
		counts := map[uint64]int{}
		for _, hash := range c.hashes {
			equalPairs += counts[hash]
			counts[hash]++
		}
		repeats *= float64(equalPairs) / allPairs
	}
	return repeats
}

// withLanguage adds the next column to a key that refers to another table, if that column is a language. A list of translations begins with one
// language, and gets more.
func (s *survey) withLanguage(k key) key {
	last := k[len(k)-1]
	if !k.leads() || len(k) == widestKey || len(k) == len(s.columns) || s.isOwnIdentifier(last) {
		return k
	}
	next := s.columns[len(k)]
	if last.canBePart() && next.canBePart() && translating().MatchString(next.name) {
		return append(slices.Clip(k), next)
	}
	return k
}
