package finding

import (
	"testing"

	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/model"
)

func TestAPlainMergeListsOnlyWhatAReleaseHasListed(t *testing.T) {
	statement := &incoming.Step{Class: incoming.AdHoc}
	imported := &incoming.Step{Class: incoming.Imported}
	plain, release11 := model.Terms{}, model.Terms{SecondRelease: true}

	for name, test := range map[string]struct {
		finding Finding
		terms   model.Terms
		stops   bool
	}{
		"a statement overwrites a value":         {Finding{Cause: Overwrite, Step: statement}, plain, false},
		"an import overwrites a value":           {Finding{Cause: Overwrite, Step: imported}, plain, true},
		"an import overwrites, as in 1.1":        {Finding{Cause: Overwrite, Step: imported}, release11, false},
		"a statement fails":                      {Finding{Cause: Failure, Step: statement}, plain, false},
		"an import fails":                        {Finding{Cause: Failure, Step: imported}, plain, true},
		"the signer of an import has no right":   {Finding{Cause: Refusal, Step: imported}, plain, false},
		"the target has reverted a pick":         {Finding{Cause: RevertedHere, Step: statement}, plain, true},
		"the target has reverted it, as in 1.1":  {Finding{Cause: RevertedHere, Step: statement}, release11, false},
		"the finding has no cause to be listed":  {Finding{Step: statement}, plain, true},
		"the finding is about the merge as such": {Finding{Cause: Refusal}, plain, true},
	} {
		if got := test.finding.Stops(test.terms); got != test.stops {
			t.Errorf("%s: Stops is %t, want %t", name, got, test.stops)
		}
	}
}

func TestACarefulMergeStopsForEveryFinding(t *testing.T) {
	terms := model.Terms{Careful: true, FirstRelease: true, SecondRelease: true}
	for cause := range policy {
		for _, class := range []incoming.Class{incoming.AdHoc, incoming.Imported, incoming.SignedRows} {
			f := Finding{Cause: cause, Step: &incoming.Step{Class: class}}
			if !f.Stops(terms) {
				t.Errorf("a careful merge passes cause %d for a step of class %v", cause, class)
			}
		}
	}
}
