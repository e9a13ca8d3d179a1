package edit

import (
	"context"
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/portable"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// What a page can upload at once. It must arrive within the time of one request; the commands take more.
const (
	MaxFiles     = 50
	MaxFileBytes = 100 << 20
	// MaxImportBytes is lower, because the browser signs once for every 8 KB of rows.
	MaxImportBytes = 10 << 20
)

type uploadInput struct {
	fileBase
	Files []struct {
		Path string
		File string // a value of the type FILE, for bytes that the account has uploaded
	}
}

// uploadFiles gives uploaded bytes their paths, with one transaction for each file.
func uploadFiles(ctx context.Context, s *gateway.Session, in uploadInput) (signing.Change, error) {
	if len(in.Files) == 0 || len(in.Files) > MaxFiles {
		return signing.Change{}, fault.New(fault.InvalidArgument, "Choose the files again.", "an upload has 1 to %d files, not %d", MaxFiles, len(in.Files))
	}
	summary := signing.Summary{Title: "Upload " + human.Plural(len(in.Files), "file"), Fields: []signing.Field{{"Branch", in.Branch}}}
	var uploaded, replaced []aergofs.File
	for _, f := range in.Files {
		f.Path = portable.Path(f.Path)
		value, ok := sqlcontract.ParseFile(f.File)
		switch {
		case !ok:
			return signing.Change{}, fault.New(fault.InvalidArgument, "Choose the file again.", "%s was not uploaded", f.Path)
		case value.Size > MaxFileBytes:
			return signing.Change{}, fault.New(fault.InvalidArgument, "Store it with the command: aergo put FILE /PATH", "%s is larger than %s", f.Path, human.Size(MaxFileBytes))
		case slices.ContainsFunc(uploaded, func(other aergofs.File) bool { return other.Path == f.Path }):
			return signing.Change{}, fault.New(fault.InvalidArgument, "Rename one of them.", "two files would have the path %s", f.Path)
		}
		old, err := in.find(ctx, s, f.Path)
		if err != nil {
			return signing.Change{}, err
		}
		uploaded = append(uploaded, aergofs.File{Path: f.Path, Info: files.Info{Name: value.Name, Size: value.Size}})
		replaced = append(replaced, old)
		summary.Fields = append(summary.Fields, signing.Field{f.Path, human.Size(value.Size) + ", version " + value.Name.Short()})
		summary.Warning = strings.TrimSpace(summary.Warning + " " + replaces(old))
	}
	run := func(ctx context.Context, key crypto.Signer) (result signing.Result, err error) {
		for i, f := range uploaded {
			result, err = putFile(ctx, s, key, in.Branch, f, replaced[i])
			if refusal := fault.Public(err); refusal != nil && i > 0 {
				return result, fault.New(refusal.ID, refusal.Next, "only the files before %s are stored: %s", f.Path, refusal.What)
			} else if err != nil {
				return result, err
			}
		}
		return result, nil
	}
	return signing.Change{Summary: summary, Run: run}, nil
}
