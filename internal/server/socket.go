package server

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/fault"
)

const (
	socketFile = "socket"
	lockFile   = "serving"
)

// Socket listens for the commands of a repository.
type Socket struct {
	*net.UnixListener
	close func() error
}

// Listen creates the socket in the folder .aergo of a repository. Call it before the store is
// opened. Commands that connect meanwhile wait for Accept.
func Listen(dir string) (*Socket, error) {
	lock, err := vfs.Default.Lock(filepath.Join(dir, lockFile))
	if err != nil {
		return nil, fault.New("AG0901", "To end it: kill its process. aergo serve can serve one repository only once.", "another aergo serve has this repository: %w", err)
	}
	path, done, err := short(dir)
	if err == nil {
		defer done()
		_ = os.Remove(path) // a killed daemon may have left its socket file
		var l *net.UnixListener
		if l, err = net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"}); err == nil {
			l.SetUnlinkOnClose(false) // path may be gone by then
			if err = os.Chmod(path, 0o600); err == nil {
				return &Socket{l, sync.OnceValue(func() error {
					// remove the lock last, because then another daemon can create its own socket
					return errors.Join(l.Close(), os.Remove(filepath.Join(dir, socketFile)), lock.Close())
				})}, nil
			}
			_ = l.Close()
		}
	}
	return nil, errors.Join(fault.Here(fmt.Errorf("making the socket for commands: %w", err)), lock.Close())
}

// Close stops listening. Later commands open the store themselves.
func (s *Socket) Close() error { return s.close() }

// Dial connects to the daemon of a repository; dir is its folder .aergo. It returns nil if there is
// no daemon.
func Dial(dir string) (net.Conn, error) {
	if _, err := os.Lstat(filepath.Join(dir, socketFile)); err != nil {
		return nil, nil
	}
	path, done, err := short(dir)
	if err != nil {
		return nil, err
	}
	defer done()
	c, err := net.DialTimeout("unix", path, 5*time.Second)
	if errors.Is(err, os.ErrPermission) {
		return nil, fault.New("AG0903", "Run this command as the user who runs aergo serve.", "this repository is served by another user: %w", err)
	}
	if err != nil {
		return nil, nil // left by a daemon that was killed
	}
	if err := sameUser(c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// maxSocketPath is the longest path of a socket that all systems allow: 104 bytes on macOS, with
// the zero at the end.
const maxSocketPath = 103

// short returns a path of the socket that is short enough for the system. If the folder has a long
// path, this is a link that exists until done is called.
func short(dir string) (path string, done func(), err error) {
	path = filepath.Join(dir, socketFile)
	if len(path) <= maxSocketPath {
		return path, func() {}, nil
	}
	tmp, err := os.MkdirTemp("", "aergo-")
	if err != nil {
		return "", nil, err
	}
	done = func() { _ = os.RemoveAll(tmp) }
	if err := os.Symlink(dir, filepath.Join(tmp, "r")); err != nil {
		done()
		return "", nil, err
	}
	return filepath.Join(tmp, "r", socketFile), done, nil
}

// sameUser refuses a peer that belongs to another user. The mode of the socket is not enough,
// because the folder may belong to another user who created the socket.
func sameUser(c net.Conn) error {
	raw, err := c.(*net.UnixConn).SyscallConn()
	if err != nil {
		return err
	}
	uid, known := os.Getuid(), true
	if e := raw.Control(func(fd uintptr) { uid, known, err = peer(int(fd)) }); e != nil || err != nil {
		return fmt.Errorf("asking who has the other end of the socket: %w", errors.Join(e, err))
	}
	if known && uid != os.Getuid() {
		return fault.New("AG0903", "Run the command as the user who runs aergo serve.", "the other end of the repository's socket belongs to user %d, not to %d", uid, os.Getuid())
	}
	return nil
}
