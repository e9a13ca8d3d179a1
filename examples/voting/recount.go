package main

import (
	"context"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/ledger/audit"
	//lint:ignore SA1019 The ballots need the blind signatures of RFC 9474, and circl has no successor to them.
	"github.com/cloudflare/circl/blindsign/blindrsa"
)

// recount executes the whole history again, which shows that each ballot has the choice that its voter signed. It then checks the
// rows without relying on the contract or its module.
func recount(ctx context.Context, r *replica, id string, _ []string) (string, error) {
	if _, err := r.Verify(ctx, audit.Options{Full: true}); err != nil {
		return "", err
	}
	p, err := r.load(ctx, id)
	if err != nil {
		return "", err
	}
	votes, err := p.tally()
	if err != nil {
		return "", fmt.Errorf("the vote is invalid: %w", err)
	}
	head, err := r.Ledger().Resolve("main")
	if err != nil {
		return "", err
	}

	lines := []string{
		p.String(),
		fmt.Sprintf("Ledger %s, block %s", p.ledger, head),
		fmt.Sprintf("Members: %d. Registered: %d. Ballots: %d.", len(p.members), len(p.registrations), len(p.ballots)),
	}
	for _, choice := range p.choices {
		lines = append(lines, fmt.Sprintf("%6d  %q", votes[choice], choice))
	}
	if p.isClosed {
		lines = append(lines, "The result is final.")
	} else {
		lines = append(lines, "The result is provisional: the poll is not closed in this clone.")
	}
	return strings.Join(lines, "\n"), nil
}

// checkRegistrations fails unless each signature of the registrar answers a member's request. Once voting has started, every request
// must have a valid one. Otherwise the registrar could sign for a single member, and so identify the ballot.
func (p *poll) checkRegistrations() error {
	for member, asked := range p.registrations {
		if !p.members[member] || asked.blinded == nil {
			return fmt.Errorf("%s is registered, but is not a member or has not asked", member)
		}
		if asked.response == nil && p.deadline.IsZero() {
			continue
		}
		signed := new(big.Int).Exp(new(big.Int).SetBytes(asked.response), big.NewInt(exponent), p.key.N)
		if len(asked.response) != p.key.Size() || signed.Cmp(new(big.Int).SetBytes(asked.blinded)) != 0 {
			return fmt.Errorf("the registrar has not given %s a valid signature", member)
		}
	}
	return nil
}

// tally returns the number of votes for each choice. It fails if any record of the poll is invalid.
func (p *poll) tally() (map[string]int, error) {
	if err := p.checkRegistrations(); err != nil {
		return nil, err
	}
	if p.deadline.IsZero() && len(p.ballots) > 0 {
		return nil, fmt.Errorf("there are %d ballots, but voting has not started", len(p.ballots))
	}
	if len(p.ballots) > len(p.registrations) {
		return nil, fmt.Errorf("there are %d ballots for %d issued signatures, so the registrar's key has signed in secret", len(p.ballots), len(p.registrations))
	}

	verifier, err := blindrsa.NewVerifier(variant, p.key)
	if err != nil {
		return nil, err
	}
	votes := map[string]int{}
	for voter, cast := range p.ballots {
		if err := verifier.Verify(slices.Concat(cast.prefix, p.message(voter)), cast.signature); err != nil {
			return nil, fmt.Errorf("the signature of the ballot of %s: %w", voter, err)
		}
		if !slices.Contains(p.choices, cast.choice) {
			return nil, fmt.Errorf("the ballot of %s has the unknown choice %q", voter, cast.choice)
		}
		votes[cast.choice]++
	}
	return votes, nil
}
