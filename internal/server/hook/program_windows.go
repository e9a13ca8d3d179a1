package hook

import "os/exec"

func setProcessGroup(*exec.Cmd) {}

func killGroup(c *exec.Cmd) error { return c.Process.Kill() }

// limitMemory does nothing: only Linux counts mapped memory against a limit.
func limitMemory() error { return nil }
