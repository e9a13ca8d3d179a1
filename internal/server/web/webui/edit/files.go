package edit

import (
	"context"
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
)

// fileBase is what a person has seen when changing a file.
type fileBase struct {
	Branch string
	Seen   string // the block that the page shows; empty: the head of the branch
}

// find returns the present version of a file, and fails if the person has seen another one. Its Name is zero if there is no file.
func (b fileBase) find(ctx context.Context, s *gateway.Session, path string) (aergofs.File, error) {
	if err := checkWritable(s, b.Branch); err != nil {
		return aergofs.File{}, err
	}
	if !strings.HasPrefix(path, "/") {
		return aergofs.File{}, fault.New(fault.InvalidArgument, "Begin it with a slash.", "%q is not the path of a file", path)
	}
	at := func(revision string) (aergofs.File, error) {
		f, err := aergofs.Find(ctx, s.View, revision, path)
		if fault.Is(err, fault.NoSuchPath) {
			return aergofs.File{}, nil
		}
		return f, err
	}
	present, err := at(b.Branch)
	if err != nil || b.Seen == "" {
		return present, err
	}
	seen, err := at(b.Seen)
	if err == nil && seen.Name != present.Name {
		err = fault.New(fault.StateConflict, "Keep a copy of your version, and open the file again to see the newer one.", "%s has changed since you opened this page", path)
	}
	return present, err
}

type fileInput struct {
	fileBase
	Path string
}

type textInput struct {
	fileInput
	Text string
}

func saveFile(ctx context.Context, s *gateway.Session, in textInput) (signing.Change, error) {
	in.Path = portable.Path(in.Path)
	old, err := in.find(ctx, s, in.Path)
	if err != nil {
		return signing.Change{}, err
	}
	return signing.Change{
		Summary: signing.Summary{Title: "Save " + in.Path, Fields: []signing.Field{{"Branch", in.Branch}, {"Text", in.Text}}, Warning: replaces(old)},
		Run: func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
			stored, err := storeText(s, in.Text)
			if err != nil {
				return signing.Result{}, err
			}
			return putFile(ctx, s, key, in.Branch, aergofs.File{Path: in.Path, Info: stored}, old)
		},
	}, nil
}

// replaces returns the warning about an old version, if there is one.
func replaces(old aergofs.File) string {
	if old.Name.IsZero() {
		return ""
	}
	return "This replaces version " + old.Name.Short() + " of " + old.Path + ", which stays in the history."
}

// putFile gives stored bytes a path.
func putFile(ctx context.Context, s *gateway.Session, key crypto.Signer, branch string, f, old aergofs.File) (signing.Result, error) {
	if err := aergofs.Start(ctx, Target{s, branch}.repository(key), key, branch); err != nil {
		return signing.Result{}, err
	}
	call, err := aergofs.Put(s.Repository, branch, f, old)
	if call == nil {
		return signing.Result{Text: "The file has these contents already."}, err
	}
	return commit(ctx, s, key, *call)
}

func deleteFile(ctx context.Context, s *gateway.Session, in fileInput) (signing.Change, error) {
	old, err := in.find(ctx, s, in.Path)
	if err != nil {
		return signing.Change{}, err
	}
	if old.Name.IsZero() {
		return signing.Change{}, fault.New(fault.NoSuchPath, "Load the page again.", "there is no file %s", in.Path)
	}
	return signing.Change{
		Summary: signing.Summary{Title: "Delete " + in.Path, Fields: []signing.Field{{"Branch", in.Branch}, {"Version", old.Name.Short()}}},
		Run: func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
			return commit(ctx, s, key, aergofs.Remove(in.Branch, old))
		},
	}, nil
}

// storeText stores the bytes of a file, within the quota of a host.
func storeText(s *gateway.Session, text string) (files.Info, error) {
	if s.Upload != nil {
		if err := s.Upload(len(text)); err != nil {
			return files.Info{}, err
		}
	}
	w := s.Files().NewWriter()
	stored, err := w.Write(strings.NewReader(text))
	if err == nil {
		err = w.Flush()
	}
	if err != nil {
		return files.Info{}, err
	}
	return stored, s.Node(nil).NoteFile(s.Account, stored.Name)
}
