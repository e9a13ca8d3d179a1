package hook

import "os/exec"

func alone(*exec.Cmd) {}

func end(c *exec.Cmd) error { return c.Process.Kill() }

// confine does nothing: only Linux counts mapped memory against a limit.
func confine() error { return nil }
