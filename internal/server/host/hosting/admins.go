package hosting

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/objectstore"
)

// adminsBesideOwner returns the admins who could stay if the owner left. Accounts that the team holds are no people, and are left out.
func adminsBesideOwner(state dd.State) (people []objectstore.Account, err error) {
	admins, err := state.Admins()
	if err != nil {
		return nil, err
	}
	for _, admin := range admins {
		isHeld, err := state.IsHeldByTeam(admin)
		if err != nil {
			return nil, err
		}
		if !isHeld && admin != state.Owner() {
			people = append(people, admin)
		}
	}
	return people, nil
}

// FewAdminsWarning returns a warning if a ledger or organisation would depend on one person, and otherwise "".
func FewAdminsWarning(state dd.State, place string) (string, error) {
	others, err := adminsBesideOwner(state)
	if err != nil || len(others) >= 2 {
		return "", err
	}
	hasFounderLeft, err := state.IsHeldByTeam(state.Owner())
	if err != nil {
		return "", err
	}
	if hasFounderLeft {
		return fmt.Sprintf("Warning: %s has only one admin. To add one: %s", displayName(place), inviteAdminCommand(place)), nil
	}

	founder, _, err := state.NameOf(state.Owner())
	if err != nil {
		return "", err
	}
	command := inviteAdminCommand(place)
	if owner, _, _ := strings.Cut(place, "/"); !IsOrg(place) {
		command += ", then with --on " + owner
	}
	return fmt.Sprintf("Warning: %s has too few admins to go on if %s is gone, which takes two others. To add one: %s",
		displayName(place), founder, command), nil
}

// displayName returns the place of a ledger, or the name of an organisation.
func displayName(place string) string { return strings.TrimSuffix(place, "/"+OrgName) }

func inviteAdminCommand(place string) string {
	return "aergo invite NAME --role admin --on " + displayName(place)
}
