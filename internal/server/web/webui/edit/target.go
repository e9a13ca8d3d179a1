package edit

import (
	"crypto"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/repo"
)

// A Target is a branch on which a session may write. It is for changes of many transactions, which need a repository.
type Target struct {
	session *gateway.Session
	branch  string
}

// NewTarget fails unless the session's account can write on the branch.
func NewTarget(s *gateway.Session, branch string) (Target, error) {
	return Target{s, branch}, checkWritable(s, branch)
}

// Write runs write, and publishes the branch. It does so after an error too, because earlier transactions stay.
func (t Target) Write(key crypto.Signer, write func(*repo.Repository) error) (warning string, err error) {
	err = write(t.repository(key))
	return publish(t.session, key, t.branch), err
}

// repository returns the view in which the producer of the branch signs the blocks for key.
func (t Target) repository(key crypto.Signer) *repo.Repository {
	s := t.session
	return s.Delivering(s.Node(preview.Producer(s.Repository, s.Producer, key, t.branch)), t.branch)
}
