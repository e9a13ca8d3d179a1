package gitstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-git/go-git/v5"
	"github.com/go-git/go-git/v5/config"
	"github.com/go-git/go-git/v5/plumbing"
	gittransport "github.com/go-git/go-git/v5/plumbing/transport"
)

// builtin is the transport of a machine without git. It logs in with what the address has, or through an SSH agent.
type builtin struct {
	location string
	dir      string
}

func (t builtin) remote() (*git.Remote, error) {
	storage, err := OpenStorage(t.dir, maxObject)
	if err != nil {
		return nil, err
	}
	return git.NewRemote(storage, &config.RemoteConfig{Name: git.DefaultRemoteName, URLs: []string{t.location}}), nil
}

func (t builtin) fetch(ctx context.Context) error {
	remote, err := t.remote()
	if err != nil {
		return err
	}
	err = remote.FetchContext(ctx, &git.FetchOptions{RefSpecs: []config.RefSpec{fetchSpec}, Tags: git.NoTags, Prune: true})
	if errors.Is(err, gittransport.ErrEmptyRemoteRepository) {
		return t.forgetRef()
	}
	if err != nil && !errors.Is(err, git.NoErrAlreadyUpToDate) {
		return transferError(ctx, cannotRead, err.Error())
	}
	return nil
}

func (t builtin) forgetRef() error {
	storage, err := OpenStorage(t.dir, maxObject)
	if err != nil {
		return err
	}
	return storage.RemoveReference(Ref)
}

func (t builtin) refs(ctx context.Context) (map[string]plumbing.Hash, error) {
	remote, err := t.remote()
	if err != nil {
		return nil, err
	}
	list, err := remote.ListContext(ctx, &git.ListOptions{})
	if err != nil && !errors.Is(err, gittransport.ErrEmptyRemoteRepository) {
		return nil, transferError(ctx, cannotRead, err.Error())
	}
	refs := map[string]plumbing.Hash{}
	for _, ref := range list {
		refs[ref.Name().String()] = ref.Hash()
	}
	return refs, nil
}

func (t builtin) push(ctx context.Context, updates []Update) error {
	remote, err := t.remote()
	if err != nil {
		return err
	}
	var said lastBytes
	o := git.PushOptions{Atomic: true, Progress: &said}
	for _, u := range updates {
		spec := hexOrEmpty(u.New) + ":" + u.Ref
		if !u.Old.IsZero() {
			o.RequireRemoteRefs = append(o.RequireRemoteRefs, config.RefSpec(u.Old.String()+":"+u.Ref))
		}
		if !u.Old.IsZero() && !u.New.IsZero() {
			spec = "+" + spec
		}
		o.RefSpecs = append(o.RefSpecs, config.RefSpec(spec))
	}

	err = remote.PushContext(ctx, &o)
	if err != nil && !errors.Is(err, git.NoErrAlreadyUpToDate) {
		return transferError(ctx, cannotPush, fmt.Sprintf("%s\n%v", said, err))
	}
	return nil
}
