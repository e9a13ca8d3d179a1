package access

import (
	"cmp"
	"fmt"
	"net"
	"net/url"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/repo"
)

// configureSQL stores the schema of a token, and the value of --locking. For a token with a schema it returns the database.
func configureSQL(a *command.Context, r *repo.Repository, store token.Store, t token.Token) (d sqlDatabase, err error) {
	if a.Flags.IsSet("schema") || a.Flags.IsSet("locking") || t.HasOtherSemantics() {
		t.Locking = cmp.Or(a.Flags.String("locking"), t.Locking)
		_, err = token.SetSQL(store, t)
	}
	switch current := r.Ledger().Current(); {
	case err != nil || t.Schema == "":
		return d, err
	case a.DaemonTarget() == nil && places.Hosted(a):
		return hostedDatabase(a, current)
	default:
		return localDatabase(a, r.Dir(), current)
	}
}

// checkSchema fails unless a new token can have its schema. It asks before it gives the token tables that somebody else has made.
func checkSchema(a *command.Context, r *repo.Repository, t token.Token) error {
	if err := serving.CheckNameIsFree(r, t); err != nil {
		return err
	}
	isOfOther, err := pgclient.CheckSchema(r, t)
	if err != nil || !isOfOther {
		return err
	}
	question := fmt.Sprintf("The schema %s exists. Let the token %s change and drop its tables?", t.Schema, t.Name)
	return a.Confirm(question, fmt.Sprintf("the schema %s exists; to give it to the token: aergo token new %s --schema %[1]s --yes", t.Schema, t.Name))
}

// defaultSQLPort is PostgreSQL's.
const defaultSQLPort = 5432

// sqlDatabase is where an application reaches a branch.
type sqlDatabase struct {
	address, name string
	next          string // what must happen before it can connect
}

// url returns the connection string for a token with a schema and a new secret, or else "".
func (d sqlDatabase) url(t token.Token, secret string) string {
	if t.Schema == "" || secret == "" {
		return ""
	}
	return (&url.URL{Scheme: "postgresql", User: url.UserPassword(t.Name, secret), Host: d.address, Path: "/" + d.name}).String()
}

func localDatabase(a *command.Context, dir, on string) (d sqlDatabase, err error) {
	if a.DaemonTarget() != nil && a.DaemonTarget().SQLAddress != "" {
		return sqlDatabase{address: a.DaemonTarget().SQLAddress, name: on}, nil
	}
	set, err := daemon.ReadSettings(dir)
	if err != nil {
		return d, err
	}
	listen := cmp.Or(set.Serve.SQL, fmt.Sprint("localhost:", defaultSQLPort))
	at, err := net.ResolveTCPAddr("tcp", listen)
	if err != nil {
		return d, fault.New(fault.InvalidArgument, "aergo config serve.sql localhost:5432", "the server cannot listen at %s: %w", listen, err)
	}
	return sqlDatabase{daemon.SQLAddress(at), on, "aergo serve --sql " + listen}, nil
}

func hostedDatabase(a *command.Context, on string) (d sqlDatabase, err error) {
	at, err := hosts.LocateOnHost(a, "")
	if err != nil {
		return d, err
	}
	host, err := url.Parse(at.Host.URL)
	if err != nil {
		return d, err
	}
	port := 0
	err = hosts.WithHost(a, at, func(s hosts.HostSession) (err error) {
		at = s.HostPlace
		port, err = hosting.OpSQLPort.Do(a.Ctx, s.Client, at.Path())
		return err
	})
	if port == 0 {
		port, d.next = defaultSQLPort, fmt.Sprint("the host has no port for PostgreSQL yet. Its operator can open one: aergo serve --root DIR --sql :", defaultSQLPort)
	}
	if d.address, d.name = net.JoinHostPort(host.Hostname(), fmt.Sprint(port)), at.Path(); on != string(branch.Main) {
		d.name += "/" + on
	}
	return d, err
}

// sqlText continues the line of a token in a list.
func sqlText(t token.Token) (text string) {
	if t.Schema != "" {
		text += "; schema " + human.Clean(t.Schema)
	}
	if t.HasOtherSemantics() {
		text += "; refused at the PostgreSQL port until you edit it"
	}
	if t.Locking != "" {
		text += "; locks " + human.Clean(t.Locking)
	}
	return text
}

// saySQL says what is special about a token at the PostgreSQL port.
func saySQL(a *command.Context, t token.Token) {
	if t.Schema != "" {
		a.Say("  At the PostgreSQL port it can create and write the tables of the schema %s.", t.Schema)
	}
	if t.Locking == lockmode.Rows {
		a.Say("  Its transactions lock rows, and have PostgreSQL's isolation levels.")
	}
}
