package shell

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/ledger/change"
)

// historyFile returns the file of the shell's history, or "" if there is no folder for it.
func historyFile(env func(string) string) string {
	dir := env("XDG_STATE_HOME")
	switch {
	case dir != "" && filepath.IsAbs(dir):
	case runtime.GOOS == "windows":
		dir = env("LocalAppData")
	case env("HOME") != "":
		dir = filepath.Join(env("HOME"), ".local", "state")
	default:
		dir = ""
	}
	if dir == "" {
		return ""
	}
	return filepath.Join(dir, "aergo-git", "sql_history")
}

// EraseHistory removes the statements with one of the values, which are in lower case, from the shell's history. It returns their number.
func EraseHistory(env func(string) string, values []string) (int, error) {
	path := historyFile(env)
	if path == "" {
		return 0, nil
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	lines := strings.SplitAfter(string(text), "\n")
	kept := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		line = strings.ToLower(strings.ReplaceAll(line, "''", "'"))
		return slices.ContainsFunc(values, func(value string) bool { return change.Mentions(line, value) })
	})
	if len(kept) == len(lines) {
		return 0, nil
	}
	return len(lines) - len(kept), atomicfile.Replace(path, []byte(strings.Join(kept, "")), 0o600)
}
