package command

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
)

// Path resolves a path of the command line, which is relative to -C.
func (a *Context) Path(p string) string { return forward.ResolvePath(a.Dir, p) }

// Output resolves the path of a file or folder that the command makes for the user. With --read-only
// it refuses a path in the repository's folder.
func (a *Context) Output(name string) (string, error) {
	path := a.Path(name)
	if !a.Flags.Bool("read-only") {
		return path, nil
	}
	dir, err := a.FindLedger()
	if err != nil {
		return path, nil // there is nothing to protect
	}
	parent, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return "", fmt.Errorf("looking for the folder of %s: %w", name, err)
	}
	for _, p := range []*string{&dir, &parent} {
		if real, err := filepath.EvalSymlinks(*p); err == nil {
			*p = real
		}
	}
	if rel, err := filepath.Rel(dir, parent); err == nil && filepath.IsLocal(rel) {
		return "", fault.New(fault.InvalidArgument, "Name a file in another folder.", "%s is in the folder of the ledger, and --read-only writes nothing there", name)
	}
	return path, nil
}

// WriteBinary writes data to the file of --output. Without that flag it writes to standard output and returns done.
func (a *Context) WriteBinary(data []byte, form, what, it string) (out string, done bool, err error) {
	out = a.Flags.String("output")
	if out == "" || out == "-" {
		if a.OutTerminal {
			return out, true, fault.New(fault.InvalidArgument, form, "%s is binary data and cannot be printed on a terminal", what)
		}
		_, err := a.Out.Write(data)
		return out, true, err
	}
	path, err := a.Output(out)
	if err != nil {
		return out, false, err
	}
	if err := a.Disk.WriteFile(path, data, 0o644); err != nil {
		return out, false, fault.New(fault.FileAccess, "", "%s cannot be written: %w", it, err)
	}
	return out, false, nil
}

// NearestExisting returns an absolute path if it exists, or else the nearest folder above it that does.
func NearestExisting(path string) string {
	if _, err := os.Stat(path); err == nil || path == filepath.Dir(path) {
		return path
	}
	return NearestExisting(filepath.Dir(path))
}
