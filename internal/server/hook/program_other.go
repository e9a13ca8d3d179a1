//go:build !linux && unix

package hook

import (
	"os/exec"
	"syscall"
)

// alone gives a program a process group of its own.
func alone(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// confine does nothing: only Linux counts mapped memory against a limit.
func confine() error { return nil }
