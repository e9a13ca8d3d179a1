package copies

import (
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/importview"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/workcopy"
)

// TableOptions returns what the flags of aergo track say about table files.
func TableOptions(c *ucli.Context) (*workcopy.TableOptions, error) {
	o := &workcopy.TableOptions{FromGit: c.Bool("from-git"), Keys: map[string][]string{}}
	format, err := flags.TableFormat(c)
	if err != nil {
		return nil, err
	}
	o.Separator, o.Encoding = format.Separator, format.Encoding

	for _, given := range c.StringSlice("primary-key") {
		file, columns, namesFile := strings.Cut(given, "=")
		if !namesFile || !tabletext.IsTableName(file) {
			file, columns = "", given
		}
		if _, isRepeated := o.Keys[file]; isRepeated {
			return nil, fault.New(fault.InvalidFlagValue, "For a key of several columns: --primary-key A,B", "--primary-key %s is a second key for the same file", given)
		}
		o.Keys[file] = keyColumns(strings.Split(columns, ","))
	}
	return o, nil
}

func keyColumns(names []string) []string {
	if len(names) == 1 && names[0] == importer.NoKey {
		return nil
	}
	return names
}

// ChooseKey asks at a terminal, unless the file is one of a folder and has a likely key.
func (u *Session) ChooseKey(q tabletext.KeyQuestion) ([]string, error) {
	proposal := &importer.KeyProposal{Likely: q.Likely()}
	isDecided := q.IsInFolder && proposal.Likely != nil
	if !u.A.CanAsk() || isDecided {
		return proposal.Likely, nil
	}

	for _, c := range q.Candidates {
		proposal.Candidates = append(proposal.Candidates, importer.KeyCandidate{Columns: q.HeadersOf(c.Columns), Examples: c.Examples})
	}
	answer, err := u.A.Prompt(importview.KeyQuestion(q.Path, proposal))
	if err != nil {
		return nil, err
	}
	return keyColumns(importview.KeyOfAnswer(proposal, answer)), nil
}

// NoteTableFiles prints what was found about the keys and columns of table files.
func NoteTableFiles(a *command.Context, notes []string) {
	for _, note := range notes {
		a.Note("%s.", human.Clean(note))
	}
}
