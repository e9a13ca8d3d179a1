package pgclient

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// CheckSchema fails unless a token can have its schema. isOfOther tells that the contract exists, and somebody else has created it. Only
// a contract of the team can then go to the token.
func CheckSchema(r *repo.Repository, t token.Token) (isOfOther bool, err error) {
	l := r.Ledger()
	if err := checkSchemaName(l, t.Schema); err != nil {
		return false, err
	}
	state, err := l.StateOf("")
	if err != nil {
		return false, err
	}
	contracts, err := l.Engine().Contracts(state)
	if owner := contracts[t.Schema].Owner; err != nil || owner == "" || owner == t.Account() {
		return false, err
	}

	rights, err := l.RightsIn(state, t.Schema, t.Account())
	if err != nil || rights.IsTeams {
		return true, err
	}
	next := "Choose another schema. To write only the rows of this one: aergo token new " + t.Name + " --call '" + t.Schema + ".*'\n" +
		"To let admins give it to a token: aergo share"
	return true, fault.New(fault.AlreadyExists, next, "the contract %s exists, and only its owner can change its tables", t.Schema)
}

func checkSchemaName(l *ledger.Ledger, schema string) error {
	if _, err := l.Engine().Compile(schema, "DIALECT 2;"); err != nil {
		return err
	}
	if strings.HasPrefix(schema, "pg_") || schema == "information_schema" {
		return fault.New(fault.InvalidArgument, "Choose another name.", "PostgreSQL reserves the schema %s", schema)
	}
	return nil
}
