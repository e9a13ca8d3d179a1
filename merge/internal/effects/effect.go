package effects

import (
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An Effect is the result of this package. Package judge turns it into findings, and package restate signs its merged change.

// An Effect is what an edit does on the target, beside what it should do there.
type Effect struct {
	Here    []sqlcontract.RowChange // the changes of its replay
	Replay  *facts.Change           // the single writes of the replay, or nil if Here tells all about them
	Failure sqlcontract.Receipt     // of its replay, if that has failed

	// Rows and Unchanged together are the merged change. In a Row, Base and Theirs are the versions before and after the edit on the source,
	// Ours is the present one, and Merged keeps the present value of each cell in conflict.
	Rows      []tablerow.Row
	Unchanged []sqlcontract.RowChange // changes of the replay that are the same as on the source, or indirect

	Troubled  []tablerow.Row // rows with a conflict, and rows whose replayed result is not Merged
	Differing []tablerow.Row // rows that the replay changes differently than on the source; Merged has its result
	Repeated  []tablerow.Row // rows that have the edit's result already, and that the replay changes again
	Stranger  []tablerow.Row // the first row that the replay mistakes for a deleted one with the same key

	// How the replay differs from the run on the source:
	Overwrites    bool   // a troubled row would lose a value of the target
	Computes      bool   // it computes from rows of the target, or reaches more of them
	Unlike        bool   // it computes another change than on the source, and not just the same difference
	SkipsRows     bool   // it does not change a row that it changed on the source
	OtherRows     bool   // it changes a row that it did not change on the source
	ReachesUnseen bool   // as OtherRows, but by a statement itself, and not under the former key of a moved row
	OtherParent   bool   // it gives a row no parent, or another one than its author has inserted
	OtherKeys     bool   // it inserts a row under another key than on the source
	ReadsChanged  bool   // it selects a row by a cell that the target has changed, or computes from that cell
	MissesMoved   bool   // it does not find a row, because the target has changed its key
	IsTangled     bool   // its rows take one another's keys, and cannot all move as on the source
	ReplacesOther bool   // it finds another value than on the source in a cell that it writes, which its revert would not restore
	EmptyLookup   string // a column for which a subquery finds no value any more, or ""

	// What does not fit the schema of the target:
	Unfit       string   // why the rows of the source have no place on the target, or ""
	SkipsUnfit  bool     // the replay does not change a row whose cells on the source cannot be converted
	LostColumns []string // columns that the edit sets and the target lacks

	IsTranslated bool            // there was no replay, so Rows come only from the changes on the source
	formerKeys   map[string]bool // the keys on the source of those of its rows that the target has moved
}

// ChangesRows tells whether the replay changes a row of data.
func (x *Effect) ChangesRows() bool {
	return slices.ContainsFunc(x.Here, func(c sqlcontract.RowChange) bool { return tablerow.IsData(c.Key) })
}

// Finding returns the finding about the troubled rows.
func (x *Effect) Finding() finding.Finding {
	if x.Overwrites {
		return finding.Finding{Kind: model.Overwritten, Text: "would overwrite values that its author never saw", Rows: x.Troubled}
	}
	return finding.Finding{Kind: model.Omitted, Text: "would not bring all of its changes", Rows: x.Troubled}
}

func (x *Effect) noteFormerKey(key []byte) {
	if x.formerKeys == nil {
		x.formerKeys = map[string]bool{}
	}
	x.formerKeys[string(key)] = true
}
