package hosts

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// A host refuses a deleted ledger like one that never existed. Only its listing shows the deleted ones, and only to those who may restore them.

// RestoreAdvice says how to bring a deleted ledger back.
func RestoreAdvice(a *command.Context, s HostSession, d hosting.Deleted) string {
	return fmt.Sprintf("%s is deleted. To bring it back before %s: aergo db restore %s/%[1]s", human.Clean(d.Place), a.Date(d.Until), s.Host.URL)
}

// WithRestoreAdvice gives a refusal the RestoreAdvice, if the user may restore the ledger that given names as for LocateOnHost. If the host
// cannot be asked, the refusal keeps its general advice.
func WithRestoreAdvice(a *command.Context, refusal error, given string) error {
	if !fault.Is(refusal, fault.PermissionDenied) || a.Forwarded != nil {
		return refusal
	}
	at, err := LocateOnHost(a, given)
	if err != nil || at.Name == "" {
		return refusal
	}

	var advice string
	err = WithHost(a, at, func(s HostSession) error {
		list, err := hosting.OpList.Do(a.Ctx, s.Client, s.Owner)
		if err != nil {
			return err
		}
		isTaken := slices.ContainsFunc(list.Ledgers, func(l hosting.Ledger) bool { return l.Place == s.Path() })
		for _, d := range list.Deleted { // the last one is restored
			if d.Place == s.Path() && !isTaken {
				advice = RestoreAdvice(a, s, d)
			}
		}
		return nil
	})
	if err != nil || advice == "" {
		return refusal
	}
	return fault.New(fault.PermissionDenied, advice, "%w", refusal)
}

// WithOriginRestoreAdvice is WithRestoreAdvice for such an error. If the ledger was not deleted, the host may have lost it.
func WithOriginRestoreAdvice(a *command.Context, err error) error {
	if !places.IsDeniedByHost(a, err) {
		return err
	}
	return WithRestoreAdvice(a, rejoin.WithBackupAdvice(err, a.SignsFor(a.Repo.Ledger().Owner())), "")
}
