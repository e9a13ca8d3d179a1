package edit

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gateway/preview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func createBranch(_ context.Context, s *gateway.Session, in struct{ Name, From string }) (signing.Change, error) {
	name, err := branch.ParseName(in.Name)
	if err != nil {
		return signing.Change{}, err
	}
	if name == mergerequest.Branch {
		return signing.Change{}, fault.New(fault.BranchNameTaken, "Choose another name.", "the name %s is reserved", name)
	}
	if err := checkRight(s, branch.Record{Name: name, Creator: s.Account}); err != nil {
		return signing.Change{}, err
	}
	from, err := s.View.Ledger().Branch(in.From)
	if err != nil {
		return signing.Change{}, err
	}
	return signing.Change{
		Summary: signing.Summary{Title: "Create a branch", Fields: []signing.Field{{"Name", in.Name}, {"Copy of", from.Name}}},
		Run: func(_ context.Context, key crypto.Signer) (signing.Result, error) {
			if err := preview.MakeOwn(s.Repository, key, in.Name, from.Head.String()); err != nil {
				return signing.Result{}, err
			}
			return signing.Result{Text: "The branch is created.", Branch: in.Name, Warning: publish(s, key, in.Name)}, nil
		},
	}, nil
}

// CheckDeletes says why an account cannot delete a branch in the pages. Its creator and the admins of its name can, unless it is registered.
func CheckDeletes(l *ledger.Ledger, account objectstore.Account, b ledger.Branch) error {
	if b.Registered {
		return fault.New(fault.PermissionDenied, "An admin can run in a clone: aergo branch -d "+b.Name, "%s is a shared branch, which cannot be deleted here", b.Name)
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	if b.Creator == account {
		return dd.Decide(state, dd.Question{Account: account, Right: dd.RightWrite, Name: b.Name})
	}
	return dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: b.Name})
}

func deleteBranch(_ context.Context, s *gateway.Session, in struct{ Name string }) (signing.Change, error) {
	b, err := s.View.Ledger().Branch(in.Name)
	if err != nil {
		return signing.Change{}, err
	}
	if err := CheckDeletes(s.View.Ledger(), s.Account, b); err != nil {
		return signing.Change{}, err
	}
	rec, err := s.View.Ledger().Record(b.Name)
	if err != nil {
		return signing.Change{}, err
	}
	summary := signing.Summary{Title: "Delete a branch", Fields: []signing.Field{{"Name", b.Name}, {"Last block", b.Head.Short()}}}
	err = change.MayDelete(s.Repository.Ledger(), rec, false)
	unmerged := fault.Is(err, fault.StateConflict)
	if unmerged {
		summary.Warning = "This branch has changes that are not merged. They will be lost."
	} else if err != nil {
		return signing.Change{}, err
	}
	return signing.Change{
		Summary: summary,
		Run: func(context.Context, crypto.Signer) (signing.Result, error) {
			return signing.Result{Text: "The branch is deleted."}, s.DeleteBranch(b.Name, unmerged)
		},
	}, nil
}

func enableMergeRequests(_ context.Context, s *gateway.Session, _ struct{}) (signing.Change, error) {
	d, err := s.View.Ledger().DirectoryHead()
	if err != nil {
		return signing.Change{}, err
	}
	if d.Owner != s.Account {
		return signing.Change{}, fault.New(fault.PermissionDenied, "", "only the owner of the ledger can turn on merge requests here")
	}
	if produces, err := producesMain(s); err != nil {
		return signing.Change{}, err
	} else if !produces {
		return signing.Change{}, fault.New(fault.NotProducer, "Turn on merge requests where they are made.", "this server does not make the blocks of main")
	}
	return signing.Change{
		Summary: signing.Summary{Title: "Turn on merge requests", Fields: []signing.Field{{"New shared branch", mergerequest.Branch}, {"Its contract", mergerequest.Contract}}},
		Run: func(ctx context.Context, key crypto.Signer) (signing.Result, error) {
			return signing.Result{Text: "Merge requests are on."}, mergerequest.Enable(ctx, s.Node(s.Producer).Sealing(string(branch.Main)), key)
		},
	}, nil
}

// producesMain reports whether the server makes the blocks of main, with its operator's key or as an appointed machine.
func producesMain(s *gateway.Session) (bool, error) {
	if s.Producer != nil && s.ProducesMain(s.Producer) {
		return true, nil
	}
	machine, err := repo.MachineKey(s.Dir())
	return err == nil && s.ProducesMain(machine), err
}
