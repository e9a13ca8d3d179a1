package access

import (
	"net/url"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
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

// cloneAddressFor returns the address from which a bot clones with its token, or "".
func cloneAddressFor(a *command.Context, t token.Token, secret string) string {
	if !t.Proposes || !places.HasServer(a) {
		return ""
	}
	origin, err := places.RemoteOr(a, "")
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
