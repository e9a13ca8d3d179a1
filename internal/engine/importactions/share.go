package importactions

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Editor is the role with which the editors of a team write a contract.
const Editor = "editor"

const (
	// sharedComment tells a shared source from one whose author has chosen the same role.
	sharedComment = "-- The editors of the team may write these tables."
	editorRule    = "ROLE (" + Editor + ") MAY WRITE;"
	editorRole    = "ROLE (" + Editor + ")"
)

// editorWords is editorRole as the words of an Action.
var editorWords = []string{"role", "(", Editor, ")"}

// IsShared reports whether a source comes from Share.
func IsShared(source string) bool { return strings.Contains(source, sharedComment) }

// Share returns a source that the role Editor may write, with SQL and with the actions of an import. The source must have no
// ROLE … MAY WRITE of its own. Share can be repeated, after actions were added.
func Share(source string) string {
	actions := In(source)
	for name, a := range actions {
		if actions.IsOfImport(name) {
			source = strings.Replace(source, a.Text, a.forEditors(), 1)
		}
	}
	if IsShared(source) {
		return source
	}
	return strings.TrimRight(source, " \n") + "\n\n" + sharedComment + "\n" + editorRule + "\n"
}

// DifferOnlyInGenerated reports whether two sources are the same, apart from comments, from the actions of imports, and from what Share adds.
func DifferOnlyInGenerated(a, b string) bool {
	return slices.Equal(writtenWords(a), writtenWords(b))
}

// writtenWords returns the tokens of a source that a person has written.
func writtenWords(source string) (words []string) {
	actions := In(source)
	for name, a := range actions {
		if actions.IsOfImport(name) {
			source = strings.Replace(source, a.Text+";", "", 1)
		}
	}
	source = strings.Replace(source, sharedComment+"\n"+editorRule, "", 1)
	for _, t := range aergosql.Split(source) {
		words = append(words, source[t.Start:t.End])
	}
	return words
}

// IsOfImport reports whether an action is one that an import generates for the owner, also after Share.
func (actions Actions) IsOfImport(name string) bool {
	if table, isChange := strings.CutPrefix(name, "change_"); isChange {
		words := actions[name].words
		body := slices.Index(words, "begin")
		if body < 2 || words[body-2] != "owner" {
			return false
		}
		name = "load_" + table
	}
	_, isGenerated := actions.Generated(name)
	return isGenerated
}

// forEditors returns the text of an action with the role Editor in place of OWNER.
func (a Action) forEditors() string {
	tokens := aergosql.Split(a.Text)
	word := func(i int) string { return unicode15.ToUpper(a.Text[tokens[i].Start:tokens[i].End]) }
	for i := 0; i+2 < len(tokens); i++ {
		if word(i) == "OWNER" && word(i+1) == "AS" && word(i+2) == "BEGIN" {
			return a.Text[:tokens[i].Start] + editorRole + a.Text[tokens[i].End:]
		}
	}
	return a.Text
}

// asOwners returns the words of an action as they were before Share, and whether they differ.
func asOwners(words []string) (_ []string, wasShared bool) {
	body := slices.Index(words, "begin") - 1 // the word AS
	role := body - len(editorWords)
	if role < 0 || !slices.Equal(words[role:body], editorWords) {
		return words, false
	}
	return slices.Concat(words[:role], []string{"owner"}, words[body:]), true
}
