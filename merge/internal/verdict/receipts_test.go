package verdict

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The texts are spelled out, because stored receipts have them.
func TestAReceiptTellsWhatHasArrived(t *testing.T) {
	type reading struct{ restated, inPart, leftOut, omitted bool }

	for _, test := range []struct {
		code, text string
		want       reading
	}{
		{sqlcontract.CodeMeaningChanged, "restated", reading{restated: true}},
		{sqlcontract.CodeMeaningChanged, "not needed", reading{restated: true}},
		{sqlcontract.CodeMeaningChanged, "restated with choices", reading{restated: true, inPart: true}},
		{sqlcontract.CodeMeaningChanged, "restated without dropped columns", reading{restated: true, inPart: true}},
		{sqlcontract.CodeMeaningChanged, "restated without an effect", reading{restated: true, inPart: true}},
		{sqlcontract.CodeMeaningChanged, "left out by choice", reading{leftOut: true, omitted: true}},
		{fault.CheckViolation, "stock >= 0", reading{omitted: true}},
		{fault.RequireFailed, "restated", reading{omitted: true}}, // a contract may say anything
		{fault.PatchNotApplicable, "", reading{}},
	} {
		receipt := sqlcontract.Receipt{Status: sqlcontract.StatusExcluded, Code: test.code, Said: sqlcontract.Output{Text: test.text}}
		got := reading{Restated(receipt), RestatedInPart(receipt), IsLeftOut(receipt), IsOmission(receipt)}
		if got != test.want {
			t.Errorf("%s %q: got %+v, want %+v", test.code, test.text, got, test.want)
		}
	}
}
