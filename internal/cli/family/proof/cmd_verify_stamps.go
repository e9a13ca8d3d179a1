package proof

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/peers/witness"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/repo"
)

// verifyStampFlags returns the flags that Check reads.
func verifyStampFlags() []ucli.Flag {
	return append(flags.StampTrust(),
		&ucli.StringSliceFlag{Name: "stamp", Usage: "the history must continue that of the kept stamp in `FILE`; may be repeated"},
		&ucli.StringFlag{Name: "witness", Usage: "the history must have all heads that the witness ledger at `ADDRESS` has recorded"})
}

// checkStamps verifies the stamps of a ledger, and its history against those that the command line names.
func checkStamps(a *command.Context, c *ucli.Context, r *repo.Repository) (check witness.Check, err error) {
	check.Ledger = r.Ledger()
	if check.Trust, err = flags.Trust(c, a.ReadText); err != nil {
		return check, err
	}
	if c.IsSet("witness") {
		if err := checkRecords(a, &check, c.String("witness")); err != nil {
			return check, err
		}
	}
	for _, name := range c.StringSlice("stamp") {
		file, err := a.ReadText(name, proof.MaxFileSize)
		if err != nil {
			return check, err
		}
		if err := check.Kept([]byte(file)); err != nil {
			return check, fmt.Errorf("%s: %w", name, err)
		}
	}
	err = check.Stored()
	return check, err
}

// checkRecords reads a witness in a temporary clone, which verifies its signatures.
func checkRecords(a *command.Context, check *witness.Check, given string) error {
	key, err := a.Reader()
	if err != nil {
		return err
	}
	dir, err := tempdir.New("witness")
	if err != nil {
		return err
	}
	defer dir.Remove()
	from, _, id, err := places.Source(a, given, key)
	if err != nil {
		return fmt.Errorf("reading the witness: %w", err)
	}
	defer from.Close()
	w, did, err := repo.Clone(a.Ctx, filepath.Join(dir.Path, "witness"), id, from, repo.FetchOptions{Branches: []string{stamp.WitnessBranch}}, repo.Options{})
	if w != nil {
		defer func() { _ = w.Close() }() // the clone is deleted
	}
	if err := cmp.Or(err, did.Err()); err != nil {
		return fmt.Errorf("reading the witness: %w", err)
	}
	return check.Recorded(a.Ctx, w)
}

// sayCheckedStamps prints the newest verified stamp of each branch and witness, and counts what is not verified.
func sayCheckedStamps(a *command.Context, check witness.Check) {
	var newest []stamp.Finding
	unverified := 0
	for _, f := range check.Findings {
		switch i := slices.IndexFunc(newest, func(n stamp.Finding) bool { return n.Branch == f.Branch && n.Witness == f.Witness }); {
		case !f.Verified:
			unverified++
		case i < 0:
			newest = append(newest, f)
		case f.Number > newest[i].Number:
			newest[i] = f
		}
	}
	for _, f := range newest {
		a.Say("  %s.", stampSentence(check.Ledger, f))
	}
	if check.Outside > 0 {
		a.Say("  The history agrees with %s from outside the ledger.", human.Plural(check.Outside, "stamp"))
	}
	if unverified > 0 {
		a.Say("  NOT verified: %s. --tsa-roots and --witness-id name the witnesses that you trust. For details: aergo stamp list", human.Plural(unverified, "stamp"))
	}
	if check.Unchecked > 0 {
		a.Say("  NOT checked: %s of branches that are deleted, or not in this replica.", human.Plural(check.Unchecked, "stamp"))
	}
	if check.Ignored > 0 {
		a.Say("  Ignored: %s without a stamp of this history.", human.Plural(check.Ignored, "row"))
	}
}

func anyVerified(stamps []stamp.Finding) bool {
	return slices.ContainsFunc(stamps, func(f stamp.Finding) bool { return f.Verified })
}
