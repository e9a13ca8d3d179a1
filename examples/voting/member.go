package main

import (
	"bytes"
	"context"
	"crypto"
	"crypto/sha3"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/keys"
	//lint:ignore SA1019 The ballots need the blind signatures of RFC 9474, and circl has no successor to them.
	"github.com/cloudflare/circl/blindsign/blindrsa"
)

// prefixSize is the number of random bytes that RFC 9474 puts before the message.
const prefixSize = 32

// A credential is the fresh key with which a member votes, and the blinded request to sign its account.
type credential struct {
	voter   crypto.Signer
	prefix  []byte
	blinded []byte
	client  blindrsa.Client
	state   blindrsa.State
}

// deriveCredential returns the same credential for the same secret and poll, so the secret is all that a member has to keep between
// the steps. The credentials of two polls are unrelated.
func deriveCredential(p *poll, secret crypto.Signer) (*credential, error) {
	// An Ed25519 signature is deterministic, and only the holder of the secret can compute it.
	seed, err := secret.Sign(nil, fmt.Appendf(nil, "voting credential %s %x %s", p.ledger, p.key.N, p.id), crypto.Hash(0))
	if err != nil {
		return nil, err
	}
	random := sha3.NewSHAKE256()
	if _, err := random.Write(seed); err != nil {
		return nil, err
	}

	voter, err := keys.New(random)
	if err != nil {
		return nil, err
	}
	client, err := blindrsa.NewClient(variant, p.key)
	if err != nil {
		return nil, err
	}
	prepared, err := client.Prepare(random, p.message(string(keys.Account(voter))))
	if err != nil {
		return nil, err
	}
	blinded, state, err := client.Blind(random, prepared)
	if err != nil {
		return nil, err
	}
	return &credential{voter: voter, prefix: prepared[:prefixSize], blinded: blinded, client: client, state: state}, nil
}

// ballot unblinds the registrar's response, and returns the arguments of the action vote.
func (c *credential) ballot(p *poll, choice string) (arguments, error) {
	for _, asked := range p.registrations {
		if !bytes.Equal(asked.blinded, c.blinded) {
			continue
		}
		signature, err := c.client.Finalize(c.state, asked.response)
		if err != nil {
			return nil, fmt.Errorf("unblinding the registrar's signature: %w", err)
		}
		return arguments{"poll": p.id, "choice": choice, "prefix": c.prefix, "signature": signature}, nil
	}
	return nil, errors.New("nobody has registered for this poll with this secret")
}

// register asks for a blind signature, with the member's own key.
func register(ctx context.Context, r *replica, id string, args []string) (string, error) {
	key, err := keys.Load(args[0], nil)
	if err != nil {
		return "", err
	}
	p, err := r.load(ctx, id)
	if err != nil {
		return "", err
	}
	secret, err := keys.LoadOrCreate(args[1])
	if err != nil {
		return "", err
	}
	c, err := deriveCredential(p, secret)
	if err != nil {
		return "", err
	}

	member := string(keys.Account(key))
	if !bytes.Equal(p.registrations[member].blinded, c.blinded) {
		if err := r.send(ctx, key, "register", arguments{"poll": id, "blinded": c.blinded}); err != nil {
			return "", err
		}
		p, err = r.reload(ctx, id)
		if err != nil {
			return "", err
		}
	}
	if !bytes.Equal(p.registrations[member].blinded, c.blinded) {
		return "", errors.New("the server has confirmed the registration, but its ledger lacks it; run this command again")
	}
	return fmt.Sprintf("Registered for %s\nKeep %s: you cannot vote without it.", p, args[1]), nil
}

// vote casts the ballot. It never reads the member's own key.
func vote(ctx context.Context, r *replica, id string, args []string) (string, error) {
	secretFile, choice := args[0], args[1]
	secret, err := keys.Load(secretFile, nil)
	if err != nil {
		return "", err
	}
	p, err := r.load(ctx, id)
	if err != nil {
		return "", err
	}

	// The ledger also records a refused ballot. An early one would show the voter's account while few members have a signature.
	if p.deadline.IsZero() {
		return "", errors.New("voting has not started")
	}
	if !slices.Contains(p.choices, choice) {
		return "", fmt.Errorf("the choices are %q", p.choices)
	}
	if err := p.checkRegistrations(); err != nil {
		return "", err
	}
	c, err := deriveCredential(p, secret)
	if err != nil {
		return "", err
	}
	call, err := c.ballot(p, choice)
	if err != nil {
		return "", err
	}

	voter := string(keys.Account(c.voter))
	if _, hasVoted := p.ballots[voter]; !hasVoted {
		if err := r.send(ctx, c.voter, "vote", call); err != nil {
			return "", err
		}
		p, err = r.reload(ctx, id)
		if err != nil {
			return "", err
		}
	}
	cast, hasVoted := p.ballots[voter]
	if !hasVoted {
		return "", errors.New("the server has confirmed the ballot, but its ledger lacks it; run this command again")
	}
	if cast.choice != choice {
		return "", fmt.Errorf("you have voted for %q already", cast.choice)
	}
	return fmt.Sprintf("Your ballot for %q is on the ledger. Members who could have cast it: %d.", choice, len(p.registrations)), nil
}
