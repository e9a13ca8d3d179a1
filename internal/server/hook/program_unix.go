//go:build unix

package hook

import (
	"os/exec"
	"syscall"
)

// killGroup kills a program's process group.
func killGroup(c *exec.Cmd) error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
