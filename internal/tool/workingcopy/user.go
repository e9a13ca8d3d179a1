package workingcopy

import (
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/tool/tabletext"
	"github.com/aergo-git/aergo-git/repo"
)

// User is whoever has given the command.
type User interface {
	// Warn shows a text of one or more lines.
	Warn(text string)
	// ConfirmEmptied fails unless a file that has become empty may be committed.
	ConfirmEmptied(path, database string) error
	// AcceptsSuspects tells whether the columns that look like references to rows which get other keys follow these. It fails without an answer.
	AcceptsSuspects(database string, suspects []plainrules.Suspect) (bool, error)
}

// Session has the steps that a command and a Go program take differently. If the DB that package workcopy is given is also a Session,
// that takes them. So the command can print, ask, and use its remotes.
type Session interface {
	User
	// ChooseKey is tabletext.Options.Ask.
	ChooseKey(tabletext.KeyQuestion) ([]string, error)
	// Queue returns the queue of a revision.
	Queue(revision string) Queue
	// Submit is the function Submit.
	Submit(repo.Call) (repo.Result, error)
	// RequireBlock fails if a file must wait until the work of a revision is in a block. The revision is empty for the branch of the set.
	RequireBlock(revision, database string) error
	// PlanWork merges the waiting work with the newest head, as a push would. It fails if that opens conflicts.
	PlanWork(*Copy) error
}
