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
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	if err := state.CheckMayGrant(role); err != nil {
		return nil, err
	}
	if role == dd.Reader || len(calls) > 0 {
		return calls, nil
	}
	return []string{token.All}, nil
}
