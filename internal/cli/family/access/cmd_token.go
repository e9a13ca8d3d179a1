package access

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
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/auth/sharedtoken"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func TokenCommand(a *command.Context) *cmdline.Command {
	expires := &ucli.StringFlag{Name: "expires", Usage: "the token expires after `TIME`, such as 90d, or on a day, or never"}
	locking := &ucli.StringFlag{Name: "locking", Usage: "at the PostgreSQL port, transactions lock `WHAT`: rows or contracts; the default is the server's AERGO_LOCKING, or else contracts"}
	return &cmdline.Command{
		Name: "token", Usage: "manage access tokens for HTTP and PostgreSQL clients", ArgsUsage: "[list]", Category: "trust", Action: serving.WithTokens(a, listTokens),
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the tokens", Action: serving.WithTokens(a, listTokens)},
			{
				Name: "new", Usage: "make a token", ArgsUsage: "NAME", Action: serving.WithTokens(a, givingAccess(tokenNew)),
				Flags: []ucli.Flag{
					&ucli.StringFlag{Name: "role", Usage: "give the token the role `R`: reader, writer (calls all that its roles allow) or editor (also writes a team's tables)"},
					&ucli.StringSliceFlag{Name: "call", Usage: "let the token call the action `CONTRACT.ACTION`; may be repeated. CONTRACT.* allows INSERT, UPDATE and DELETE instead"},
					&ucli.BoolFlag{Name: "no-read", Usage: "with --call: the token reads nothing but the results of its own calls"},
					&ucli.BoolFlag{Name: "propose", Usage: "for a bot: the token reads, writes the branches NAME/*, and opens merge requests, but cannot write main"},
					&ucli.BoolFlag{Name: "local", Usage: "on a validator: the token works only on this server, and no other validator can sign for it"},
					&ucli.StringFlag{Name: "schema", Usage: "let the token create and write the tables of the new contract `NAME`, at the PostgreSQL port"},
					expires, locking,
				},
				Description: `A token is a name and secret that a client sends as HTTP Basic credentials, or the secret alone as
a Bearer token. The server signs the client's calls with the token's own key, so the ledger records
the token's name.

A new token gets the reader role on the current branch, or writer with --call; aergo grant and
aergo revoke change its roles. The token can call only the listed actions, which aergo token edit
changes. An action with a ROLE also requires that role. The tokens of a published ledger are kept by
its host. With --no-read a token gets the role caller.

With --propose, a bot or another program can clone, make branches whose names begin with NAME/, edit
them, and open and discuss merge requests. Its changes reach main only when a person merges them.

With --schema, an application can use the printed DATABASE_URL and run its own migrations, on the
current branch and in previews. The token becomes the owner of that contract. The contract is the
team's, so an admin can give its schema to a new token.

With --locking rows, transactions on different rows do not wait for each other. They then have
PostgreSQL's isolation levels, and can deadlock.`,
			},
			{
				Name: "edit", Usage: "change what a token may call, or its secret", ArgsUsage: "NAME", Action: serving.WithTokens(a, givingAccess(tokenEdit)),
				Flags: []ucli.Flag{
					&ucli.StringSliceFlag{Name: "call", Usage: "let the token call the action `CONTRACT.ACTION`, and no others; may be repeated"},
					&ucli.BoolFlag{Name: "new-secret", Usage: "give the token a new secret; the old one stops working immediately"},
					&ucli.BoolFlag{Name: "validators", Usage: "make the token work on the present validators of main, and on no other server"},
					&ucli.StringFlag{Name: "sender", Usage: "accept only Standard Webhooks messages signed with `KEY`: whsec_… or whpk_…"},
					&ucli.StringFlag{Name: "endpoint", Usage: "with --sender: the endpoint `ID` that v2a signatures name, such as those of another ledger"},
					expires, locking,
				},
				Description: `Open connections at the PostgreSQL port keep their locking.

That port refuses a token that an earlier release has given SQLite's semantics, until you edit it.
Any edit, also one without flags, gives it PostgreSQL's: for example, LIKE then respects case.`,
			},
			{
				Name: "revoke", Usage: "revoke a token", ArgsUsage: "NAME", Action: serving.WithTokens(a, tokenRevoke),
				Description: `When you revoke an API token, the server deletes the key that signed for it, and removes its roles
on branches. A role of a contract stays listed, but allows nothing without these. The token's past
calls remain in the ledger. The key of a token with a schema stays, without a secret, because it owns
that contract.`,
			},
		},
	}
}

// expiryText says when a token expires, or returns "".
func expiryText(a *command.Context, t token.Token) string {
	switch {
	case t.Expires.IsZero():
		return ""
	case t.Expired():
		return "expired " + a.Date(t.Expires)
	}
	return "expires " + a.Date(t.Expires)
}

type TokenJSON struct {
	Name     string              `json:"name"`
	Account  objectstore.Account `json:"account"`
	Calls    []string            `json:"calls"`
	NoRead   bool                `json:"no_read,omitempty"`
	Shared   bool                `json:"validators,omitempty"`
	Proposes bool                `json:"proposes,omitempty"`
	Secret   string              `json:"secret,omitempty"` // of a new token
	Expires  time.Time           `json:"expires,omitzero"`

	Schema    string `json:"schema,omitempty"`
	Semantics string `json:"semantics,omitempty"`
	Locking   string `json:"locking,omitempty"`
	URL       string `json:"url,omitempty"` // for an application, with a new secret
}

func tokenOf(t token.Token) TokenJSON {
	return TokenJSON{
		Name: t.Name, Account: t.Account(), Calls: append([]string{}, t.Calls...), NoRead: t.NoRead, Shared: t.Shared != nil, Proposes: t.Proposes,
		Expires: t.Expires, Schema: t.Schema, Semantics: t.Semantics, Locking: t.Locking,
	}
}

func listTokens(a *command.Context, c *ucli.Context, r *repo.Repository, store token.Store) error {
	list, err := store.Load()
	if err != nil {
		return err
	}
	hooks, err := hook.List(metadir.Path(r.Dir(), ""))
	if err != nil {
		return err
	}
	records, lines := []TokenJSON{}, [][]string{}
	for _, t := range list {
		records = append(records, tokenOf(t))
		grants, err := roles.GrantsOf(r, t.Account())
		if err != nil {
			return err
		}
		roles := slicesx.Map(grants, func(g dd.RoleRecord) string { return string(g.Role) + " of " + human.Clean(g.Pattern) })
		state := sharedText(store, t)
		if t.Hash == nil && !slices.ContainsFunc(hooks, func(h hook.Hook) bool { return h.Signs && h.Name == t.Name }) {
			state = stoppedText(t, len(grants) > 0)
		}
		lines = append(lines, []string{human.Clean(t.Name), cmp.Or(strings.Join(roles, ", "), "no role"), "calls " + cmp.Or(strings.Join(t.Calls, ", "), "nothing") + sqlText(t), expiryText(a, t), state})
	}
	a.Columns(lines)
	return a.Document(records)
}

type tokenAction = func(*command.Context, *ucli.Context, *repo.Repository, token.Store) error

// givingAccess keeps an action apart from a removal, which would miss the new secret.
func givingAccess(fn tokenAction) tokenAction {
	return func(a *command.Context, c *ucli.Context, r *repo.Repository, store token.Store) error {
		return hosts.ChangingLedger(a, func() error { return fn(a, c, r, store) })
	}
}

func tokenNew(a *command.Context, c *ucli.Context, r *repo.Repository, store token.Store) error {
	name := c.Args().First()
	calls, err := callsOfNewToken(c, r)
	if err != nil {
		return err
	}
	if c.Bool("propose") {
		if err := checkProposing(c, r); err != nil {
			return err
		}
		calls = []string{token.All}
	}
	actions, err := serving.TokenActions(a, r, "", calls)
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
	if c.Bool("propose") {
		if t, err = token.SetProposes(store, name); err != nil {
			return err
		}
	}
	if c.IsSet("schema") {
		t.Schema = c.String("schema")
		err = checkSchema(a, r, t)
	}
	if err == nil && t.NoRead {
		err = checkNoRead(r, t)
	}
	if err == nil {
		err = issueToken(a, r, store, t, actions, true)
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

func tokenEdit(a *command.Context, c *ucli.Context, r *repo.Repository, store token.Store) error {
	name := c.Args().First()
	t, err := token.Get(store, name)
	if err != nil {
		return err
	}
	hasSetting := slices.ContainsFunc([]string{"call", "sender", "expires", "locking"}, c.IsSet)
	hasWork := hasSetting || c.Bool("new-secret") || c.Bool("validators") || t.HasOtherSemantics()
	if !hasWork {
		return fault.New(fault.InvalidArgument, "aergo token edit "+name+" --call CONTRACT.ACTION", "token edit needs --call, --expires, --locking, --new-secret, --sender or --validators")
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
	actions, err := serving.TokenActions(a, r, "", calls)
	if err != nil {
		return err
	}
	if c.Bool("validators") {
		if done, err := shareToken(a, r, store, t); done || err != nil {
			return err
		}
	}
	return issueToken(a, r, store, t, actions, c.Bool("new-secret"))
}

// issueToken gives a token its rights and, if asked, a new secret.
func issueToken(a *command.Context, r *repo.Repository, store token.Store, t token.Token, actions []serving.TokenAction, renew bool) error {
	calls := slicesx.Map(actions, serving.TokenAction.String)
	t.Calls = calls
	if err := t.CheckCalls(); err != nil {
		return err
	}
	curl, err := curlExample(a, r)
	if err != nil {
		return err
	}
	writes := len(actions) > 0 || t.Schema != ""
	lacksRole, err := serving.KeepsRevokedRole(a, r, t, writes, renew)
	if err != nil {
		return err
	}
	if !lacksRole {
		if done, err := serving.AdmitToken(a, r, t, r.Ledger().Current(), writes); done || err != nil {
			return err
		}
	}
	database, err := configureSQL(a, r, store, t)
	if err != nil {
		return err
	}
	example := "/status"
	for _, x := range actions {
		if example == "/status" && x.Name != "*" {
			example = "/calls --json '" + exampleCall(x.Contract, x.Action) + "'"
		}
	}
	if t, err = token.Allow(store, t.Name, calls); err != nil {
		return err
	}
	if a.Flags.IsSet("expires") {
		at, err := flags.Expiry(a.Flags, time.Now())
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
	if done, err := serving.PublishTokens(a, r, store); done || err != nil {
		if err == nil && renew {
			a.Warn("Once this request has run, the token has the secret %s, which is shown only now.", secret)
		}
		return err
	}
	if a.JSON {
		j := tokenOf(t)
		j.Secret, j.URL = secret, database.url(t, secret)
		return a.Emit(j)
	}
	if what := cmp.Or(strings.Join(calls, ", "), "nothing"); lacksRole {
		a.Done("Token %s is changed. Its role %s stays revoked. To give it back: aergo grant %[2]s --to %[1]s --branch %[3]s",
			t.Name, serving.NeededRole(t, writes), human.ShellWord(r.Ledger().Current()))
	} else if t.Sender != "" {
		a.Done("Token %s can deliver signed messages to %s, and do nothing else.", t.Name, what)
		if strings.HasPrefix(t.Sender, "whpk_") && t.Endpoint == "" {
			a.Say("  If the sender is a ledger or signs with v2a, repeat --sender together with --endpoint.")
		}
	} else if t.Proposes {
		a.Done("Token %s can read, write the branches %[1]s/*, and open merge requests. It cannot write main.", t.Name)
	} else if t.NoRead && readsNothing(r, t) {
		a.Done("Token %s can call %s, and read only the results of its calls.", t.Name, what)
	} else {
		a.Done("Token %s can read, and call %s.", t.Name, what)
	}
	if a.Flags.String("role") == string(dd.Editor) {
		a.Say("  It is an editor of the team's tables.")
	}
	if i := slices.IndexFunc(calls, token.WritesRows); i >= 0 {
		a.Say("  %s allows INSERT, UPDATE and DELETE. Each action needs its own --call.", calls[i])
	}
	saySQL(a, t)
	if text := sharedText(store, t); text != "" {
		a.Say("  It %s.", text)
	}
	if text := expiryText(a, t); text != "" {
		a.Say("  It %s.", text)
	}
	if renew {
		a.Say("  Its secret is shown only now: %s", secret)
		if t.Schema != "" {
			a.Say("  DATABASE_URL=%s", database.url(t, secret))
		} else if curl != "" {
			a.Say("  curl -u %s:%s %s%s", t.Name, secret, curl, example)
		}
		if address := cloneAddressFor(a, t, secret); address != "" {
			a.Say("  aergo clone %s", human.ShellWord(address))
		}
	}
	if err := serving.MissingRoles(a, r, t, actions); err != nil {
		return err
	}
	if t.Schema != "" {
		if database.next != "" {
			a.Next("%s", database.next)
		}
	} else if curl == "" {
		a.Next("aergo serve --listen :7070, because the server does not accept connections from other machines now")
	} else if a.DaemonTarget() == nil && !places.Hosted(a) {
		a.Next("aergo serve")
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

// curlExample returns the end of a command line for the API; see serving.curl.
func curlExample(a *command.Context, r *repo.Repository) (string, error) {
	if a.DaemonTarget() != nil {
		return a.DaemonTarget().Curl, nil
	}
	if places.Hosted(a) {
		at, err := hosts.LocateOnHost(a, "")
		if err != nil {
			return "", err
		}
		cert, err := at.Certificate(a.Ctx)
		return daemon.CurlAt(at.Host.URL, at.Path(), cert), err
	}
	dir := r.Dir()
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return "", err
	}
	return daemon.Curl(dir, serving.DaemonConfig(a, set).Settings)
}
