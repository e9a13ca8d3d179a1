//go:build !unix

package cli

func joinChaos() {}
