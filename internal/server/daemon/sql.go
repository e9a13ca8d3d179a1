package daemon

import (
	"context"
	"crypto"
	"net"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/lockmode"
	"github.com/aergo-git/aergo-git/internal/server/auth/tlscert"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgwire"
	"github.com/aergo-git/aergo-git/repo"
)

func (s *server) serveSQL(ctx context.Context, opts pgwire.Options) error {
	opts.Gateway = s.gateway
	opts.Sessions, _ = s.Settings.sqlConnections() // start has checked it
	key, err := repo.MachineKey(s.dir)
	if err == nil { // ed25519 gives the same signature each time
		opts.Secret, err = key.Sign(nil, []byte("aergo-git logins of unknown users"), crypto.Hash(0))
	}
	if err != nil {
		return err
	}
	opts.TLSOptional = s.sql.Addr().(*net.TCPAddr).IP.IsLoopback()
	if set := s.Settings.Serve; set.Certificate != "" {
		opts.TLS, err = tlscert.Load(set.Certificate, set.Key)
	} else if !opts.TLSOptional {
		_, opts.TLS, err = tlscert.SelfSigned(key)
	}
	if err != nil {
		return err
	}
	return pgwire.New(opts).Serve(ctx, s.sql)
}

// serveSQL runs the PostgreSQL port until ctx ends.
func (o ledgerService) serveSQL(ctx context.Context, s *server) error {
	tokens := Tokens(o.Repository, o.key)
	opts := pgwire.Options{Ledger: o.gatewayLedger(s), Name: o.place, Log: s.Log, User: func(name string) (u pgwire.User, ok bool, err error) {
		list, err := tokens.Load()
		if err != nil {
			return u, false, err
		}
		return sqlUser(list, name)
	}}
	return s.serveSQL(ctx, opts)
}

// sqlUser returns the user of a token that can log in now.
func sqlUser(list []token.Token, name string) (u pgwire.User, ok bool, err error) {
	i := slices.IndexFunc(list, func(t token.Token) bool { return t.Name == name && t.Hash != nil && t.Sender == "" && !t.Expired() })
	if i < 0 {
		return u, false, nil
	}

	t := list[i]
	locksRows, err := lockmode.LocksRows(t.Locking, os.Getenv)
	if err != nil {
		return u, false, err
	}
	return pgwire.User{Login: t.Login, Key: t.Signer(), May: t.May, Schema: t.Schema, RowLocks: locksRows, Refusal: t.CheckSemantics()}, true, nil
}
