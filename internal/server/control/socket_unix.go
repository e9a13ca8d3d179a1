//go:build unix

package control

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
)

func listen(path string) (net.Listener, error) {
	l, err := short(path, func(at string) (*net.UnixListener, error) {
		return net.ListenUnix("unix", &net.UnixAddr{Name: at, Net: "unix"})
	})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false) // the short path may be gone by then
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func dial(path string) (net.Conn, error) {
	return short(path, func(at string) (net.Conn, error) { return net.DialTimeout("unix", at, dialWait) })
}

// maxSocketPath is the longest path of a socket that all systems allow: 104 bytes on macOS, with
// the zero at the end.
const maxSocketPath = 103

// short calls use with a path of the socket that is short enough for the system. If the folder has
// a long path, this is a link that exists until use returns.
func short[T any](path string, use func(string) (T, error)) (none T, err error) {
	if len(path) <= maxSocketPath {
		return use(path)
	}
	tmp, err := os.MkdirTemp(linkFolder(), "aergo-")
	if err != nil {
		return none, err
	}
	defer os.RemoveAll(tmp)
	if err := os.Symlink(filepath.Dir(path), filepath.Join(tmp, "r")); err != nil {
		return none, err
	}
	return use(filepath.Join(tmp, "r", socketFile))
}

// linkFolder returns the temporary folder, or /tmp if a link in that folder would be too long as well.
func linkFolder() string {
	longest := filepath.Join(os.TempDir(), "aergo-4294967295", "r", socketFile)
	if len(longest) > maxSocketPath {
		return "/tmp"
	}
	return os.TempDir()
}

// sameUser refuses a peer that belongs to another user. The mode of the socket is not enough,
// because the folder may belong to another user who created the socket.
func sameUser(c net.Conn) error {
	raw, err := c.(*net.UnixConn).SyscallConn()
	if err != nil {
		return err
	}
	var uid int
	if e := raw.Control(func(fd uintptr) { uid, err = peer(int(fd)) }); e != nil || err != nil {
		return fmt.Errorf("asking who has the other end of the socket: %w", errors.Join(e, err))
	}
	if uid != os.Getuid() {
		return errOtherUser(uid, os.Getuid())
	}
	return nil
}
