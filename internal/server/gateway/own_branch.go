package gateway

import (
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A token cannot push. So the server publishes the branch that it has made when it opens a merge request, and again after each later write.

// ownDraft returns the unregistered branch with a name, if the client's token has made it here.
func (s *Session) ownDraft(name string) (rec branch.Record, isOwn bool, err error) {
	if name == "" || name == mainBranch || s.Client.Signer == nil {
		return rec, false, nil
	}
	l := s.Repository.Ledger()
	if rec, err = l.Record(name); err != nil || rec.Creator != s.Account || rec.Scratch {
		return rec, false, err
	}
	_, isRegistered, err := l.DD().Branch(rec.ID)
	return rec, !isRegistered, err
}

// PublishOwn lets clones fetch the head of a branch, if the client's token has made it.
func (s *Session) PublishOwn(name string) error {
	rec, isOwn, err := s.ownDraft(name)
	if err != nil || !isOwn {
		return err
	}
	l := s.Repository.Ledger()
	head, err := branch.Head(l.Store(), rec.ID)
	if err != nil {
		return err
	}
	published, _, err := l.DD().LatestStatement(rec.ID)
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return err
	}
	if published.Block == head { // if a clone has pushed it, this server may not sign for it
		return nil
	}
	return s.Node(s.Client.Signer).PublishHead(name)
}

// KeepPublished is PublishOwn for a branch that was published before. It does nothing for any other.
func (s *Session) KeepPublished(name string) error {
	rec, isOwn, err := s.ownDraft(name)
	if err != nil || !isOwn {
		return err
	}
	_, _, err = s.Repository.Ledger().DD().LatestStatement(rec.ID)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return s.Node(s.Client.Signer).PublishHead(name)
}
