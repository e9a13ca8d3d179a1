package merging

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

// Answered prints the results of requests. It returns an error if some were refused. dry means that they
// were only tried.
func Answered(a *command.Context, answers []repo.Answer, dry bool) error {
	a.Names = nil // a request may have given an account a name
	sum := jsonview.Submission{Verdicts: make([]jsonview.Answer, len(answers))}
	blocks, on := 0, ""
	earlier := 0 // merges that were made before, and are in none of these blocks
	unlisted := 0
	for i, s := range answers {
		v, text := places.DescribeAnswer(a, s, dry)
		isPlainEdit := v.Verdict == "included" && len(v.Differs) == 0 && s.Merge == nil && !s.Summary.IsAction && !s.Block.IsZero()
		if isPlainEdit && i >= mergeview.MaxVerdicts {
			unlisted++
		} else {
			a.Say("%s", text)
		}
		sum.Verdicts[i] = v
		a.Chosen(s.Chosen)
		if s.Merge != nil && !dry {
			a.NoteMerge(*s.Merge)
		}
		if s.Merge != nil && !a.JSON {
			a.Merges().ShortVerdicts(*s.Merge)
			if err := a.Merges().Overwritten(*s.Merge, "This merge overwrites", s.Branch, "aergo diff "+s.Merge.Target.Short()+" "+s.Block.Short()); err != nil {
				return err
			}
			if _, err := Joined(a, *s.Merge, s.Branch); err != nil {
				return err
			}
		}
		switch v.Verdict {
		case "included":
			sum.Included++
			if s.Merge != nil && s.Block.IsZero() {
				earlier++
			}
		case "failed":
			sum.Failed++
		case "not admitted":
			sum.NotAdmitted++
		}
		if b := jsonview.ID(s.Block); b != "" && b != sum.Block {
			sum.Block, on = b, s.Branch
			blocks++
		}
	}
	if unlisted > 0 {
		a.Say("  … and %s more. To list all: aergo log", human.Grouped(unlisted))
	}
	if err := a.Document(sum); err != nil {
		return err
	}
	n, refused := len(answers), sum.Failed+sum.NotAdmitted
	switch {
	case dry && refused == 0:
		a.Done("%s, all valid. Dry run: nothing was executed.", human.Plural(n, "request"))
	case dry:
		a.Say("%s, %d not valid. Dry run: nothing was executed.", human.Plural(n, "request"), refused)
	case sum.Block != "":
		where := "Block " + sum.Block[:7]
		if blocks > 1 {
			where = fmt.Sprintf("%d blocks, the last one %s", blocks, sum.Block[:7])
		}
		counts := fmt.Sprintf("%d included", sum.Included-earlier)
		if refused > 0 {
			counts += fmt.Sprintf(", %d failed, %d not admitted", sum.Failed, sum.NotAdmitted)
		}
		a.Done("%s%s: %s.", where, signing.OnBranch(a, on), counts)
	}
	if refused > 0 {
		return fault.New(fault.BatchPartlyRefused, "The lines above give the reason for each, and the remedy.", "%d of %s %s refused", refused, human.Plural(n, "request"), human.Were(refused))
	}
	return nil
}
