package copies

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// NotReferencesFlag returns the flag that answers the question of AcceptsSuspects with no.
func NotReferencesFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "not-references", Usage: "with --both: the columns that look like references are none, and keep their values"}
}

// AcceptsSuspects tells whether some columns of a contract that look like references are to follow their rows. It fails without an answer.
func AcceptsSuspects(a *command.Context, contract string, suspects []plainrules.Suspect) (bool, error) {
	columns := human.CleanLines(plainrules.Lines(contract, suspects))
	answer, err := answerAbout(a, columns)
	if err != nil {
		return false, err
	}
	err = answer.Check(contract, suspects, "Add --yes if they are references, which follow their rows. Add --not-references if they are to keep their values.")
	if err != nil {
		return false, err
	}
	if answer == plainrules.Follow {
		a.Warn("These columns follow the rows that get other keys:\n  %s", columns)
	}
	return answer == plainrules.Follow, nil
}

// answerAbout returns the answer that a flag gives, or else asks on a terminal.
func answerAbout(a *command.Context, columns string) (plainrules.Answer, error) {
	switch {
	case a.Flags.Bool("not-references"):
		return plainrules.Stay, nil
	case a.Flags.Bool("yes"):
		return plainrules.Follow, nil
	case !a.CanAsk():
		return plainrules.Unanswered, nil
	}

	typed, err := a.Prompt("These columns look like references to rows that get other keys, but have no foreign key:\n  " + columns +
		"\nAre they references, which must follow these rows? [y]es, [n]o, [q]uit:")
	switch {
	case err != nil:
		return plainrules.Unanswered, err
	case typed == "y" || typed == "yes":
		return plainrules.Follow, nil
	case typed == "n" || typed == "no":
		return plainrules.Stay, nil
	}
	return plainrules.Unanswered, fault.New(fault.Declined, "", "you did not answer, so nothing was changed")
}
