package vcs

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// fullPath adds the contract to a path that begins with a table of the branch into. A path that can begin with a contract stays as it is.
func fullPath(r *repo.Repository, into, path string) (string, error) {
	names, _, hasKey := strings.Cut(path, "[")
	first, second, hasSecond := strings.Cut(names, ".")
	if hasKey && hasSecond || strings.Contains(second, ".") {
		return path, nil
	}
	contract, _, err := r.Ledger().Contract(into, first)
	if err != nil && !fault.Is(err, fault.NotDeployed) {
		return "", err
	}

	if err == nil {
		own := contract.Table(first)
		isColumn := func(c sqlcontract.Column) bool { return strings.EqualFold(c.Name, second) }
		namesColumn := own != nil && contract.Table(second) == nil && slices.ContainsFunc(own.Columns, isColumn)
		if own != nil && hasKey || namesColumn {
			return first + "." + path, nil
		}
		if !hasKey {
			return path, nil
		}
	}
	table, err := command.OnlyTableNamed(r, first, into)
	if err != nil || table == "" {
		return path, err
	}
	return table + strings.TrimPrefix(path, first), nil
}

// cutPath splits PATH=VALUE at the first = that is not inside a quoted key.
func cutPath(text string) (path, value string, ok bool) {
	inside, escaped := false, false
	for i, c := range []byte(text) {
		switch {
		case escaped:
			escaped = false
		case inside && c == '\\':
			escaped = true
		case c == '"' && (inside || text[max(i-1, 0)] == '[' || text[max(i-1, 0)] == ','):
			inside = !inside
		case c == '=' && !inside:
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}
