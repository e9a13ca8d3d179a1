package render

import (
	"strings"

	"github.com/aergo-git/aergo-git/dd"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Who returns the name of an account for this user (see NameOf), or its first characters.
func (p *Printer) Who(account objectstore.Account) string {
	if account == "" {
		return "-"
	}
	if account == dd.TeamMark {
		return "(the team)"
	}
	if account == dd.ReviewMark {
		return "(review is required)"
	}
	if account == dd.CopiesMark {
		return "(copies of files)"
	}
	if n, ok := p.NameOf(account); ok {
		return n
	}
	return human.ShortAccount(account)
}

// Signer names who has signed a transaction: "ben for the-team" if a person has done so for an account that the team holds.
func (p *Printer) Signer(account, person objectstore.Account) string {
	if person == "" {
		return p.Who(account)
	}
	return p.Who(person) + " for " + p.Who(account)
}

// WhoDoes begins a sentence about an account with a command: "bob has", and "You have".
func (p *Printer) WhoDoes(account objectstore.Account, verb string) string {
	who := p.Who(account)
	if who == "you" {
		who, verb = "You", map[string]string{"is": "are", "has": "have", "no longer has": "no longer have", "does not have": "do not have"}[verb]
	}
	return who + " " + verb
}

// WhoFull returns an account in full, with its name for this user.
func (p *Printer) WhoFull(account objectstore.Account) string {
	if n, ok := p.NameOf(account); ok {
		return string(account) + " (" + n + ")"
	}
	return string(account)
}

func (p *Printer) WhoAll(accounts []objectstore.Account) string {
	return strings.Join(slicesx.Map(accounts, p.Who), ", ")
}
