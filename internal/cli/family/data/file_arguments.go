package data

import (
	"encoding/json"
	"path"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// fileArgument stores a local file that is passed to an action, and returns the argument's value. text may already be such a
// value.
func fileArgument(a *command.Context, r *repo.Repository, text string) (string, error) {
	if _, ok := sqlcontract.ParseFile(text); ok || text == "" {
		return text, nil
	}
	if r == nil {
		return "", fault.New(fault.InvalidArgument, "Call the action on the server's pages, or with the Python or JavaScript client.", "--server cannot upload the file %s", text)
	}
	info, err := a.Disk.Stat(a.Path(text))
	if err != nil {
		return "", fault.New(fault.FileAccess, "Write the path of a file on this machine, or the value that a query shows for a file in the ledger.", "%s cannot be read: %w", text, err)
	}
	stored, err := contents.Store(a, r, []contents.Local{{From: a.Path(text)}}, info.Size())
	if err != nil {
		return "", err
	}
	f := sqlcontract.File{Size: stored[0].Size, Name: stored[0].Name, Type: strings.ToLower(strings.TrimPrefix(path.Ext(text), "."))}
	if _, ok := sqlcontract.ParseFile(f.String()); !ok {
		f.Type = "" // the extension is not a valid type
	}
	return f.String(), nil
}

// jsonArguments reads the arguments of a call, and stores the files whose paths they have.
func jsonArguments(a *command.Context, r *repo.Repository, action *sqlcontract.Action, raw json.RawMessage, batch bool) (map[string]any, error) {
	var given map[string]json.RawMessage
	for _, p := range action.Params {
		if p.Type != sqlcontract.FileType || given == nil && json.Unmarshal(raw, &given) != nil {
			continue // JSONArgs says what is wrong
		}
		var text string
		if json.Unmarshal(given[p.Name], &text) != nil || text == "" {
			continue
		}
		if _, is := sqlcontract.ParseFile(text); batch && !is {
			if err := contents.InSight(a, text); err != nil {
				return nil, err
			}
		}
		file, err := fileArgument(a, r, text)
		if err == nil {
			given[p.Name], err = json.Marshal(file)
		}
		if err == nil {
			raw, err = json.Marshal(given)
		}
		if err != nil {
			return nil, err
		}
	}
	return action.JSONArgs(raw)
}
