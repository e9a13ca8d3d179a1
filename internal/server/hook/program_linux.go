package hook

import (
	"os/exec"
	"syscall"
)

// alone gives a program a process group of its own. If the server is killed, the program ends, too.
func alone(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// confine limits the memory of this process.
func confine() error {
	return syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: mostProcess, Max: mostProcess})
}
