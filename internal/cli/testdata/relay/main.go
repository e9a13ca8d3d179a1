//go:build linux

// Command relay stands in for aergo in the stories of the tests. It hands its command line, environment, folder and streams to
// the story's worker: see worker_linux_test.go. If the worker is busy, gone or declines, relay becomes the real program, which is
// the file "real" beside it.
//
// It imports little, because its purpose is to start fast.
package main

import (
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
)

func main() {
	if conn, pid := handOver(os.Getenv("AERGO_TEST_WORKER")); pid > 0 {
		signals := make(chan os.Signal, 2)
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
		go func() {
			for s := range signals {
				_ = syscall.Kill(pid, s.(syscall.Signal)) // the worker may have ended
			}
		}()
		if status := receive(conn); status >= 0 {
			os.Exit(status)
		}
		println("relay: the worker has ended during the command")
		os.Exit(99)
	}
	self, err := os.Executable()
	if err == nil {
		err = syscall.Exec(strings.TrimSuffix(self, "aergo")+"real", os.Args, os.Environ())
	}
	println("relay:", err.Error())
	os.Exit(99)
}

// handOver sends the command to the worker. It returns the worker's process id, or -1 if the worker does not run the command.
func handOver(socket string) (conn, pid int) {
	lock, err := syscall.Open(socket+".lock", syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil || syscall.Flock(lock, syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return 0, -1
	}
	dir, err := syscall.Getwd()
	if err != nil {
		return 0, -1
	}
	conn, err = syscall.Socket(syscall.AF_UNIX, syscall.SOCK_SEQPACKET|syscall.SOCK_CLOEXEC, 0)
	if err != nil || syscall.Connect(conn, &syscall.SockaddrUnix{Name: socket}) != nil {
		return 0, -1
	}
	words := append([]string{dir, strconv.Itoa(len(os.Args))}, os.Args...)
	message := strings.Join(append(words, os.Environ()...), "\x00")
	if syscall.Sendmsg(conn, []byte(message), syscall.UnixRights(0, 1, 2), nil, syscall.MSG_NOSIGNAL) != nil {
		return 0, -1
	}
	return conn, receive(conn)
}

// receive returns the next number that the worker sends, or -1 if it has closed the connection.
func receive(conn int) int {
	var text [20]byte
	n, err := syscall.Read(conn, text[:])
	for err == syscall.EINTR {
		n, err = syscall.Read(conn, text[:])
	}
	number, err := strconv.Atoi(string(text[:max(n, 0)]))
	if err != nil {
		return -1
	}
	return number
}
