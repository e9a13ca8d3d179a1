package rights

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/objectstore"
)

// DiscloseFlag is the flag of the commands that call CheckLiftsNoRules.
func DiscloseFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "disclose", Usage: "go on although the account then sees the data that read rules hide from it"}
}

// CheckLiftsNoRules is for a step that exempts an account from the read rules, by making it a peer or giving it a role. It fails if the
// rules hide anything from that account, unless the user has consented. becomes is what the account would be, such as "a peer".
func CheckLiftsNoRules(a *command.Context, account objectstore.Account, becomes string) error {
	if a.Flags.Bool("disclose") {
		return nil
	}
	restrictions, err := a.Repo.Ledger().AccessOf(account)
	if err != nil || restrictions == nil {
		return err
	}
	return fault.New(fault.WouldDisclose, "To allow this add --disclose.", "as %s, %s would see all data that read rules hide", becomes, a.Who(account))
}
