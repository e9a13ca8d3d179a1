//go:build unix

package hook

import (
	"os/exec"
	"syscall"
)

// end kills a program's process group.
func end(c *exec.Cmd) error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
