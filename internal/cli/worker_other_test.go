//go:build !linux

package cli

func mainWorker() {}

func startWorker([]string) (vars []string, stop func(), err error) { return nil, func() {}, nil }
