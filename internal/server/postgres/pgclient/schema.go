package pgclient

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/repo"
)

// CheckSchema fails unless a token can have its schema. Only the owner of a contract changes its tables, and that is who has created it.
func CheckSchema(r *repo.Repository, t token.Token) error {
	l := r.Ledger()
	if engine, err := l.CurrentEngine(); err != nil {
		return err
	} else if engine < 2 {
		return fault.New(fault.NeedsEngine2, "An admin can upgrade the ledger: aergo dd engine 2", "a token can have a schema only on engine 2")
	}
	if _, err := l.Engine().Compile(t.Schema, "DIALECT 2;"); err != nil {
		return err
	} else if strings.HasPrefix(t.Schema, "pg_") || t.Schema == "information_schema" {
		return fault.New(fault.InvalidArgument, "Choose another name.", "PostgreSQL reserves the schema %s", t.Schema)
	}
	contracts, err := l.Contracts("")
	for _, c := range contracts {
		if c.Name == t.Schema && c.Owner != t.Account() {
			return fault.New(fault.AlreadyExists, "Choose another schema. To write only the rows of this one: aergo token new "+t.Name+" --call '"+c.Name+".*'", "the contract %s exists, and only its owner can change its tables", c.Name)
		}
	}
	return err
}
