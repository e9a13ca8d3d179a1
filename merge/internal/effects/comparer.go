package effects

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
)

// A Comparer compares what the steps did on the source with what they do on the target, one step after the other.
type Comparer struct {
	incoming.Sides
	pairs   *tablepair.Matcher
	decided *Decisions

	// What rules out a merge by cell in the place of the replay:
	NeedsReplay bool // it would skip a check, a refusal, or a computation on the target's rows
	ReusesKey   bool // it would take two rows with one key for the same row

	// What earlier steps have done with rows, by state key:
	Twins     map[string]tablerow.Row   // see noteTwin
	Agreed    map[string][]tablerow.Row // see noteAgreedCells
	converted map[string]bool           // the rows that have followed a migration of the target
	rekeyed   map[string]bool           // the new keys of the rows that statements have moved with values of the target

	HasTwin map[*incoming.Step]bool              // the steps that have inserted a twin, whose revert would delete the target's row
	newKeys map[*incoming.Step]map[string][]byte // see NewKeyOf

	sessionMoves lineage.Moves // of the transactions that have run so far; TrailOf adds to them

	copies
}

// NewComparer returns the comparer for one run through the steps. It only reads decided.
func NewComparer(s incoming.Sides, pairs *tablepair.Matcher, decided *Decisions) *Comparer {
	return &Comparer{
		Sides: s, pairs: pairs, decided: decided,
		Twins: map[string]tablerow.Row{}, Agreed: map[string][]tablerow.Row{}, converted: map[string]bool{}, rekeyed: map[string]bool{},
		HasTwin: map[*incoming.Step]bool{}, newKeys: map[*incoming.Step]map[string][]byte{},
		copies: copies{carriers: map[CarrierName]*carrier{}, copied: map[tablerow.StoredColumn]map[string]tablerow.Row{}},
	}
}

// NewKeyOf returns the state key that a compared step gives to a row, or nil.
func (comp *Comparer) NewKeyOf(e *incoming.Step, key []byte) []byte {
	return comp.newKeys[e][string(key)]
}

// MovesRows tells whether a compared step changes the key of a row.
func (comp *Comparer) MovesRows(e *incoming.Step) bool { return len(comp.newKeys[e]) > 0 }
