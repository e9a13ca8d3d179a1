package control

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/Microsoft/go-winio"
	"golang.org/x/sys/windows"
)

// pipeName is the format of a pipe's name, from the bytes of the socket file. No bytes lead to a pipe of another machine.
const pipeName = `\\.\pipe\aergo-%x`

// listen makes a pipe that belongs to this user and admits nobody else. Its name is random, so nobody can take it first.
func listen(path string) (net.Listener, error) {
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, err
	}
	name, rights := rand.Text(), fmt.Sprintf("O:%sD:P(A;;GA;;;%[1]s)", user.User.Sid)
	l, err := winio.ListenPipe(fmt.Sprintf(pipeName, name), &winio.PipeConfig{SecurityDescriptor: rights, InputBufferSize: 1 << 16, OutputBufferSize: 1 << 16})
	if err != nil {
		return nil, err
	}
	if first, err := os.Open(fmt.Sprintf(pipeName, name)); err == nil {
		_ = first.Close() // under Wine, the first connection never reaches Accept
	}
	if err := os.WriteFile(path, []byte(name), 0o600); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func dial(path string) (net.Conn, error) {
	name, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return winio.DialPipe(fmt.Sprintf(pipeName, name), new(dialWait))
}

// sameUser refuses a pipe that belongs to another user, who may have taken the name after a daemon was killed.
func sameUser(c net.Conn) error {
	var owner *windows.SID
	rights, err := windows.GetSecurityInfo(windows.Handle(c.(interface{ Fd() uintptr }).Fd()), windows.SE_KERNEL_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err == nil {
		owner, _, err = rights.Owner()
	}
	user, e := windows.GetCurrentProcessToken().GetTokenUser()
	if e != nil || err != nil {
		return fmt.Errorf("asking who has the other end of the socket: %w", errors.Join(e, err))
	}
	if owner == nil || !owner.Equals(user.User.Sid) {
		return errOtherUser(owner, user.User.Sid)
	}
	return nil
}
