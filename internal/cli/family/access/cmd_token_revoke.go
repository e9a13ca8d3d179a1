package access

import (
	"fmt"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/repo"
)

func tokenRevoke(a *command.Context, c *ucli.Context, r *repo.Repository, store token.Store) error {
	t, err := token.Revoke(store, c.Args().First())
	if err != nil {
		return err
	}
	return unfinishedRevocation(t, revoking(a, r, t.Account(), func() error { return removeToken(a, r, store, t) }))
}

// removeToken revokes the roles of a stopped token, and then deletes its key unless that owns a schema.
func removeToken(a *command.Context, r *repo.Repository, store token.Store, t token.Token) error {
	if done, err := serving.PublishTokens(a, r, store); done || err != nil {
		return err
	}
	name := t.Name
	grants, err := roles.GrantsOf(r, t.Account())
	if err != nil {
		return err
	}
	list := slicesx.Map(grants, func(g dd.RoleRecord) dd.Change {
		return dd.Revoke{Role: g.Role, Pattern: g.Pattern, Account: g.Account}
	})
	if done, err := rights.Changes(a, r, list); done || err != nil {
		return err
	}
	if t.Schema == "" {
		if err := token.Remove(store, name); err != nil {
			return err
		}
		if done, err := serving.PublishTokens(a, r, store); done || err != nil {
			return err
		}
	}
	a.Done("Token %s is revoked. Its transactions remain in the ledger under its name.", name)
	if t.Schema != "" {
		a.Say("  The server keeps its key, because no other can change the schema %s. To use it again: aergo token new %s", t.Schema, name)
	}
	return a.Document(tokenOf(t))
}

// stoppedText describes a token without a secret.
func stoppedText(t token.Token, hasRoles bool) string {
	if t.Schema != "" && !hasRoles {
		return "revoked"
	}
	keep := "aergo token new %[1]s"
	if hasRoles { // token new would replace its calls
		keep = "aergo token edit %[1]s --new-secret"
	}
	return fmt.Sprintf("half revoked or half made. To keep it: "+keep+" · or to end it for good: aergo token revoke %[1]s", human.Clean(t.Name))
}
