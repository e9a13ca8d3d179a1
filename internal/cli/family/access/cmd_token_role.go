package access

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/repo"
)

// callsOfNewToken returns what --call and --role let a new token call.
func callsOfNewToken(c *ucli.Context, r *repo.Repository) ([]string, error) {
	calls, role := c.StringSlice("call"), dd.Role(c.String("role"))
	if !c.IsSet("role") {
		return calls, nil
	}
	if !slices.Contains([]dd.Role{dd.Reader, dd.Writer, dd.Editor}, role) {
		return nil, fault.New(fault.InvalidFlagValue, "aergo token new NAME --role editor", "--role takes reader, writer or editor, not %q", role)
	}
	hasOtherRole := c.Bool("propose") || c.Bool("no-read") || role == dd.Reader && (c.IsSet("call") || c.IsSet("schema"))
	if hasOtherRole {
		return nil, fault.New(fault.InvalidChoice, "aergo help token new", "the other flags give the token another role than %s, so leave out --role", role)
	}
	if role == dd.Editor {
		if err := checkHasEditors(r); err != nil {
			return nil, err
		}
	}
	if role == dd.Reader || len(calls) > 0 {
		return calls, nil
	}
	return []string{token.All}, nil
}

// checkHasEditors fails unless the role editor takes effect at once, as it does in a team's ledger.
func checkHasEditors(r *repo.Repository) error {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	isTeams, err := state.IsTeams()
	if err != nil || isTeams {
		return err
	}
	return fault.New(fault.StateConflict, "aergo share --team · aergo token new NAME --call 'CONTRACT.*'", "--role editor needs a ledger that is a team's")
}
