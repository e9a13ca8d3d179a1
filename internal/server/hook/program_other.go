//go:build !linux && unix

package hook

import (
	"os/exec"
	"syscall"
)

// setProcessGroup gives a program a process group of its own.
func setProcessGroup(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// limitMemory does nothing: only Linux counts mapped memory against a limit.
func limitMemory() error { return nil }
