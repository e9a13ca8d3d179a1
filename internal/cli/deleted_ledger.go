package cli

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client/rejoin"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// A host refuses a deleted ledger like one that never existed. Only its listing shows the deleted ones, and only to those who may restore them.

// restoreAdvice says how to bring a deleted ledger back.
func (a *app) restoreAdvice(s hostSession, d hosting.Deleted) string {
	return fmt.Sprintf("%s is deleted. To bring it back before %s: aergo db restore %s/%[1]s", human.Clean(d.Place), a.Date(d.Until), s.Host.URL)
}

// withRestoreAdvice gives a refusal the restoreAdvice, if the user may restore the ledger that given names as for locateOnHost. If the host
// cannot be asked, the refusal keeps its general advice.
func (a *app) withRestoreAdvice(refusal error, given string) error {
	if !fault.Is(refusal, fault.PermissionDenied) || a.forwarded != nil {
		return refusal
	}
	at, err := a.locateOnHost(given)
	if err != nil || at.Name == "" {
		return refusal
	}

	var advice string
	err = a.withHost(at, func(s hostSession) error {
		list, err := hosting.OpList.Do(a.ctx, s.Client, s.Owner)
		if err != nil {
			return err
		}
		isTaken := slices.ContainsFunc(list.Ledgers, func(l hosting.Ledger) bool { return l.Place == s.Path() })
		for _, d := range list.Deleted { // the last one is restored
			if d.Place == s.Path() && !isTaken {
				advice = a.restoreAdvice(s, d)
			}
		}
		return nil
	})
	if err != nil || advice == "" {
		return refusal
	}
	return fault.New(fault.PermissionDenied, advice, "%w", refusal)
}

// isDeniedByHost reports whether the error of a command in a clone says that its host has not found the ledger.
func (a *app) isDeniedByHost(err error) bool {
	return fault.IsNoSuchLedger(err) && a.repo != nil && a.hosted()
}

// withOriginRestoreAdvice is withRestoreAdvice for such an error. If the ledger was not deleted, the host may have lost it.
func (a *app) withOriginRestoreAdvice(err error) error {
	if !a.isDeniedByHost(err) {
		return err
	}
	return a.withRestoreAdvice(rejoin.WithBackupAdvice(err, a.signsFor(a.repo.Ledger().Owner())), "")
}
