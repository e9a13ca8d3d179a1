package cli

import (
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// grantChanges returns the changes that grant a role. Only the role editor needs several: the team's account, the role writer, and its own grant.
func grantChanges(state dd.State, g dd.Grant) ([]dd.Change, error) {
	if g.Role != dd.Editor {
		return []dd.Change{g}, nil
	}
	changes, err := state.MissingTeamAccount()
	if err != nil {
		return nil, err
	}
	roles, err := state.RolesOf(g.Account)
	if err != nil {
		return nil, err
	}

	writer := dd.Grant{Role: dd.Writer, Pattern: "*", Account: g.Account}
	if !hasGrant(roles, writer) {
		changes = append(changes, writer)
	}
	return append(changes, dd.EditorGrant(g.Account)), nil
}

// revokeChanges returns the changes that revoke a role. A former editor is still a writer, and a former writer is no editor.
func revokeChanges(state dd.State, g dd.Grant) ([]dd.Change, error) {
	editor := dd.EditorGrant(g.Account)
	if g.Role == dd.Editor {
		return []dd.Change{dd.Revoke(editor)}, nil
	}
	if g.Role != dd.Writer || g.Pattern != "*" {
		return []dd.Change{dd.Revoke(g)}, nil
	}

	roles, err := state.RolesOf(g.Account)
	if err != nil {
		return nil, err
	}
	if hasGrant(roles, editor) {
		return []dd.Change{dd.Revoke(editor), dd.Revoke(g)}, nil
	}
	return []dd.Change{dd.Revoke(g)}, nil
}

func hasGrant(roles []dd.RoleRecord, g dd.Grant) bool {
	return slices.Contains(slicesx.Map(roles, dd.RoleRecord.Grant), g)
}
