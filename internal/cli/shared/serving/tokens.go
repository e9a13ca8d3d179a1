package serving

import (
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// WithTokens makes an action on the tokens of the ledger. They are on its host, unless a server of this folder runs the command.
func WithTokens(a *command.Context, action func(*command.Context, *ucli.Context, *repo.Repository, token.Store) error) ucli.ActionFunc {
	return a.InRepo(func(a *command.Context, c *ucli.Context, r *repo.Repository) error {
		if _, err := flags.Expiry(c, time.Now()); c.IsSet("expires") && err != nil {
			return err
		}
		if c.IsSet("locking") {
			if err := lockmode.Check(c.String("locking")); err != nil {
				return err
			}
		}
		if !hosts.Direct(a) {
			return action(a, c, r, rights.ServerTokens(a, r))
		}
		at, err := hosts.LocateOnHost(a, "")
		if err != nil {
			return err
		}
		if err := sending.Refresh(a); err != nil {
			return err
		}
		return hosts.WithHost(a, at, func(s hosts.HostSession) error { return action(a, c, r, s.Tokens(a.Ctx, s.Path())) })
	})
}

// TokenAction is an action that a token may call.
type TokenAction struct {
	Contract string
	*sqlcontract.Action
}

func (x TokenAction) String() string {
	if x.Contract == "" {
		return token.All
	}
	return x.Contract + "." + x.Name
}

// TokenActions finds the actions with these names at a revision. A token cannot be the owner of a contract.
func TokenActions(a *command.Context, r *repo.Repository, rev string, names []string) (list []TokenAction, err error) {
	for _, full := range names {
		if full == token.All {
			list = append(list, TokenAction{"", &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Public}})
			continue
		}
		if name, ok := strings.CutSuffix(full, ".*"); ok { // INSERT, UPDATE and DELETE
			contract, err := a.Contract(r, rev, name)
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
			list = append(list, TokenAction{name, &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Role, Roles: writers}})
			continue
		}
		contract, action, err := a.FindAction(r, rev, full)
		if err != nil {
			return nil, err
		}
		if action.Visibility != sqlcontract.Public && action.Visibility != sqlcontract.Role {
			return nil, fault.New(fault.CallerNotAllowed, "Choose an action that is PUBLIC or has a ROLE: aergo contract show "+contract, "no token can call %s, because it is %s", full, strings.ToUpper(action.Visibility.String()))
		}
		list = append(list, TokenAction{contract, action})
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

// MissingRoles says which roles of contracts a token still needs.
func MissingRoles(a *command.Context, r *repo.Repository, t token.Token, actions []TokenAction) error {
	for _, x := range actions {
		has := x.Visibility == sqlcontract.Public
		for _, role := range x.Roles {
			held, err := roles.Holds(a.Ctx, sending.Ahead(a, r, ""), "", x.Contract, role, t.Account())
			if err != nil {
				return err
			}
			has = has || held
		}
		if !has {
			a.Say("  %s needs the role %s. Grant it: aergo grant %s --contract %s --to %s", x, strings.Join(x.Roles, " or "), x.Roles[0], x.Contract, t.Name)
		}
	}
	return nil
}

// AdmitToken registers the name of a token's account, and grants it a role on a branch unless it has a sufficient one. If others must
// sign first, it returns done.
func AdmitToken(a *command.Context, r *repo.Repository, t token.Token, branch string, calls bool) (done bool, err error) {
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
	} else if role := NeededRole(t, calls); !hasNeededRole(t, grants, calls) {
		list = append(list, dd.Grant{Role: role, Pattern: branch, Account: account})
		if t.Schema != "" {
			list = append(list, dd.Grant{Role: role, Pattern: preview.Folder + "*", Account: account})
		}
	}
	editor := dd.EditorGrant(account)
	if a.Flags.String("role") == string(dd.Editor) && !roles.HasGrant(grants, editor) {
		list = append(list, editor)
	}
	if filesEditor := dd.ContractGrant(dd.Editor, ledger.FilesContract, account); writesFiles(t) && !roles.HasGrant(grants, filesEditor) {
		list = append(list, filesEditor)
	}
	binding, err := schemaBinding(r.Ledger(), t)
	if err != nil {
		return false, err
	}
	return rights.Changes(a, r.WithMessage(repo.TokenGrant), append(list, binding...))
}

// writesFiles reports whether a token was made to change the stored files of the ledger, which takes their role editor.
func writesFiles(t token.Token) bool {
	isOfFiles := func(call string) bool { return strings.HasPrefix(call, ledger.FilesContract+".") }
	return !t.Proposes && !t.NoRead && slices.ContainsFunc(t.Calls, isOfFiles)
}

// NeededRole returns the role that a token needs on its branch. calls tells whether it writes.
func NeededRole(t token.Token, calls bool) dd.Role {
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
		return !calls || g.Role == NeededRole(t, calls) || g.Role == dd.Writer || g.Role == dd.Producer
	})
}

// KeepsRevokedRole reports whether an admin has revoked the role that a token needs, and the command does not ask for it again with --call.
// A token without a secret and without roles gets its role with a secret, which renew asks for.
func KeepsRevokedRole(a *command.Context, r *repo.Repository, t token.Token, calls, renew bool) (bool, error) {
	grants, err := roles.GrantsOf(r, t.Account())
	if err != nil {
		return false, err
	}
	isNew := renew && t.Hash == nil && len(grants) == 0
	asksForRole := a.Flags.IsSet("call") || a.Flags.IsSet("role") || a.Flags.IsSet("schema") || a.Flags.Bool("propose")
	lacksRole := !hasNeededRole(t, grants, calls) || t.Proposes && len(proposerGrants(t, grants)) > 0
	return !isNew && !asksForRole && lacksRole, nil
}

// CheckNameIsFree fails if the name of a token belongs to another account.
func CheckNameIsFree(r *repo.Repository, t token.Token) error {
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

// schemaBinding returns the grant that makes a token an admin of its schema, if it lacks that in a team's ledger.
func schemaBinding(l *ledger.Ledger, t token.Token) ([]dd.Change, error) {
	standing, err := l.Standing(t.Schema, t.Account())
	if err != nil || t.Schema == "" || standing == sqlcontract.NoTeam || standing == sqlcontract.Admin {
		return nil, err
	}
	return []dd.Change{dd.ContractGrant(dd.Admin, t.Schema, t.Account())}, nil
}
