package control

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/Microsoft/go-winio"
	"golang.org/x/sys/windows"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

func TestPipeAdmitsOnlyItsUser(t *testing.T) {
	dir, _ := open(t, nil)
	c, err := Dial(dir)
	if c == nil || err != nil {
		t.Fatal(c, err)
	}
	defer c.Close()
	rights, err := windows.GetSecurityInfo(windows.Handle(c.(interface{ Fd() uintptr }).Fd()), windows.SE_KERNEL_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err != nil {
		t.Fatal(err)
	}
	user, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		t.Fatal(err)
	}
	list, _, err := rights.DACL()
	if err != nil || list == nil || list.AceCount != 1 {
		t.Fatalf("the pipe has the rights %s: %v", rights, err)
	}
	own, err := windows.SecurityDescriptorFromString(fmt.Sprintf("O:%s", user.User.Sid)) // Windows abbreviates some users
	if err != nil || !strings.HasSuffix(rights.String(), ";"+strings.TrimPrefix(own.String(), "O:")+")") {
		t.Errorf("the pipe has the rights %s, and the user is %s: %v", rights, own, err)
	}
}

// A killed daemon leaves the name of its pipe. Another user may take that name.
func TestPipeOfAnotherUser(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, socketFile), []byte(t.Name()), 0o600); err != nil {
		t.Fatal(err)
	}
	if c, err := Dial(dir); c != nil || err != nil {
		t.Fatalf("without a pipe: %v, %v", c, err)
	}
	l, err := winio.ListenPipe(fmt.Sprintf(pipeName, t.Name()), &winio.PipeConfig{SecurityDescriptor: "O:BAD:(A;;GA;;;WD)"})
	if err != nil {
		t.Skipf("only an administrator can give a pipe to another owner; runs as one, and under Wine: %v", err)
	}
	defer l.Close()
	go func() { _, _ = l.Accept() }()
	if c, err := Dial(dir); c != nil || !fault.Is(err, "AG0903") {
		t.Errorf("got %v, %v", c, err)
	}
}
