package restate

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A generated UUID depends on the signing account. An adopted step must keep those of its author, because later steps refer to them.

var uuidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// withAuthorsUUIDs returns the changes that a step makes for the signer, but with the new rows of the source if these differ only in UUIDs.
func (r *Restater) withAuthorsUUIDs(e *incoming.Step, here []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	there, err := e.Changes()
	if err != nil || tablerow.SameChanges(there, here) {
		return here, err
	}
	emits, err := r.hasEmitted(e)
	if err != nil || emits { // only the call itself repeats its events
		return here, err
	}
	authors, err := splitByUUIDs(r.s, there)
	if err != nil {
		return here, tablerow.IgnoreUnreadable(err)
	}
	signers, err := splitByUUIDs(r.s, here)
	if err != nil {
		return here, tablerow.IgnoreUnreadable(err)
	}
	if len(authors.drawn) == 0 || !slices.Equal(authors.masked, signers.masked) {
		return here, nil
	}

	changes := slices.Concat(authors.drawn, signers.others)
	slices.SortFunc(changes, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return changes, nil
}

// changesByUUIDs separates the changes that write a new UUID from the others.
type changesByUUIDs struct {
	drawn, others []sqlcontract.RowChange
	masked        []string // the texts of drawn without these UUIDs, sorted
}

func splitByUUIDs(s *sqlcontract.Session, changes []sqlcontract.RowChange) (split changesByUUIDs, err error) {
	for _, c := range tablerow.OnlyData(changes) {
		table, key, err := tablerow.SplitKey(c.Key)
		if err != nil {
			return split, err
		}
		_, old, new, err := tablerow.DecodeChange(s, c)
		if err != nil {
			return split, err
		}

		before, after := "", table+tablerow.KeyText(key)+tablerow.KeyText(new)
		if old != nil {
			before = table + tablerow.KeyText(key) + tablerow.KeyText(old)
		}
		if new == nil || slices.Equal(uuidPattern.FindAllString(before, -1), uuidPattern.FindAllString(after, -1)) {
			split.others = append(split.others, c)
			continue
		}
		split.drawn = append(split.drawn, c)
		split.masked = append(split.masked, before+uuidPattern.ReplaceAllString(after, "?"))
	}
	slices.Sort(split.masked)
	return split, nil
}
