package main

import (
	"context"
	"crypto/rsa"
	"crypto/sha256"
	_ "embed"
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"time"

	//lint:ignore SA1019 The ballots need the blind signatures of RFC 9474, and circl has no successor to them.
	"github.com/cloudflare/circl/blindsign/blindrsa"
)

// All polls have these parameters, so the registrar cannot choose weak ones.
const (
	variant  = blindrsa.SHA384PSSRandomized
	keyBits  = 2048
	exponent = 65537
)

//go:embed voting.sql
var contractSource string

// modulePin is what a deploy adds to the source. It differs between versions of Go, and the recount does not rely on the module.
var modulePin = regexp.MustCompile(` SHA256 '[0-9a-f]{64}'`)

// A poll has all that the ledger records about one vote.
type poll struct {
	ledger        string
	id            string
	question      string
	key           *rsa.PublicKey
	deadline      time.Time // zero until voting starts
	isClosed      bool
	choices       []string
	members       map[string]bool
	registrations map[string]registration // by member
	ballots       map[string]ballot       // by voter
}

type registration struct {
	blinded  []byte
	response []byte // the blind signature; nil until the registrar has signed
}

type ballot struct {
	choice    string
	prefix    []byte
	signature []byte
}

// message returns what the registrar signs blindly for a voter's account. The action vote builds the same text.
func (p *poll) message(voter string) []byte {
	return []byte("ballot " + p.ledger + " " + voter + " " + p.id)
}

// String has the fingerprint of the registrar's key, which members compare.
func (p *poll) String() string {
	fingerprint := sha256.Sum256(p.key.N.Bytes())
	return fmt.Sprintf("%s: %q, registrar's key %x", p.id, p.question, fingerprint[:16])
}

// checkContract fails unless voting.sql is the only code that has ever written the tables.
func (r *replica) checkContract() error {
	contract, info, err := r.Ledger().Contract("main", "voting")
	if err != nil {
		return err
	}
	if info.Version != 1 || modulePin.ReplaceAllString(contract.Source, "") != contractSource {
		return errors.New("the contract voting of this ledger is not the voting.sql of this program, or has had another version")
	}

	// A consistent merge writes rows without the checks of the actions.
	head, err := r.Ledger().Resolve("main")
	if err != nil {
		return err
	}
	for _, err := range r.Ledger().History().Merges(head) {
		if err != nil {
			return err
		}
		return errors.New("the history of main has a merge; a vote needs a ledger without merges")
	}
	return nil
}

func (r *replica) load(ctx context.Context, id string) (*poll, error) {
	if err := r.checkContract(); err != nil {
		return nil, err
	}
	p := &poll{
		ledger:        r.Ledger().ID().String(),
		id:            id,
		members:       map[string]bool{},
		registrations: map[string]registration{},
		ballots:       map[string]ballot{},
	}

	var (
		name     string
		modulus  []byte
		deadline int64
		asked    registration
		cast     ballot
	)
	queries := []struct {
		sql     string
		columns []any
		keep    func()
	}{
		{"SELECT question, modulus FROM voting.poll WHERE id = ?1", []any{&p.question, &modulus},
			func() { p.key = &rsa.PublicKey{N: new(big.Int).SetBytes(modulus), E: exponent} }},
		{"SELECT deadline FROM voting.started WHERE poll = ?1", []any{&deadline},
			func() { p.deadline = time.UnixMilli(deadline).UTC() }},
		{"SELECT poll FROM voting.closed WHERE poll = ?1", []any{&name},
			func() { p.isClosed = true }},
		{"SELECT name FROM voting.choice WHERE poll = ?1 ORDER BY name", []any{&name},
			func() { p.choices = append(p.choices, name) }},
		{"SELECT account FROM voting.member WHERE poll = ?1", []any{&name},
			func() { p.members[name] = true }},
		{"SELECT member, blinded, signature FROM voting.request FULL JOIN voting.response USING (poll, member) WHERE poll = ?1",
			[]any{&name, &asked.blinded, &asked.response},
			func() { p.registrations[name] = asked }},
		{"SELECT voter, choice, prefix, signature FROM voting.ballot WHERE poll = ?1", []any{&name, &cast.choice, &cast.prefix, &cast.signature},
			func() { p.ballots[name] = cast }},
	}
	for _, q := range queries {
		if err := r.eachRow(ctx, q.sql, id, q.columns, q.keep); err != nil {
			return nil, err
		}
	}

	if p.key == nil {
		return nil, fmt.Errorf("the ledger has no poll %q", id)
	}
	if p.key.N.BitLen() != keyBits || p.key.N.Bit(0) == 0 {
		return nil, fmt.Errorf("the registrar's key is not an RSA key of %d bits", keyBits)
	}
	return p, nil
}

// eachRow scans each row of a query into columns, and then calls keep.
func (r *replica) eachRow(ctx context.Context, sql, id string, columns []any, keep func()) error {
	rows, err := r.Query(ctx, "main", sql, id)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := rows.Scan(columns...); err != nil {
			return err
		}
		keep()
	}
	return rows.Err()
}
