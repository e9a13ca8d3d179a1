// Package importoption names what a user can change about an import. The readers of files and the importer put a [Change] into the
// arguments of their advice. The command prints it as flags, and the pages name their controls instead.
package importoption

import "cmp"

// A Kind is an option, or a way to use one.
type Kind int

// The kinds of change. The comment names the fields of [Change] that the kind uses.
const (
	Key Kind = iota + 1
	KeyAndUpdate
	Update
	Skip
	Append
	Contract // Name, if the advice knows one
	Table    // Name is the contract, and Table the table
	SomeTables
	Draft
	HeaderRow
	Separator // Name, if the advice knows one
	Encoding
	NoEncoding
	Sheet
	NoSheet
	TextColumn // Name
	DropColumn // Name is the command that drops it
)

// A Change is one step that a user can take before trying the import again. Its words are a clause that begins with a verb.
type Change struct {
	Kind  Kind
	Name  string
	Table string
}

// Of returns a change that needs no name.
func Of(kind Kind) Change { return Change{Kind: kind} }

// String returns the change in the words of the command.
func (c Change) String() string {
	switch c.Kind {
	case Contract:
		return "add --as " + cmp.Or(c.Name, "NAME")
	case Table:
		return "add --as " + c.Name + " --table " + c.Table
	case Separator:
		return "add --separator " + cmp.Or(c.Name, "C")
	case TextColumn:
		return "add --type " + c.Name + "=TEXT"
	case DropColumn:
		return "run " + c.Name
	}
	return flagsOf[c.Kind]
}

var flagsOf = map[Kind]string{
	Key:          "add --primary-key COL",
	KeyAndUpdate: "add --primary-key COL --update",
	Update:       "add --update",
	Skip:         "add --skip",
	Append:       "add --append",
	SomeTables:   "name some of them with --table",
	Draft:        "add --draft",
	HeaderRow:    "add --header-row N",
	Encoding:     "add --encoding NAME",
	NoEncoding:   "leave --encoding out",
	Sheet:        "add --sheet NAME",
	NoSheet:      "leave --sheet out",
}

// A TableName is a deployed table in an advice. The pages omit the contract if it has the table's name.
type TableName struct {
	Contract string
	Table    string
}

func (n TableName) String() string { return n.Contract + "." + n.Table }
