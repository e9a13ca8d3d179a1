package importview

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// KeyQuestion returns the question about the key of a table. The answer is for KeyOfAnswer.
func KeyQuestion(table string, p *importer.KeyProposal) string {
	var lines [][]string
	for i, c := range p.Candidates {
		lines = append(lines, []string{fmt.Sprint("  ", i+1), keyFlag(c.Columns), human.Clean(strings.Join(c.Examples, ", "))})
	}
	lines = append(lines, []string{"  0", importer.NoKey, "number the rows, as for payments or other events"})

	return fmt.Sprintf("Which column identifies a row of %s? A later file updates the row that has the same key.\n%s\nKey (a number, or columns with commas) [%s]:",
		human.Clean(table), strings.Join(human.Aligned(lines), "\n"), keyFlag(p.Likely))
}

// keyFlag returns the value of --primary-key for a key, which may have no columns.
func keyFlag(columns []string) string {
	return cmp.Or(human.Clean(strings.Join(columns, ",")), importer.NoKey)
}

// KeyOfAnswer returns the columns that an answer to KeyQuestion names. There are none if the rows are to be numbered.
func KeyOfAnswer(p *importer.KeyProposal, answer string) []string {
	if answer == "" || answer == "y" || answer == "yes" {
		return p.Likely
	}
	n, err := strconv.Atoi(answer)
	switch {
	case err != nil, n < 0, n > len(p.Candidates):
		return strings.Split(answer, ",")
	case n == 0:
		return nil
	}
	return p.Candidates[n-1].Columns
}

// NoteLikelyKeys tells a user who was not asked that a table had better get another key, and names the flag.
func NoteLikelyKeys(p *render.Printer, d *importer.Draft) {
	for _, t := range d.Tables {
		switch proposal := t.Proposal; {
		case proposal == nil:
		case proposal.Likely == nil && proposal.Guessed == nil:
			p.Note("The rows of %s are numbered, although %s differs in every row. If that identifies a row, add --primary-key %[2]s.",
				t.Name, keyFlag(proposal.Candidates[0].Columns))
		case proposal.IsGuessed():
		case proposal.Likely == nil:
			p.Note("The key %s of %s is a guess, and a later row with the same value would count as the same row. To number the rows instead, add --primary-key %s.",
				keyFlag(proposal.Guessed), t.Name, importer.NoKey)
		default:
			p.Note("The likely key of %s is %s, which differs in every row. To use it instead of %s, add --primary-key %[2]s.", t.Name, keyFlag(proposal.Likely), t.Key[0])
		}
	}
}
