package cli

import (
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// withTokens makes an action on the tokens of the ledger. They are on its host, unless a server of this folder runs the command.
func (a *app) withTokens(action func(*app, *ucli.Context, *repo.Repository, token.Store) error) ucli.ActionFunc {
	return a.inRepo(func(a *app, c *ucli.Context, r *repo.Repository) error {
		if _, err := flags.Expiry(c, time.Now()); c.IsSet("expires") && err != nil {
			return err
		}
		if c.IsSet("semantics") {
			if err := token.CheckSemantics(c.String("semantics")); err != nil {
				return err
			}
		}
		if c.IsSet("locking") {
			if err := lockmode.Check(c.String("locking")); err != nil {
				return err
			}
		}
		if !a.direct() {
			return action(a, c, r, a.serverTokens(r))
		}
		at, err := a.locateOnHost("")
		if err != nil {
			return err
		}
		if err := a.refresh(); err != nil {
			return err
		}
		return a.withHost(at, func(s hostSession) error { return action(a, c, r, s.Tokens(a.ctx, s.Path())) })
	})
}

// tokenAction is an action that a token may call.
type tokenAction struct {
	contract string
	*sqlcontract.Action
}

func (x tokenAction) String() string {
	if x.contract == "" {
		return token.All
	}
	return x.contract + "." + x.Name
}

// tokenActions finds the actions with these names at a revision. A token cannot be the owner of a contract.
func (a *app) tokenActions(r *repo.Repository, rev string, names []string) (list []tokenAction, err error) {
	for _, full := range names {
		if full == token.All {
			list = append(list, tokenAction{"", &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Public}})
			continue
		}
		if name, ok := strings.CutSuffix(full, ".*"); ok { // INSERT, UPDATE and DELETE
			contract, err := a.contract(r, rev, name)
			if err != nil {
				return nil, err
			}
			writers, err := writerRoles(r.Ledger(), rev, contract)
			if err != nil {
				return nil, err
			}
			if len(writers) == 0 {
				return nil, fault.New(fault.CallerNotAllowed, "Save the contract: aergo contract show "+name+" > "+name+".sql. Add the line ROLE (clerk) MAY WRITE; to the file. Then: aergo deploy "+name+".sql", "only the owner of %s can write with SQL, and no token can be the owner", name)
			}
			list = append(list, tokenAction{name, &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Role, Roles: writers}})
			continue
		}
		contract, action, err := a.findAction(r, rev, full)
		if err != nil {
			return nil, err
		}
		if action.Visibility != sqlcontract.Public && action.Visibility != sqlcontract.Role {
			return nil, fault.New(fault.CallerNotAllowed, "Choose an action that is PUBLIC or has a ROLE: aergo contract show "+contract, "no token can call %s, because it is %s", full, strings.ToUpper(action.Visibility.String()))
		}
		list = append(list, tokenAction{contract, action})
	}
	return list, nil
}

// writerRoles returns the roles that may write the rows of a contract with SQL.
func writerRoles(l *ledger.Ledger, rev string, c *sqlcontract.Contract) ([]string, error) {
	state, err := l.StateOf(rev)
	if err != nil {
		return nil, err
	}
	rights, err := l.RightsIn(state, c.Name, "")
	if err != nil || !rights.IsTeams || slices.Contains(c.Writers, string(dd.Editor)) {
		return c.Writers, err
	}
	return append(slices.Clip(c.Writers), string(dd.Editor)), nil
}

// missingRoles says which roles of contracts a token still needs.
func (a *app) missingRoles(r *repo.Repository, t token.Token, actions []tokenAction) error {
	for _, x := range actions {
		has := x.Visibility == sqlcontract.Public
		for _, role := range x.Roles {
			held, err := roles.Holds(a.ctx, a.ahead(r, ""), "", x.contract, role, t.Account())
			if err != nil {
				return err
			}
			has = has || held
		}
		if !has {
			a.Say("  %s needs the role %s. Grant it: aergo grant %s --contract %s --to %s", x, strings.Join(x.Roles, " or "), x.Roles[0], x.contract, t.Name)
		}
	}
	return nil
}

// admitToken registers the name of a token's account, and grants it a role on a branch unless it has a sufficient one. If others must
// sign first, it returns done.
func (a *app) admitToken(r *repo.Repository, t token.Token, branch string, calls bool) (done bool, err error) {
	account := t.Account()
	descriptor, err := t.Descriptor()
	if err != nil {
		return false, err
	}
	var list []dd.Change
	switch i, known, err := r.Ledger().Identity(t.Name); {
	case err != nil:
		return false, err
	case !known:
		list = append(list, dd.AddIdentity{Name: t.Name, Descriptor: descriptor})
	case i.Account != account:
		return false, nameTakenError(r, t, i.Account)
	}
	grants, err := roles.GrantsOf(r, account)
	if err != nil {
		return false, err
	}
	if t.Proposes {
		list = append(list, proposerGrants(t, grants)...)
	} else if role := neededRole(t, calls); !hasNeededRole(t, grants, calls) {
		list = append(list, dd.Grant{Role: role, Pattern: branch, Account: account})
		if t.Schema != "" {
			list = append(list, dd.Grant{Role: role, Pattern: preview.Folder + "*", Account: account})
		}
	}
	editor := dd.EditorGrant(account)
	if a.cmd.String("role") == string(dd.Editor) && !roles.HasGrant(grants, editor) {
		list = append(list, editor)
	}
	binding, err := schemaBinding(r.Ledger(), t)
	if err != nil {
		return false, err
	}
	return a.changes(r.WithMessage(repo.TokenGrant), append(list, binding...))
}

// neededRole returns the role that a token needs on its branch. calls tells whether it writes.
func neededRole(t token.Token, calls bool) dd.Role {
	switch {
	case t.NoRead:
		return dd.Caller
	case calls:
		return dd.Writer
	}
	return dd.Reader
}

func hasNeededRole(t token.Token, grants []dd.RoleRecord, calls bool) bool {
	return slices.ContainsFunc(grants, func(g dd.RoleRecord) bool {
		return !calls || g.Role == neededRole(t, calls) || g.Role == dd.Writer || g.Role == dd.Producer
	})
}

// keepsRevokedRole reports whether an admin has revoked the role that a token needs, and the command does not ask for it again with --call.
// A token without a secret and without roles gets its role with a secret, which renew asks for.
func (a *app) keepsRevokedRole(r *repo.Repository, t token.Token, calls, renew bool) (bool, error) {
	grants, err := roles.GrantsOf(r, t.Account())
	if err != nil {
		return false, err
	}
	isNew := renew && t.Hash == nil && len(grants) == 0
	asksForRole := a.cmd.IsSet("call") || a.cmd.IsSet("role") || a.cmd.IsSet("schema") || a.cmd.Bool("propose")
	lacksRole := !hasNeededRole(t, grants, calls) || t.Proposes && len(proposerGrants(t, grants)) > 0
	return !isNew && !asksForRole && lacksRole, nil
}

// checkNameIsFree fails if the name of a token belongs to another account.
func checkNameIsFree(r *repo.Repository, t token.Token) error {
	i, isKnown, err := r.Ledger().Identity(t.Name)
	if err != nil || !isKnown || i.Account == t.Account() {
		return err
	}
	return nameTakenError(r, t, i.Account)
}

func nameTakenError(r *repo.Repository, t token.Token, holder objectstore.Account) error {
	roles, err := roles.GrantsOf(r, holder)
	if err != nil {
		return err
	}
	next := "Choose another name. If the token is on another server of yours, copy the file .aergo/tokens.json from that server."
	if len(roles) == 0 {
		next = "A name stays with its account, also after its token is revoked. Choose another name: aergo token new NAME"
	}
	if t.Schema != "" {
		next += "\nTo give the schema to a token with another name: aergo token new NAME --schema " + t.Schema
	}
	return fault.New(fault.StateConflict, next, "the name %s belongs to the account %s, and this server has no token for it", t.Name, holder)
}
