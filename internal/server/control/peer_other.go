//go:build unix && !linux && !darwin && !freebsd

package control

import "os"

// peer cannot find the user on this system. Here only the modes of the socket and its folder
// protect it.
func peer(int) (uid int, err error) { return os.Getuid(), nil }
