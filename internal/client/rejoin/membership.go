package rejoin

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/ledger"
)

// GiveBackMembership sends the directory of a clone to a host that has denied the member access, and reports whether the host lacked it.
// If that fails, the denial remains the caller's error.
func GiveBackMembership(ctx context.Context, host *hosting.Client, place string, l *ledger.Ledger) bool {
	account, err := l.AccountFor(host.Key)
	if err != nil {
		return false
	}
	file, err := l.ExportDirectory(account)
	if err != nil {
		return false
	}
	isTaken, err := host.GiveBackMembership(ctx, place, file)
	return isTaken && err == nil
}

// olderMemberAdvice is for somebody whose membership a host cannot take back from them.
const olderMemberAdvice = "If the host was restored from a backup that lacks you, ask those who joined before you to run aergo pull, and then try again."

// WithBackupAdvice adds to the denial of a host what to do if it was restored from a backup that lacks the ledger or the user.
func WithBackupAdvice(denial error, isOwner bool) error {
	f := fault.Of(denial)
	if f == nil {
		return denial
	}
	advice := "If you were removed, an admin can let you return: aergo invite NAME --same-person\n" + olderMemberAdvice + "\n" +
		"If that does not help, ask an admin to invite you again. If the host lacks the ledger, ask its owner to publish it again. Then: aergo pull"
	if isOwner {
		advice = "The admins may have removed you. If the host was restored from a backup that lacks this ledger: aergo publish origin"
	}
	advice += "\nIf aergo db list shows the ledger under an earlier name, an admin repeats the rename instead: aergo db rename"
	return fault.New(f.ID, f.Next+"\n"+advice, "%w", denial)
}
