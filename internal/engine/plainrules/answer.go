package plainrules

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// If a list gets another number, a column such as task.list_id either follows it, or points to another list afterwards. Only a person knows
// whether that column is a reference. So no choice gives a row another key until somebody has answered that.

// An Answer says whether some suspects are references.
type Answer int

const (
	Unanswered Answer = iota
	Follow            // they are references, and follow their rows
	Stay              // they are none, and keep their values
)

// AnswerOf returns the answer that two options give. They are Unanswered if they contradict each other.
func AnswerOf(follow, stay bool) Answer {
	switch {
	case follow == stay:
		return Unanswered
	case follow:
		return Follow
	}
	return Stay
}

// MayReferTo tells whether the column may refer to a table: it is named after it, or its name tells no table.
func (s Suspect) MayReferTo(table string) bool {
	return !s.HasParent() || strings.EqualFold(s.Parent.Table, table)
}

// Settles tells whether the answer decides about all of some suspects. A column cannot follow the rows of an unknown table.
func (a Answer) Settles(suspects []Suspect) bool {
	if a == Follow {
		return !slices.ContainsFunc(suspects, func(s Suspect) bool { return !s.HasParent() })
	}
	return a == Stay || len(suspects) == 0
}

// Check fails unless the answer settles some suspects of a contract. howToAnswer is the advice, in the words of the caller's interface.
func (a Answer) Check(contract string, suspects []Suspect, howToAnswer string) error {
	if a.Settles(suspects) {
		return nil
	}
	if !Follow.Settles(suspects) {
		howToAnswer += "\nA column cannot follow the rows of an unknown table. First give it the rule REFERENCES or MANUAL: aergo rules " + contract
	}
	return fault.New(fault.OpenConflicts, howToAnswer,
		"both rows are kept only when it is clear whether these columns are references, because they have no foreign key:\n  %s", Lines(contract, suspects))
}

// Lines lists some suspects of a contract in order, each once. All lines but the first are indented.
func Lines(contract string, suspects []Suspect) string {
	var lines []string
	for _, s := range suspects {
		parent := "an unknown table"
		if s.HasParent() {
			parent = s.Parent.Table
		}
		lines = append(lines, contract+"."+s.Column.String()+" → "+parent)
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n  ")
}
