package jsonview

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/repo"
)

// Push is what a push sends besides requests. It extends a Submission.
type Push struct {
	Branches  []PushedBranch  `json:"branches"`
	Directory bool            `json:"directory"`                   // newer directory blocks
	Changes   []Operation     `json:"directory_changes,omitempty"` // their changes, in a dry run
	Files     int             `json:"files,omitempty"`
	Unsent    []string        `json:"unsent,omitempty"`    // branches that have newer blocks here, and are sent only if they are named
	Fetched   []FetchedBranch `json:"fetched,omitempty"`   // the branches of the server
	Unreached *Error          `json:"unreached,omitempty"` // why a dry run lists only requests
	Plans     []PushedWork    `json:"plans,omitempty"`
}

// PushedWork is what the waiting changes of a branch overwrite or lose, or their conflicts.
type PushedWork struct {
	Branch string `json:"branch"`
	Merge  Merge  `json:"merge"`
}

// PushedBranch is a branch of a push.
type PushedBranch struct {
	Name     string `json:"name"`
	StoredAs string `json:"stored_as,omitempty"` // its name on the server, if that is known
	Head     string `json:"head"`
	Blocks   int    `json:"blocks"`
	Deleted  bool   `json:"deleted,omitempty"` // the push deletes it on the server
	Refused  *Error `json:"refused,omitempty"`
}

// PushedBranches makes the records of the branches of a push.
func PushedBranches(list []repo.SentBranch) []PushedBranch {
	return append([]PushedBranch{}, slicesx.Map(list, func(b repo.SentBranch) PushedBranch {
		return PushedBranch{Name: b.Name, StoredAs: b.StoredAs, Head: ID(b.Head), Blocks: b.Blocks, Deleted: b.Deleted, Refused: Problem(b.Err)}
	})...)
}
