package tokencmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/hostcmd"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Command returns aergo token.
func (e Env) Command() *ucli.Command {
	expires := &ucli.StringFlag{Name: "expires", Usage: "the token expires after `TIME`, such as 90d, or on a day, or never"}
	semantics := &ucli.StringFlag{Name: "semantics", Usage: "at the PostgreSQL port, statements mean what they do in `SYSTEM`: postgresql (the default) or sqlite"}
	return &ucli.Command{
		Name: "token", Usage: "manage access tokens for HTTP and PostgreSQL clients", ArgsUsage: "[list]", Category: "trust", Action: e.WithTokens(e.tokens),
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list the tokens", Action: e.WithTokens(e.tokens)},
			{
				Name: "new", Usage: "make a token", ArgsUsage: "NAME", Action: e.WithTokens(e.tokenNew),
				Flags: []ucli.Flag{
					&ucli.StringSliceFlag{Name: "call", Usage: "let the token call the action `CONTRACT.ACTION`; may be repeated. CONTRACT.* allows INSERT, UPDATE and DELETE instead"},
					&ucli.BoolFlag{Name: "no-read", Usage: "with --call: the token reads nothing but the results of its own calls"},
					&ucli.BoolFlag{Name: "local", Usage: "on a validator: the token works only on this server, and no other validator can sign for it"},
					&ucli.StringFlag{Name: "schema", Usage: "let the token create and write the tables of the new contract `NAME`, at the PostgreSQL port"},
					expires, semantics,
				},
			},
			{
				Name: "edit", Usage: "change what a token may call, or its secret", ArgsUsage: "NAME", Action: e.WithTokens(e.tokenEdit),
				Flags: []ucli.Flag{
					&ucli.StringSliceFlag{Name: "call", Usage: "let the token call the action `CONTRACT.ACTION`, and no others; may be repeated"},
					&ucli.BoolFlag{Name: "new-secret", Usage: "give the token a new secret; the old one stops working immediately"},
					&ucli.BoolFlag{Name: "validators", Usage: "make the token work on the present validators of main, and on no other server"},
					&ucli.StringFlag{Name: "sender", Usage: "accept only Standard Webhooks messages signed with `KEY`: whsec_… or whpk_…"},
					&ucli.StringFlag{Name: "endpoint", Usage: "with --sender: the endpoint `ID` that v2a signatures name, such as those of another ledger"},
					expires, semantics,
				},
			},
			{Name: "revoke", Usage: "revoke a token", ArgsUsage: "NAME", Action: e.WithTokens(e.tokenRevoke)},
		},
	}
}

// WithTokens makes an action on the tokens of the ledger. They are on its host, unless a server of this folder runs the command.
func (e Env) WithTokens(action func(*ucli.Context, *repo.Repository, token.Store) error) ucli.ActionFunc {
	return e.InRepo(func(c *ucli.Context, r *repo.Repository) error {
		if _, err := flags.Expiry(c, time.Now()); c.IsSet("expires") && err != nil {
			return err
		}
		if s := c.String("semantics"); c.IsSet("semantics") && s != token.PostgreSQL && s != token.SQLite {
			return fault.New(fault.InvalidArgument, "", "--semantics is %s or %s, not %q", token.PostgreSQL, token.SQLite, s)
		}
		if !e.Direct() {
			return action(c, r, e.serverTokens(r))
		}
		at, err := e.Hosts.Locate("")
		if err != nil {
			return err
		}
		if err := e.Refresh(); err != nil {
			return err
		}
		return e.Hosts.With(at, func(s hostcmd.Session) error { return action(c, r, s.Tokens(e.Ctx, at.Path())) })
	})
}

// expiryText says when a token expires, or returns "".
func (e Env) expiryText(t token.Token) string {
	switch {
	case t.Expires.IsZero():
		return ""
	case t.Expired():
		return "expired " + e.Date(t.Expires)
	}
	return "expires " + e.Date(t.Expires)
}

type tokenJSON struct {
	Name    string              `json:"name"`
	Account objectstore.Account `json:"account"`
	Calls   []string            `json:"calls"`
	NoRead  bool                `json:"no_read,omitempty"`
	Shared  bool                `json:"validators,omitempty"`
	Secret  string              `json:"secret,omitempty"` // of a new token
	Expires time.Time           `json:"expires,omitzero"`

	Schema    string `json:"schema,omitempty"`
	Semantics string `json:"semantics,omitempty"`
	URL       string `json:"url,omitempty"` // for an application, with a new secret
}

func tokenOf(t token.Token) tokenJSON {
	return tokenJSON{Name: t.Name, Account: t.Account(), Calls: append([]string{}, t.Calls...), NoRead: t.NoRead, Shared: t.Shared != nil, Expires: t.Expires, Schema: t.Schema, Semantics: t.Semantics}
}

func (e Env) tokens(c *ucli.Context, r *repo.Repository, store token.Store) error {
	list, err := store.Load()
	if err != nil {
		return err
	}
	hooks, err := hook.List(metadir.Path(r.Dir(), ""))
	if err != nil {
		return err
	}
	records, lines := []tokenJSON{}, [][]string{}
	for _, t := range list {
		records = append(records, tokenOf(t))
		grants, err := e.GrantsOf(r, t.Account())
		if err != nil {
			return err
		}
		roles := slicesx.Map(grants, func(g dd.RoleRecord) string { return string(g.Role) + " of " + human.Clean(g.Pattern) })
		state := sharedText(store, t)
		if t.Hash == nil && !slices.ContainsFunc(hooks, func(h hook.Hook) bool { return h.Signs && h.Name == t.Name }) {
			state = stoppedText(t, len(grants) > 0)
		}
		lines = append(lines, []string{human.Clean(t.Name), cmp.Or(strings.Join(roles, ", "), "no role"), "calls " + cmp.Or(strings.Join(t.Calls, ", "), "nothing") + sqlText(t), e.expiryText(t), state})
	}
	e.Columns(lines)
	return e.Document(records)
}

func (e Env) tokenNew(c *ucli.Context, r *repo.Repository, store token.Store) error {
	name := c.Args().First()
	actions, err := e.Actions(r, "", c.StringSlice("call"))
	if err != nil {
		return err
	}
	if editor, ok := store.(*sharedtoken.Editor); ok && !c.Bool("local") {
		if err := editor.Begin(name); err != nil {
			return err
		}
	}
	// The key is stored before the directory knows it, and has no secret until then. So the command can be
	// repeated if it was interrupted, or if others must sign its changes.
	t, err := token.Make(store, name)
	if err != nil {
		return err
	}
	if t.Hash != nil {
		return fault.New(fault.AlreadyExists, fmt.Sprintf("To change what it may call: aergo token edit %s --call CONTRACT.ACTION\nFor a new secret: aergo token edit %[1]s --new-secret", name), "there is a token %s already", name)
	}
	if t.Shared != nil && c.Bool("local") {
		return fault.New(fault.StateConflict, "Choose another name.", "the validators share the keys of the token %s", name)
	}
	if t.NoRead != c.Bool("no-read") {
		if t, err = token.SetNoRead(store, name, c.Bool("no-read")); err != nil {
			return err
		}
	}
	if c.IsSet("schema") {
		t.Schema = c.String("schema")
		err = pgclient.CheckSchema(r, t)
	}
	if err == nil && t.NoRead {
		err = checkNoRead(r, t)
	}
	if err == nil {
		err = e.issueToken(r, store, t, actions, true)
	}
	if i, known, failed := r.Ledger().Identity(name); err != nil && failed == nil && (!known || i.Account != t.Account()) {
		err = errors.Join(err, token.Remove(store, name))
	}
	return err
}

// checkNoRead fails unless a new token can call on the current branch, and would read nothing.
func checkNoRead(r *repo.Repository, t token.Token) error {
	l := r.Ledger()
	switch b, err := l.Branch(l.Current()); {
	case err != nil:
		return err
	case !b.Registered:
		return fault.New(fault.InvalidArgument, "aergo branch --register "+b.Name, "a token with --no-read can call only on a registered branch")
	case !readsNothing(r, t):
		return fault.New(fault.StateConflict, "Make the ledger private, or hide its tables with READ RULE.", "--no-read would hide nothing, because the ledger is public or %s has a role already", t.Name)
	}
	return nil
}

func readsNothing(r *repo.Repository, t token.Token) bool {
	return ledger.IsDenial(r.Ledger().CheckRead(t.Account(), objectstore.Hash{}))
}

func (e Env) tokenEdit(c *ucli.Context, r *repo.Repository, store token.Store) error {
	name := c.Args().First()
	t, err := token.Get(store, name)
	if err != nil {
		return err
	}
	if !c.IsSet("call") && !c.Bool("new-secret") && !c.IsSet("sender") && !c.IsSet("expires") && !c.IsSet("semantics") && !c.Bool("validators") {
		return fault.New(fault.InvalidArgument, "aergo token edit "+name+" --call CONTRACT.ACTION", "token edit needs --call, --expires, --new-secret, --semantics, --sender or --validators")
	}
	if c.IsSet("sender") || c.IsSet("endpoint") {
		if t, err = token.SignedBy(store, name, c.String("sender"), c.String("endpoint")); err != nil {
			return err
		}
	}
	calls := t.Calls
	if c.IsSet("call") {
		calls = c.StringSlice("call")
	}
	actions, err := e.Actions(r, "", calls)
	if err != nil {
		return err
	}
	if c.Bool("validators") {
		if done, err := e.shareToken(r, store, t); done || err != nil {
			return err
		}
	}
	return e.issueToken(r, store, t, actions, c.Bool("new-secret"))
}

// Action is an action that a token may call.
type Action struct {
	contract string
	*sqlcontract.Action
}

func (x Action) String() string {
	if x.contract == "" {
		return token.All
	}
	return x.contract + "." + x.Name
}

// Actions finds the actions with these names at a revision. A token cannot be the owner of a contract.
func (e Env) Actions(r *repo.Repository, rev string, names []string) (list []Action, err error) {
	for _, full := range names {
		if full == token.All {
			list = append(list, Action{"", &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Public}})
			continue
		}
		if name, ok := strings.CutSuffix(full, ".*"); ok { // INSERT, UPDATE and DELETE
			contract, err := e.Contract(r, rev, name)
			if err != nil {
				return nil, err
			}
			if len(contract.Writers) == 0 {
				return nil, fault.New(fault.CallerNotAllowed, "Save the contract: aergo contract show "+name+" > "+name+".sql. Add the line ROLE (clerk) MAY WRITE; to the file. Then: aergo deploy "+name+".sql", "only the owner of %s can write with SQL, and no token can be the owner", name)
			}
			list = append(list, Action{name, &sqlcontract.Action{Name: "*", Visibility: sqlcontract.Role, Roles: contract.Writers}})
			continue
		}
		contract, action, err := e.FindAction(r, rev, full)
		if err != nil {
			return nil, err
		}
		if action.Visibility != sqlcontract.Public && action.Visibility != sqlcontract.Role {
			return nil, fault.New(fault.CallerNotAllowed, "Choose an action that is PUBLIC or has a ROLE: aergo contract show "+contract, "no token can call %s, because it is %s", full, strings.ToUpper(action.Visibility.String()))
		}
		list = append(list, Action{contract, action})
	}
	return list, nil
}

// issueToken gives a token its rights and, if asked, a new secret.
func (e Env) issueToken(r *repo.Repository, store token.Store, t token.Token, actions []Action, renew bool) error {
	writesRows := func(x Action) bool { return x.contract != "" && x.Name == "*" }
	if t.NoRead && (len(actions) == 0 || t.Schema != "" || slices.ContainsFunc(actions, writesRows)) {
		return fault.New(fault.InvalidArgument, "Name each action with --call CONTRACT.ACTION.", "a token with --no-read needs actions to call, and cannot write tables with SQL")
	}
	curl, err := e.curl(r)
	if err != nil {
		return err
	}
	if done, err := e.Admit(r, t, r.Ledger().Current(), len(actions) > 0 || t.Schema != ""); done || err != nil {
		return err
	}
	database, err := e.configureSQL(r, store, t)
	if err != nil {
		return err
	}
	calls, example := []string{}, "/status"
	for _, x := range actions {
		if example == "/status" && x.Name != "*" {
			example = "/calls --json '" + exampleCall(x.contract, x.Action) + "'"
		}
		calls = append(calls, x.String())
	}
	if t, err = token.Allow(store, t.Name, calls); err != nil {
		return err
	}
	if e.Cmd().IsSet("expires") {
		at, err := flags.Expiry(e.Cmd(), time.Now())
		if err == nil {
			t, err = token.Expire(store, t.Name, at)
		}
		if err != nil {
			return err
		}
	}
	secret := ""
	if renew {
		if secret, err = token.Issue(store, t.Name); err != nil {
			return err
		}
	}
	if done, err := e.Publish(r, store); done || err != nil {
		if err == nil && renew {
			e.Note("Once this request has run, the token has the secret %s, which is shown only now.", secret)
		}
		return err
	}
	if e.JSON {
		j := tokenOf(t)
		j.Secret, j.URL = secret, database.url(t, secret)
		return e.Emit(j)
	}
	if what := cmp.Or(strings.Join(calls, ", "), "nothing"); t.Sender != "" {
		e.Done("Token %s can deliver signed messages to %s, and do nothing else.", t.Name, what)
		if strings.HasPrefix(t.Sender, "whpk_") && t.Endpoint == "" {
			e.Say("  If the sender is a ledger or signs with v2a, repeat --sender together with --endpoint.")
		}
	} else if t.NoRead && readsNothing(r, t) {
		e.Done("Token %s can call %s, and read only the results of its calls.", t.Name, what)
	} else {
		e.Done("Token %s can read, and call %s.", t.Name, what)
	}
	if i := slices.IndexFunc(actions, writesRows); i >= 0 {
		e.Say("  %s allows INSERT, UPDATE and DELETE. Each action needs its own --call.", actions[i])
	}
	e.saySQL(t)
	if text := sharedText(store, t); text != "" {
		e.Say("  It %s.", text)
	}
	if text := e.expiryText(t); text != "" {
		e.Say("  It %s.", text)
	}
	if renew {
		e.Say("  Its secret is shown only now: %s", secret)
		if t.Schema != "" {
			e.Say("  DATABASE_URL=%s", database.url(t, secret))
		} else if curl != "" {
			e.Say("  curl -u %s:%s %s%s", t.Name, secret, curl, example)
		}
	}
	if err := e.MissingRoles(r, t, actions); err != nil {
		return err
	}
	if t.Schema != "" {
		if database.next != "" {
			e.Next("%s", database.next)
		}
	} else if curl == "" {
		e.Next("aergo serve --listen :7070, because the server does not accept connections from other machines now")
	} else if e.Daemon == nil && !e.Hosted() {
		e.Next("aergo serve")
	}
	return nil
}

// MissingRoles says which roles of contracts a token still needs.
func (e Env) MissingRoles(r *repo.Repository, t token.Token, actions []Action) error {
	for _, x := range actions {
		has := x.Visibility == sqlcontract.Public
		for _, role := range x.Roles {
			held, err := e.HoldsRole(r, "", x.contract, role, t.Account())
			if err != nil {
				return err
			}
			has = has || held
		}
		if !has {
			e.Say("  %s needs the role %s. Grant it: aergo grant %s --contract %s --to %s", x, strings.Join(x.Roles, " or "), x.Roles[0], x.contract, t.Name)
		}
	}
	return nil
}

// exampleCall returns the body of a call with the names and types of its arguments.
func exampleCall(contract string, action *sqlcontract.Action) string {
	args := make([]string, len(action.Params))
	for i, p := range action.Params {
		args[i] = fmt.Sprintf("%q: %q", p.Name, p.Type)
		if example := jsonview.Example(p.Type); example != nil && p.Type != "TEXT" && p.Type != "BLOB" {
			args[i] = fmt.Sprintf("%q: %#v", p.Name, example)
		}
	}
	return fmt.Sprintf(`{"contract": %q, "action": %q, "args": {%s}}`, contract, action.Name, strings.Join(args, ", "))
}

// Admit registers the name of a token's account, and grants it a role on a branch unless it has a sufficient one. If others must
// sign first, it returns done.
func (e Env) Admit(r *repo.Repository, t token.Token, branch string, calls bool) (done bool, err error) {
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
		roles, err := e.GrantsOf(r, i.Account)
		if err != nil {
			return false, err
		}
		next := "Choose another name. If the token is on another server of yours, copy the file .aergo/tokens.json from that server."
		if len(roles) == 0 {
			next = "A name stays with its account, also after its token is revoked. Choose another name: aergo token new NAME"
		}
		return false, fault.New(fault.StateConflict, next, "the name %s belongs to the account %s, and this server has no token for it", t.Name, i.Account)
	}
	grants, err := e.GrantsOf(r, account)
	if err != nil {
		return false, err
	}
	role := dd.Reader
	if t.NoRead {
		role = dd.Caller
	} else if calls {
		role = dd.Writer
	}
	if !slices.ContainsFunc(grants, func(g dd.RoleRecord) bool {
		return !calls || g.Role == role || g.Role == dd.Writer || g.Role == dd.Producer
	}) {
		list = append(list, dd.Grant{Role: role, Pattern: branch, Account: account})
		if t.Schema != "" {
			list = append(list, dd.Grant{Role: role, Pattern: preview.Folder + "*", Account: account})
		}
	}
	return e.Changes(r.WithMessage(repo.TokenGrant), list)
}

// curl returns the end of a command line for the API; see serving.curl.
func (e Env) curl(r *repo.Repository) (string, error) {
	if e.Daemon != nil {
		return e.Daemon.Curl, nil
	}
	if e.Hosted() {
		at, err := e.Hosts.Locate("")
		if err != nil {
			return "", err
		}
		cert, err := at.Certificate(e.Ctx)
		return daemon.CurlAt(at.Host.URL, at.Path(), cert), err
	}
	dir := r.Dir()
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return "", err
	}
	return daemon.Curl(dir, e.DaemonConfig(set).Settings)
}
