package edit

import (
	"context"
	"crypto"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/webui/signing"
)

func saveFile(ctx context.Context, s *gateway.Session, in struct{ Branch, Path, Text string }) (signing.Change, error) {
	summary := signing.Summary{Title: "Save " + in.Path, Fields: []signing.Field{{"Branch", in.Branch}, {"Text", in.Text}}}
	old, err := findWritable(ctx, s, in.Branch, in.Path)
	if err == nil {
		summary.Warning = "This replaces version " + old.Name.Short() + ", which stays in the history."
	} else if !fault.Is(err, fault.NoSuchPath) {
		return signing.Change{}, err
	}
	run := func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
		stored, err := storeText(s, in.Text)
		if err != nil {
			return signing.Result{}, err
		}
		if err := aergofs.Start(ctx, s.Node(s.Producer).Sealing(in.Branch), key, in.Branch); err != nil {
			return signing.Result{}, err
		}
		call, err := aergofs.Put(s.Repository, in.Branch, aergofs.File{Path: in.Path, Info: stored}, old)
		if call == nil {
			return signing.Result{Text: "The file has this text already."}, err
		}
		return commit(ctx, s, key, *call)
	}
	return signing.Change{Summary: summary, Run: run}, nil
}

func deleteFile(ctx context.Context, s *gateway.Session, in struct{ Branch, Path string }) (signing.Change, error) {
	old, err := findWritable(ctx, s, in.Branch, in.Path)
	if err != nil {
		return signing.Change{}, err
	}
	return signing.Change{
		Summary: signing.Summary{Title: "Delete " + in.Path, Fields: []signing.Field{{"Branch", in.Branch}, {"Version", old.Name.Short()}}},
		Run: func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
			return commit(ctx, s, key, aergofs.Remove(in.Branch, old))
		},
	}, nil
}

// findWritable returns the present version of a file on a branch that the session can change.
func findWritable(ctx context.Context, s *gateway.Session, branch, path string) (aergofs.File, error) {
	if err := checkWritable(s, branch); err != nil {
		return aergofs.File{}, err
	}
	if !strings.HasPrefix(path, "/") {
		return aergofs.File{}, fault.New(fault.InvalidArgument, "Begin it with a slash.", "%q is not the path of a file", path)
	}
	return aergofs.Find(ctx, s.View, branch, path)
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
