package gitstore

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/go-git/go-git/v5/plumbing"
)

// LoginVariables are the environment variables with which a user chooses how Git logs in.
var LoginVariables = []string{"GIT_ASKPASS", "GIT_CONFIG_GLOBAL", "GIT_SSH", "GIT_SSH_COMMAND", "SSH_ASKPASS", "SSH_AUTH_SOCK"}

// repositoryVariables would lead git to another repository than the cache. Git sets some of them for its hooks.
var repositoryVariables = []string{
	"GIT_ALTERNATE_OBJECT_DIRECTORIES", "GIT_COMMON_DIR", "GIT_DIR", "GIT_GRAFT_FILE", "GIT_INDEX_FILE", "GIT_NAMESPACE",
	"GIT_OBJECT_DIRECTORY", "GIT_QUARANTINE_PATH", "GIT_SHALLOW_FILE", "GIT_WORK_TREE",
}

// command is the transport that runs the installed git.
type command struct {
	program  string
	location string
	options  Options
}

func (t command) fetch(ctx context.Context) error {
	return t.run(ctx, cannotRead, io.Discard, "fetch", "--prune", "--no-tags", "--recurse-submodules=no", "--", t.location, fetchSpec)
}

func (t command) refs(ctx context.Context) (map[string]plumbing.Hash, error) {
	var listed bytes.Buffer
	if err := t.run(ctx, cannotRead, &listed, "ls-remote", "--refs", "--", t.location); err != nil {
		return nil, err
	}
	refs := map[string]plumbing.Hash{}
	for line := range strings.Lines(listed.String()) {
		id, name, _ := strings.Cut(strings.TrimSpace(line), "\t")
		refs[name] = plumbing.NewHash(id)
	}
	return refs, nil
}

func (t command) push(ctx context.Context, updates []Update) error {
	args := []string{"push", "--no-verify", "--no-follow-tags", "--recurse-submodules=no"}
	var specs []string
	for _, u := range updates {
		args = append(args, "--force-with-lease="+u.Ref+":"+hexOrEmpty(u.Old))
		specs = append(specs, hexOrEmpty(u.New)+":"+u.Ref)
	}
	target := append([]string{"--", t.location}, specs...)
	if len(updates) > 1 {
		err := t.run(ctx, cannotPush, io.Discard, slices.Concat(args, []string{"--atomic"}, target)...)
		if err == nil || !strings.Contains(err.Error(), "--atomic") { // Git names the option if the host lacks it
			return err
		}
	}
	return t.run(ctx, cannotPush, io.Discard, slices.Concat(args, target)...)
}

// compact joins the packs of the cache if they are many. A fetch does that by itself.
func (t command) compact(ctx context.Context) error {
	return t.run(ctx, "the copy of the git repository cannot be packed", io.Discard, "gc", "--auto", "--quiet")
}

func hexOrEmpty(id plumbing.Hash) string {
	if id.IsZero() {
		return ""
	}
	return id.String()
}

// run runs git in the cache. failure begins its error, and what git and the host have said follows.
func (t command) run(ctx context.Context, failure string, output io.Writer, args ...string) error {
	cmd := exec.CommandContext(ctx, t.program, append([]string{"--git-dir=" + t.options.Cache}, args...)...)
	cmd.Dir = t.options.WorkDir
	cmd.Env = slices.DeleteFunc(slices.Concat(os.Environ(), t.options.Environment), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(repositoryVariables, name)
	})
	var said lastBytes
	cmd.Stdout, cmd.Stderr = output, &said
	cmd.Cancel = func() error { return interrupt(cmd.Process) }
	cmd.WaitDelay = 2 * time.Second // a shared SSH connection or a credential cache may keep the pipes open

	err := cmd.Run()
	if err == nil || cmd.ProcessState != nil && cmd.ProcessState.Success() {
		return nil
	}
	if len(said) == 0 {
		return transferError(ctx, failure, fmt.Sprintf("git %s: %v", args[0], err))
	}
	return transferError(ctx, failure, string(said))
}

// interrupt lets git remove its lock files, where the system has signals.
func interrupt(p *os.Process) error {
	if err := p.Signal(os.Interrupt); err != nil {
		return p.Kill()
	}
	return nil
}

// lastBytes keeps the end of a text that a host can make as long as it likes.
type lastBytes []byte

func (b *lastBytes) Write(p []byte) (int, error) {
	const limit = 4 << 10
	*b = append(*b, p...)
	*b = (*b)[max(0, len(*b)-limit):]
	return len(p), nil
}
