package cli

import (
	"net/url"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

// checkProposing fails unless a new token can be that of a bot.
func checkProposing(c *ucli.Context, r *repo.Repository) error {
	if slices.ContainsFunc([]string{"call", "no-read", "schema"}, c.IsSet) {
		return fault.New(fault.InvalidArgument, "Make a second token for that.", "--propose cannot be combined with --call, --no-read or --schema")
	}
	_, err := mergerequest.Open(r)
	return err
}

// proposerGrants returns the grants that the token of a bot lacks.
func proposerGrants(t token.Token, held []dd.RoleRecord) (changes []dd.Change) {
	for _, grant := range []dd.Grant{
		{Role: dd.Reader, Pattern: "*", Account: t.Account()},
		{Role: dd.Writer, Pattern: t.Name + "/*", Account: t.Account()},
		{Role: dd.Writer, Pattern: branch.MergeRequests, Account: t.Account()},
	} {
		if !roles.HasGrant(held, grant) {
			changes = append(changes, grant)
		}
	}
	return changes
}

// cloneAddressFor returns the address from which a bot clones with its token, or "".
func (a *app) cloneAddressFor(t token.Token, secret string) string {
	if !t.Proposes || !a.hasServer() {
		return ""
	}
	origin, err := a.remoteOr("")
	if err != nil {
		return ""
	}
	at, err := url.Parse(origin)
	if err != nil {
		return ""
	}
	at.User = url.UserPassword(t.Name, secret)
	return at.String()
}
