package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The kernel stops a watched command before each system call that changes a file, and asks the test (see seccomp_unotify(2)). So the
// faults hit the real command with its real files, SQLite's too, and the command needs no hook.

// watchedBy is the variable that makes a command a watched one: "FILES BYTES". FILES limits its open files, and BYTES the memory
// that it may take from now on. 0 means no limit.
const watchedBy = "AERGO_TEST_WATCHED"

var watchedCalls = map[int32]string{
	unix.SYS_OPENAT: "create", unix.SYS_MKDIRAT: "mkdir", unix.SYS_UNLINKAT: "remove", unix.SYS_LINKAT: "link",
	unix.SYS_RENAMEAT: "rename", unix.SYS_RENAMEAT2: "rename", unix.SYS_WRITE: "write", unix.SYS_PWRITE64: "write",
	unix.SYS_FALLOCATE: "allocate", unix.SYS_FTRUNCATE: "truncate", unix.SYS_FSYNC: "sync", unix.SYS_FDATASYNC: "sync",
}

// cannotWatch is the exit status of a command that the kernel does not let the test watch.
const cannotWatch = 98

func init() {
	var files, memory uint64
	if _, err := fmt.Sscan(os.Getenv(watchedBy), &files, &memory); err != nil {
		return
	}
	must := func(err error) {
		if err != nil {
			fmt.Println(err)
			os.Exit(cannotWatch)
		}
	}
	must(os.Unsetenv(watchedBy))
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // the number of the call
	for number := range watchedCalls {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: uint32(number), Jf: 1},
			unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_USER_NOTIF})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW})
	statm, err := os.ReadFile("/proc/self/statm")
	must(err)
	var pages, other uint64
	_, err = fmt.Sscan(string(statm), &other, &other, &other, &other, &other, &pages)
	must(err)
	must(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER,
		unix.SECCOMP_FILTER_FLAG_NEW_LISTENER|unix.SECCOMP_FILTER_FLAG_TSYNC|unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH,
		uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})))
	if errno != 0 {
		must(errno)
	}
	must(unix.Sendmsg(3, []byte{0}, unix.UnixRights(int(listener)), nil, 0))
	must(unix.Close(int(listener)))
	must(unix.Close(3))
	if files > 0 {
		must(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: files, Max: files}))
	}
	if memory > 0 {
		memory += pages * uint64(os.Getpagesize())
		must(unix.Setrlimit(unix.RLIMIT_DATA, &unix.Rlimit{Cur: memory, Max: memory}))
	}
}

// A fileChange is a system call that changes a file of the scene.
type fileChange struct{ call, path string }

// A plague is what a watched command suffers.
type plague struct {
	files, memory int
	// before runs before the change with the number n. The change fails with the error that it returns. ESRCH kills the command.
	before func(n int, c fileChange) syscall.Errno
}

// watch runs a command in a process of its own. The status is -1 if a signal has ended it.
func (s *scene) watch(line string, p plague) (status int, said string, changes []fileChange) {
	line, client, isServer := strings.Cut(line, " | ")
	if line != s.server {
		defer s.serve()()
	}
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	s.check(err)
	defer unix.Close(pair[0])
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	out := &serverOutput{ready: make(chan struct{})}
	c := exec.CommandContext(ctx, "aergo", s.args(line)...)
	c.Cancel = func() error { return c.Process.Signal(syscall.SIGQUIT) } // it prints where it hangs
	c.Env = append(os.Environ(), "HOME="+s.dir, "AERGO_KEYS="+s.env("AERGO_KEYS"), "AERGO_KEY=", "XDG_CONFIG_HOME=", "XDG_STATE_HOME=",
		"GODEBUG=asyncpreemptoff=1", // a signal would repeat a call
		fmt.Sprint(watchedBy, "=", p.files, " ", p.memory))
	c.Stdout, c.Stderr, c.ExtraFiles = out, out, []*os.File{os.NewFile(uintptr(pair[1]), "socket")}
	s.check(c.Start())
	s.check(c.ExtraFiles[0].Close())
	ended := make(chan struct{})
	go func() { _ = c.Wait(); close(ended) }()
	answer, answered, served := "", false, make(chan struct{})
	go func() {
		defer close(served)
		select {
		case <-ended:
		case <-out.ready:
			if answered = isServer; isServer {
				after := patience
				if p.files > 0 { // the server may have no file left to take the command
					after = 20 * time.Second
				}
				status, answer = s.runAlone(client, after)
				_ = c.Process.Signal(os.Interrupt)
			}
		}
	}()
	if listener := receiveFile(pair[0]); listener >= 0 {
		defer unix.Close(listener)
		answerCalls(listener, ended, func(change fileChange) syscall.Errno {
			var inside bool
			if change.path, inside = strings.CutPrefix(change.path, s.dir+"/"); !inside {
				return 0
			}
			if changes = append(changes, change); p.before == nil {
				return 0
			}
			errno := p.before(len(changes)-1, change)
			if errno == syscall.ESRCH {
				_ = c.Process.Kill()
			}
			return errno
		})
	}
	<-ended
	<-served
	if c.ProcessState.ExitCode() == cannotWatch {
		if os.Getenv("AERGO_REQUIRE_JUDGES") != "" || tortureLength() > 0 {
			s.Fatalf("this kernel does not let a test watch a process: %s", out)
		}
		s.Skipf("NOT JUDGED: this kernel does not let a test watch a process: %s", out)
	}
	if ctx.Err() != nil {
		s.Fatalf("aergo %s hangs after %v\n%s", line, changes[max(0, len(changes)-3):], out)
	}
	if !answered {
		status = c.ProcessState.ExitCode()
	} else if p.memory == 0 && strings.Contains(out.String(), "\ngoroutine ") {
		s.Errorf("aergo %s has panicked during aergo %s\n%.3000s", line, client, out)
	}
	return status, answer + out.String(), changes
}

// serverOutput keeps what a command prints, and closes ready when a server says that it runs.
type serverOutput struct {
	text  []byte
	ready chan struct{}
}

func (o *serverOutput) String() string { return string(o.text) }

func (o *serverOutput) Write(p []byte) (int, error) {
	const sign = "To stop: Ctrl-C"
	was := bytes.Contains(o.text, []byte(sign))
	if o.text = append(o.text, p...); !was && bytes.Contains(o.text, []byte(sign)) {
		close(o.ready)
	}
	return len(p), nil
}

// receiveFile returns -1 if the sender has ended.
func receiveFile(socket int) int {
	space := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, err := unix.Recvmsg(socket, make([]byte, 1), space, unix.MSG_CMSG_CLOEXEC)
	if err == unix.EINTR {
		return receiveFile(socket)
	}
	if messages, _ := unix.ParseSocketControlMessage(space[:max(n, 0)]); len(messages) == 1 {
		if files, _ := unix.ParseUnixRights(&messages[0]); len(files) == 1 {
			return files[0]
		}
	}
	return -1
}

func answerCalls(listener int, ended chan struct{}, decide func(fileChange) syscall.Errno) {
	ioctl := func(request uintptr, data unsafe.Pointer) syscall.Errno {
		for {
			if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(listener), request, uintptr(data)); errno != unix.EINTR {
				return errno
			}
		}
	}
	for {
		ready := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		if _, _ = unix.Poll(ready, 50); ready[0].Revents&unix.POLLHUP != 0 {
			return
		} else if ready[0].Revents&unix.POLLIN == 0 {
			select {
			case <-ended:
				return
			default:
				continue
			}
		}
		var q struct { // struct seccomp_notif
			id        uint64
			thread, _ uint32
			number, _ int32
			_         uint64
			arg       [6]uint64
		}
		if ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&q)) != 0 {
			continue // the thread is gone
		}
		answer := struct { // struct seccomp_notif_resp
			id, _ uint64
			errno int32
			flags uint32
		}{id: q.id}
		if call := watchedCalls[q.number]; call != "create" || q.arg[2]&(unix.O_CREAT|unix.O_TRUNC) != 0 {
			answer.errno = -int32(decide(fileChange{call, pathOf(q.thread, call, q.arg)}))
		}
		if answer.errno == 0 {
			answer.flags = unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE
		}
		_ = ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&answer)) // the thread may be gone
	}
}

// pathOf returns the path of the file that a system call of another process changes.
func pathOf(thread uint32, call string, arg [6]uint64) string {
	file, name := int32(arg[0]), uint64(0)
	switch call {
	case "create", "mkdir", "remove":
		name = arg[1]
	case "link", "rename":
		file, name = int32(arg[2]), arg[3]
	}
	link := fmt.Sprintf("/proc/%d/fd/%d", thread, file)
	if file == unix.AT_FDCWD {
		link = fmt.Sprintf("/proc/%d/cwd", thread)
	}
	path, _ := os.Readlink(link)
	if name == 0 {
		return path
	}
	text := make([]byte, 512)
	if memory, err := os.Open(fmt.Sprintf("/proc/%d/mem", thread)); err == nil {
		_, _ = memory.ReadAt(text, int64(name)) // the name may be near the end of the memory
		_ = memory.Close()
	}
	rest := unix.ByteSliceToString(text)
	if filepath.IsAbs(rest) {
		path = "/"
	}
	return filepath.Join(path, rest)
}
