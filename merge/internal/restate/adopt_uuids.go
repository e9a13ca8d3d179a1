package restate

import (
	"bytes"
	"regexp"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A call inserts an order with a generated UUID, and the next call refers to that order. A generated UUID depends on the signing account, so
// the first call would give the order another one if the signer ran it. When a step is adopted and cannot run as its author, this file puts the
// author's UUIDs back into its changes.

// withAuthorsUUIDs returns the changes that a step makes for the signer, but with the new rows of the source if these differ only in UUIDs.
func (r *Restater) withAuthorsUUIDs(step *incoming.Step, here []sqlcontract.RowChange) ([]sqlcontract.RowChange, error) {
	there, err := step.Changes()
	if err != nil || tablerow.SameChanges(there, here) {
		return here, err
	}
	emits, err := r.hasEmitted(step)
	if err != nil || emits { // only the call itself repeats its events
		return here, err
	}
	authors, err := splitByUUIDs(r.session, there)
	if err != nil {
		return here, tablerow.IgnoreUnreadable(err)
	}
	signers, err := splitByUUIDs(r.session, here)
	if err != nil {
		return here, tablerow.IgnoreUnreadable(err)
	}
	if len(authors.withNewUUID) == 0 || !slices.Equal(authors.masked, signers.masked) {
		return here, nil
	}

	changes := slices.Concat(authors.withNewUUID, signers.others)
	slices.SortFunc(changes, func(a, b sqlcontract.RowChange) int { return bytes.Compare(a.Key, b.Key) })
	return changes, nil
}

var uuidPattern = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// changesByUUIDs separates the changes that write a new UUID from the others.
type changesByUUIDs struct {
	withNewUUID []sqlcontract.RowChange
	others      []sqlcontract.RowChange
	masked      []string // the texts of withNewUUID without these UUIDs, sorted
}

// splitByUUIDs separates the changes by whether they write a new UUID.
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
		split.withNewUUID = append(split.withNewUUID, c)
		split.masked = append(split.masked, before+uuidPattern.ReplaceAllString(after, "?"))
	}
	slices.Sort(split.masked)
	return split, nil
}
