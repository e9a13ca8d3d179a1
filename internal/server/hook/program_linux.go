package hook

import (
	"os/exec"
	"syscall"
)

// setProcessGroup gives a program a process group of its own. If the server is killed, the program ends, too.
func setProcessGroup(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// limitMemory limits the memory of this process.
func limitMemory() error {
	return syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: maxProcessMemory, Max: maxProcessMemory})
}
