package control

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	socketFile = "socket"
	lockFile   = "serving"
	dialWait   = 5 * time.Second
)

// Socket listens for the commands of a repository.
type Socket struct {
	net.Listener
	close func() error
}

// Listen creates the socket in the folder .aergo of a repository. Call it before the store is
// opened. Commands that connect meanwhile wait for Accept.
func Listen(dir string) (*Socket, error) {
	lock, err := vfs.Default.Lock(filepath.Join(dir, lockFile))
	if err != nil {
		return nil, fault.New(fault.LedgerLocked, "To end it: kill its process. aergo serve can serve one repository only once.", "another aergo serve is serving this repository: %w", err)
	}
	path := filepath.Join(dir, socketFile)
	_ = os.Remove(path) // a killed daemon may have left its socket file
	l, err := listen(path)
	if err != nil {
		return nil, errors.Join(fault.MarkOS(fmt.Errorf("making the socket for commands: %w", err)), lock.Close())
	}
	// Remove the lock last, because then another daemon can create its own socket.
	return &Socket{l, sync.OnceValue(func() error { return errors.Join(l.Close(), os.Remove(path), lock.Close()) })}, nil
}

// Close stops listening. Later commands open the store themselves.
func (s *Socket) Close() error { return s.close() }

// Dial connects to the daemon of a repository; dir is its folder .aergo. It returns nil if there is
// no daemon.
func Dial(dir string) (net.Conn, error) {
	path := filepath.Join(dir, socketFile)
	if _, err := os.Lstat(path); err != nil {
		return nil, nil
	}
	c, err := dial(path)
	if errors.Is(err, os.ErrPermission) {
		return nil, fault.New(fault.DiskUnwritable, "Run this command as the user who runs aergo serve.", "this repository is served by another user: %w", err)
	}
	if err != nil {
		return nil, nil // left by a daemon that was killed
	}
	if err := sameUser(c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func errOtherUser(other, own any) error {
	return fault.New(fault.DiskUnwritable, "Commands reach the server through this socket, and both must run as the same user. Run the command as the user who runs aergo serve.", "the other end of the repository's socket belongs to user %v, not to %v", other, own)
}
