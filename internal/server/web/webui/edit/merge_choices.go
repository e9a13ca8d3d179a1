package edit

import (
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/internal/engine/mergechoice"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// choiceInput is what a person has chosen for one conflict.
type choiceInput struct {
	Path, Take string
	Value      *string // nil: NULL
}

// readChoices returns the choices for a merge into a branch, and adds them to its summary. seen is the head of that branch which the page has
// shown, or zero. A later block could have values that the person has not seen.
func readChoices(s *gateway.Session, into string, seen objectstore.Hash, inputs []choiceInput, summary *signing.Summary) ([]request.Choice, error) {
	target, err := s.View.Ledger().Branch(into)
	if err != nil {
		return nil, err
	}
	if len(inputs) > 0 && !seen.IsZero() && seen != target.Head {
		return nil, errOutdated
	}

	places := newPlaceNamer(s.View.Ledger(), into)
	var choices []request.Choice
	for _, in := range inputs {
		choice, err := mergechoice.Parse(s.View.Ledger(), into, in.Path, in.Take, in.Value)
		if err != nil {
			return nil, err
		}
		choices = append(choices, choice)
		summary.Fields = append(summary.Fields, in.describe(choice, places))
	}
	return choices, nil
}

func (in choiceInput) describe(choice request.Choice, places placeNamer) signing.Field {
	if choice.Transaction != "" {
		name := fmt.Sprintf("Transaction %.7s", choice.Transaction)
		switch choice.Take {
		case merge.Ours:
			return signing.Field{name, "is left out"}
		case merge.Both:
			return signing.Field{name, "is merged, and its new rows are joined with those that have the same unique value"}
		}
		return signing.Field{name, "is merged, and you accept the loss"}
	}
	text := map[string]string{
		"ours": "stays as it is", "theirs": "as on the merged branch", "set": "no value",
		"both": "is kept: joined with the row that has the same unique value, or else under a new number",
	}[choice.Take.String()]
	if choice.FollowsReferences {
		text += "; the columns that look like references to it follow"
	}
	if choice.HasNoReferences {
		text += "; the columns that look like references to it keep their values"
	}
	if in.Take == "set" && in.Value != nil {
		text = *in.Value
	}
	return signing.Field{places.name(choice), text}
}

// A placeNamer names cells and rows as the pages do, by the headers that a branch has.
type placeNamer struct {
	ledger  *ledger.Ledger
	branch  string
	headers map[[2]string]headers.Table // by contract and table
}

func newPlaceNamer(l *ledger.Ledger, branch string) placeNamer {
	return placeNamer{l, branch, map[[2]string]headers.Table{}}
}

// name returns the path of a choice if it is not about one row, or if the branch does not give its contract. That is as exact.
func (n placeNamer) name(c request.Choice) string {
	if c.Key == nil {
		return c.String()
	}
	table := [2]string{c.Contract, c.Table}
	if n.headers[table] == nil {
		contract, _, err := n.ledger.Contract(n.branch, c.Contract)
		if err != nil {
			return c.String()
		}
		n.headers[table] = headers.Of(contract.Source, c.Table)
	}

	parts := []string{TableName(c.Contract, c.Table), strings.Join(c.Key, ", ")}
	if c.Column != "" {
		parts = append(parts, n.headers[table].Shown(c.Column))
	}
	return strings.Join(parts, " › ")
}

// TableName names a table in a summary, without repeating a contract of the same name.
func TableName(contract, table string) string {
	if contract == table {
		return table
	}
	return contract + "." + table
}

// describeStored describes the choices that somebody has made earlier.
func describeStored(choices []request.Choice, places placeNamer) (fields []signing.Field) {
	for _, choice := range choices {
		in := choiceInput{Path: choice.String(), Take: choice.Take.String()}
		if choice.Value != nil {
			in.Value = new(sqlvalue.CellText(choice.Value))
		}
		fields = append(fields, in.describe(choice, places))
	}
	return fields
}

// BothOptions returns the words and the labels of the choices that lose neither of two new rows. It has none if they do not apply to a
// conflict, and one for each answer if columns look like undeclared references.
func BothOptions(c repo.Conflict, finder *mergechoice.Suspects) ([][2]string, error) {
	if !c.CanKeepBoth() {
		return nil, nil
	}
	label := "Keep both rows, and give the merged one a new number"
	if c.JoinsRows() {
		label = "Make one row of the two, with all that refers to them"
	}
	suspects, err := finder.Of(c.KeptTable())
	if err != nil || len(suspects) == 0 {
		return [][2]string{{"both", label}}, err
	}

	var options [][2]string
	list := strings.Join(mergechoice.Columns(suspects), ", ")
	if plainrules.Follow.Settles(suspects) {
		options = append(options, [2]string{request.BothWithReferences, label + ". Also change the references in " + list})
	}
	return append(options, [2]string{request.BothWithoutReferences, label + ". Leave the values in " + list + " as they are"}), nil
}

// furtherConflict is a conflict that only the choices for others have caused, so the page has not shown it yet.
type furtherConflict struct {
	Path    string      `json:"path"`
	Text    string      `json:"text"`
	Options [][2]string `json:"options"` // each a side and its label
}

// furtherConflictsError asks the page to add conflicts to its form.
type furtherConflictsError struct {
	error
	conflicts []furtherConflict
}

func (e furtherConflictsError) Unwrap() error { return e.error }
func (e furtherConflictsError) Details() any  { return e.conflicts }

// A conflictList is the error of a request for a merge whose choices leave conflicts.
type conflictList interface {
	error
	Conflicts() []repo.Conflict
}

// withFurtherConflicts adds the conflicts that remain to the error of a merge, if a choice can settle them.
func (c comparison) withFurtherConflicts(l *ledger.Ledger, err error) error {
	remaining, ok := errors.AsType[conflictList](err)
	if !ok {
		return err
	}

	target, failure := l.Resolve(c.Into)
	if failure != nil {
		return failure
	}
	suspects := mergechoice.NewSuspects(l, target, c.Source)

	var list []furtherConflict
	for _, conflict := range remaining.Conflicts() {
		if !conflict.Resolvable() {
			return err
		}
		options := [][2]string{{"ours", "As on " + c.Into}, {"theirs", "As on " + c.From}}
		switch kind := merge.FindingKind(conflict.Kind); {
		case len(conflict.Unit) == 0:
		case conflict.IfAccepted != "":
			options = [][2]string{{"ours", "Leave it out"}, {"theirs", "Merge it and " + conflict.IfAccepted}}
		case kind.MayAccept():
			options = [][2]string{{"ours", "Leave it out"}, {"theirs", "Merge it, and accept the loss"}}
		default:
			options = [][2]string{{"ours", "Leave it out"}}
		}
		both, failure := BothOptions(conflict, suspects)
		if failure != nil {
			return failure
		}
		options = append(options, both...)
		list = append(list, furtherConflict{jsonview.ConflictPath(conflict), preview.ConflictLines([]repo.Conflict{conflict}), options})
	}
	return furtherConflictsError{fault.New(fault.OpenConflicts, "Choose for each conflict on this page, and try again.", "nothing was merged, because conflicts remain"), list}
}
