package mergeview

import (
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// Refusal says why a merge has not run a transaction. A restated one is no failure, so it gets no error code.
func Refusal(c ledger.CallSummary) string {
	if c.Restated {
		return "restated: " + human.Clean(c.Reason)
	}
	return "excluded: " + Reason(c)
}
