package command

import (
	"os"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// UpstreamOf returns the branch from which b has started. There is none if it began in another ledger, or if that branch is deleted.
func UpstreamOf(l *ledger.Ledger, b ledger.Branch) (upstream ledger.Branch, exists bool) {
	record, err := l.Upstream(b)
	if err != nil || record.ID == b.ID {
		return upstream, false
	}
	upstream, err = l.Branch(string(record.Name))
	return upstream, err == nil
}

// The address of a remote says what is there. Only an HTTP address that a user types can mean either a ledger's server or a Git
// repository. That is found out once, and a Git repository is then stored as git+https://….

// IsGit reports whether the address of a remote is that of a Git repository.
func IsGit(address string) bool { return gitstore.IsAddress(address) || gitbridge.IsClone(address) }

// IsServer reports whether the address of a remote is a URL that is not Git's.
func IsServer(address string) bool {
	return strings.Contains(address, "://") && !gitstore.IsAddress(address)
}

// TakesPushes reports whether aergo push works with the address of a remote.
func TakesPushes(address string) bool { return IsServer(address) || IsGit(address) }

// ByFile is the command that leaves a request in a file.
const ByFile = "aergo request -o FILE"

// Queues reports whether calls wait in this copy if another machine produces their branch.
func (a *Context) Queues() bool { return a.Sends() || a.SendBy() != "" }

// SendBy gives the command that sends waiting calls to the producer: a push if this is a copy of a server, a file if it
// is a copy of a bundle, and otherwise "".
func (a *Context) SendBy() (command string) {
	list, _ := a.ReadRemotes() // after an error there is no remote to send to
	for _, r := range list {
		if (r.Followed || r.Name == tracking.Origin) && TakesPushes(r.Address) {
			return "aergo push"
		}
		if r.Name != tracking.Origin {
			continue
		}
		if info, err := os.Stat(r.Address); err != nil || !info.IsDir() { // the bundle may be gone with its stick
			command = ByFile
		}
	}
	return command
}

// Sends tells whether the daemon forwards waiting requests to their producer automatically.
func (a *Context) Sends() bool { return a.Forwarded != nil && a.Forwarded.Follower.ForwardsRequests() }

// HasOpenConflicts reports whether conflicts are open on the branch of the command. After an error it reports false, because it only chooses a hint.
func (a *Context) HasOpenConflicts() bool {
	rec, err := a.RealLedger().Record(a.Flags.String("branch"))
	if err != nil {
		return false
	}
	_, _, isOpen, err := a.RealLedger().Opened(rec.ID)
	return isOpen && err == nil
}

// WaitingTransactions is waiting without the results. The calls that this user runs with aergo submit are not among them.
func (a *Context) WaitingTransactions(branch string) ([]sqlcontract.Transaction, error) {
	if !a.Queues() {
		return nil, nil
	}
	return workingcopy.Waiting(a.Repo, branch, a.Account())
}

// OnTheWay says how the calls that wait here, up to the last one, reach their producer, or returns "" if the user has to push them.
func (a *Context) OnTheWay(last objectstore.Hash) (string, error) {
	if a.Sends() && a.HasOpenConflicts() {
		return "They are sent when their conflicts are resolved: aergo conflicts", nil
	}
	if a.Sends() {
		return "The server sends them to the producer.", nil
	}
	if sent, err := request.Sent(a.RealLedger(), last); !sent || err != nil { // a push sends them in order
		return "", err
	}
	return "The server holds them until the producer runs them.", nil
}
