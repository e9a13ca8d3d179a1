package hosting

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// Summary says in plain sentences what a removal has done, and what the person keeps.
func Summary(who string, done []Removal) (lines []string) {
	var cloned []string
	for _, r := range done {
		lines = append(lines, r.sentences(who)...)
		if !IsOrg(r.Place) && len(r.Roles) > 0 {
			cloned = append(cloned, r.Place)
		}
	}
	if len(cloned) > 0 {
		lines = append(lines, "The host refuses "+who+" in these ledgers from now on, also on open connections.", StillHeld(who, strings.Join(cloned, ", ")))
	}
	return lines
}

func (r Removal) sentences(who string) (lines []string) {
	place := r.Place
	if IsOrg(place) {
		place = "the organisation " + OwnerOf(place)
	}
	if lost := r.lost(); len(lost) > 0 {
		lines = append(lines, fmt.Sprintf("In %s, %s has lost %s.", place, who, strings.Join(lost, ", ")))
	}
	if r.Ownership && !IsOrg(r.Place) {
		lines = append(lines, "If "+place+" has a password for psql, that ends too. For a new login: aergo token new NAME")
	}
	if len(r.Contracts) > 0 {
		lines = append(lines, HandedOverText(who, place, r.Contracts))
	}
	if work := r.Work.String(); work != "" {
		lines = append(lines, fmt.Sprintf("In %s, this work of %s is not merged: %s.", place, who, work))
	}
	for _, sentence := range r.Remaining {
		lines = append(lines, place+": "+sentence)
	}
	if r.Public {
		lines = append(lines, place+" is public, so everybody can still read it.")
	}
	return lines
}

// lost names what the person has lost.
func (r Removal) lost() (things []string) {
	switch {
	case r.Ownership:
		things = append(things, "the ownership, which its admins now share")
	case IsOrg(r.Place) && len(r.Roles) > 0:
		things = append(things, "the membership")
		for _, name := range Teams(r.Roles) {
			things = append(things, "the team "+name)
		}
	default:
		for _, role := range r.Roles {
			things = append(things, "the role "+string(role.Role)+" of "+human.Branches(role.Branches))
		}
	}

	for _, role := range r.ContractRoles {
		things = append(things, "the role "+role.Role+" of the contract "+role.Contract)
	}
	for _, name := range r.Tokens {
		things = append(things, "the token "+name)
	}
	if r.Invitation {
		things = append(things, "the invitation")
	}
	return things
}

// HandedOverText says that the contracts of a removed person belong to the team.
func HandedOverText(who, ledger string, contracts []string) string {
	return fmt.Sprintf("In %s, the admins now own the contracts of %s: %s.", ledger, who, strings.Join(contracts, ", "))
}

// StillHeld says what a removed person keeps.
func StillHeld(who, ledgers string) string {
	return fmt.Sprintf("Any clone of %s that %s has made still holds the rows, files and history that they could read until now. Nothing can take that back.",
		ledgers, who)
}
