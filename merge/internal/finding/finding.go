package finding

import (
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Finding is one reason why a merge is not what the authors of its source meant.
type Finding struct {
	Kind model.FindingKind
	Text string // a phrase; for a step it follows the step's name: "would run twice"

	Step    *incoming.Step      // nil if the finding is about the merge as a whole
	Receipt sqlcontract.Receipt // of Step, if that is excluded
	Rows    []tablerow.Row      // some of the rows concerned, with their conflicts

	// Collision tells that a choice for the only conflict in Rows settles the finding. Any other finding needs a choice about the unit of Step.
	Collision bool
	// IfAccepted says what accepting the unit would do, if Kind offers no such choice: "overwrite the cells that it sets".
	IfAccepted string
}

// MaxRows bounds Finding.Rows.
const MaxRows = 10
