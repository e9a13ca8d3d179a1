package places

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// StoreText describes the state of the ledger's store for aergo status.
func StoreText(at *repo.BucketStatus, problems []health.Problem) string {
	address := at.Address
	if at.Encrypted {
		address += " (encrypted)"
	}
	if at.Cold > 0 {
		address += " (" + human.Size(at.Cold) + " only in the store)"
	}
	switch {
	case fault.Is(at.Refused, fault.StoreDamaged), fault.Is(at.Refused, fault.StoreLostWrites), fault.Is(at.Refused, fault.NewerFormat):
		return address + ": " + human.Clean(at.Refused.Error())
	case fault.Is(at.Refused, fault.CannotDecrypt):
		return address + ": this machine cannot decrypt its new data"
	case len(problems) > 0 && at.Waiting == 0:
		return address + ": " + problems[0].Task + " fails"
	case at.Refused != nil:
		return address + ", which another machine writes; this replica follows. To write here: aergo store take"
	case at.Waiting > 0:
		return address + ", " + human.Plural(at.Waiting, "write") + " behind"
	}
	return address + ", up to date"
}

// noRemoteError returns the error for a ledger without the remote origin. The clone of a store has none.
func noRemoteError(r *repo.Repository) error {
	at, err := r.Node(nil).BucketStatus()
	switch {
	case err != nil:
		return err
	case at == nil:
		return fault.New(fault.NoRemote, "aergo remote add origin SOURCE · to merge a local branch: aergo merge BRANCH", "this ledger was not cloned, so it has no remote")
	case fault.Is(at.Refused, fault.CannotDecrypt):
		return at.Refused
	}
	return fault.New(fault.NoRemote, "To see whether it is up to date: aergo status · to add a remote: aergo remote add origin SOURCE",
		"this ledger has no remote. Its store %s needs no fetch or push, because commands use it directly", at.Address)
}

// storeIsNoRemoteError returns the error for a store that is named in place of a remote.
func storeIsNoRemoteError(given string) error {
	return fault.New(fault.NoRemote, "To make a replica that follows it: aergo clone "+human.ShellWord(given)+" DIR", "%s is a store, which cannot be used as a remote", given)
}
