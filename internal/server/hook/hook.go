package hook

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// Hook binds a program or URL to an event or schedule.
type Hook struct {
	Name    string    `json:"name"`
	On      string    `json:"on"` // [Block], CONTRACT.EVENT, CONTRACT.* for all its events, or times as cron writes them
	Branch  string    `json:"branch"`
	Account string    `json:"account"`           // the hook reads with this account's rights
	Rows    bool      `json:"rows,omitempty"`    // messages of blocks also have the rows that changed
	After   string    `json:"after"`             // the hook starts after this block or time
	Set     time.Time `json:"set"`               // when the hook was set; earlier failures are reset
	Again   time.Time `json:"again,omitzero"`    // when the user last retried or skipped; chains that were stopped before go on
	Skip    string    `json:"skip,omitempty"`    // id of a message to skip
	Dropped int       `json:"dropped,omitempty"` // failed events up to this number are skipped

	ID  string `json:"id"` // the endpoint id of Standard Webhooks: the receiver needs it to check signatures
	URL string `json:"url,omitempty"`

	Program []string `json:"program,omitempty"` // with its arguments; only without a URL
	Folder  string   `json:"folder,omitempty"`  // in which the program runs
	Seconds int      `json:"seconds,omitempty"` // how long it may run
	Signs   bool     `json:"signs,omitempty"`   // it may call, with the key of the token that has the hook's name
	Fetch   []string `json:"fetch,omitempty"`   // hosts that a WebAssembly module may ask

	// Witness is set if Runner.Stamp runs in place of a program. Then Program only describes it. It may have a secret.
	Witness json.RawMessage `json:"witness,omitempty"`
}

// Block is the value of Hook.On for each new block.
const Block = "block"

// Wants reports whether the hook is for an event of a contract.
func (h Hook) Wants(contract, event string) bool {
	return h.On == contract+"."+event || h.On == contract+".*"
}

// Target returns the URL or the command line.
func (h Hook) Target() string {
	if h.URL != "" {
		return h.URL
	}
	return strings.Join(h.Program, " ")
}

// Sandboxed tells whether the program is a WebAssembly module. Such a file never runs as a program of this machine.
func (h Hook) Sandboxed() bool { return len(h.Program) > 0 && strings.HasSuffix(h.Program[0], ".wasm") }

// Module returns the file of a WebAssembly module.
func (h Hook) Module() string {
	if filepath.IsAbs(h.Program[0]) {
		return h.Program[0]
	}
	return filepath.Join(h.Folder, h.Program[0])
}

// State is the progress of a hook.
type State struct {
	Hook  string    `json:"hook"`         // its ID
	Last  string    `json:"last"`         // the position at which to resume, see Message.At
	Ran   time.Time `json:"ran,omitzero"` // time of the last delivery
	Hold  Hold      `json:"hold,omitzero"`
	Gaps  []Gap     `json:"gaps,omitempty"` // the last maxGaps since Hook.Again
	Trial           // of the next message

	// These fields are not in the file of the state. Each failed event has a file of its own.
	Failures int      `json:"failures,omitempty"` // events that wait for a retry while later ones are delivered
	Failed   []Failed `json:"failed,omitempty"`   // the oldest of them, at most maxListed
	Running  int      `json:"running,omitempty"`  // slow events whose first attempt has not ended
}

// Gap says why a hook may have missed events.
type Gap struct {
	Time   time.Time `json:"time"`
	Reason string    `json:"reason"`
}

// Trial is the delivery state of a message that is not delivered yet.
type Trial struct {
	Message string    `json:"message,omitempty"` // id of the message that fails, or whose calls are being made
	Failing time.Time `json:"failing,omitzero"`  // time of the first failure
	Error   string    `json:"error,omitempty"`   // of the last attempt
	Resting bool      `json:"resting,omitempty"` // retries have stopped
	Stopped time.Time `json:"stopped,omitzero"`  // when its chain of hooks was stopped; a restart does not retry it
	Said    string    `json:"said,omitempty"`    // the end of the program's output

	Calls   []json.RawMessage `json:"calls,omitempty"` // calls that the program has printed for Message
	Printed time.Time         `json:"printed,omitzero"`
}

const (
	folder    = "hooks" // in the folder .aergo; a hook has a folder in it
	hookFile  = "hook.json"
	stateFile = "state.json"
)

// List returns the hooks in a folder .aergo by their names.
func List(dir string) ([]Hook, error) {
	entries, err := os.ReadDir(filepath.Join(dir, folder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the hooks: %w", err)
	}
	var list []Hook
	for _, e := range entries {
		var h Hook
		err := read(filepath.Join(dir, folder, e.Name(), hookFile), &h)
		if errors.Is(err, fs.ErrNotExist) { // it is just being set or removed
			continue
		}
		if err == nil && (h.Name != e.Name() || h.URL == "" && len(h.Program) == 0) {
			err = fault.Mark(fmt.Errorf("the file of hook %s is damaged: delete the folder %s", e.Name(), Folder(dir, e.Name())), fault.LocalFailure, "Then add the hook again: aergo on")
		}
		if err != nil {
			return nil, err
		}
		list = append(list, h)
	}
	return list, nil
}

// Below returns the folders OWNER/NAME/.aergo below root that have hooks, once for each hook.
func Below(root string) (dirs []string) {
	files, _ := fs.Glob(os.DirFS(root), "*/*/.aergo/"+folder+"/*/"+hookFile) // the pattern is valid
	for _, f := range files {
		dirs = append(dirs, filepath.Join(root, f, "..", "..", ".."))
	}
	return dirs
}

// Get returns the hook with a name.
func Get(dir, name string) (Hook, error) {
	list, err := List(dir)
	if err != nil {
		return Hook{}, err
	}
	i := slices.IndexFunc(list, func(h Hook) bool { return h.Name == name })
	if i < 0 {
		return Hook{}, fault.New(fault.NoRemote, "aergo on lists the hooks.", "there is no hook %q", name)
	}
	return list[i], nil
}

// StateOf returns the progress of a hook, with its failed events.
func StateOf(dir string, h Hook) State {
	s, failed := stored(dir, h), failedOf(dir, h)
	numbers, _, err := failed.numbers()
	if err != nil {
		s.Error = err.Error()
	}
	s.Failures = len(numbers)
	for _, n := range numbers[:min(len(numbers), maxListed)] {
		var x Failed
		switch err := read(failed.file(n), &x); {
		case errors.Is(err, fs.ErrNotExist): // the event has just been delivered
			s.Failures--
		case err == nil && x.Error == "":
			s.Failures, s.Running = s.Failures-1, s.Running+1
		case err == nil:
			x.Calls = nil
			s.Failed = append(s.Failed, x)
		}
	}
	return s
}

// stored returns the position of a hook. If the state file was lost in a power failure, the hook starts over: a duplicate
// message is better than a lost one.
func stored(dir string, h Hook) State {
	var s State
	if err := read(stateOf(dir, h), &s); err != nil || s.Hook != h.ID { // another ID: an earlier hook with this name
		return State{Last: h.After}
	}
	if !s.Hold.Set.Equal(h.Set) || !s.Hold.active() {
		s.Hold = Hold{}
	}
	s.Gaps = slices.DeleteFunc(s.Gaps, func(g Gap) bool { return g.Time.Before(h.Again) })
	return s
}

// Folder returns the folder of a hook. It is deleted with the hook.
func Folder(dir, name string) string { return filepath.Join(dir, folder, name) }

func stateOf(dir string, h Hook) string { return filepath.Join(dir, folder, h.Name, stateFile) }

// validName matches the names of hooks. They must be valid identity names, because a hook's token has the hook's name.
// Windows would drop a dot from the end of the folder's name.
var validName = lazyregexp.New(`^[a-z0-9]([a-z0-9._-]{0,98}[a-z0-9_-])?$`)

// Set adds a hook. If an equivalent hook with this name exists, that hook gets the new settings and keeps its position.
func Set(dir string, h Hook) (Hook, error) {
	if !validName().MatchString(h.Name) {
		return h, fault.New(fault.InvalidValue, "aergo on EVENT --name mail …", "%q cannot be the name of a hook: use a-z 0-9 . _ -, begin with a letter or digit, and do not end in a dot", h.Name)
	}
	u, err := url.Parse(h.URL)
	if h.URL != "" && (err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "") {
		return h, fault.New(fault.InvalidArgument, "aergo on block https://example.org/ledger", "%q is not the URL of a receiver", h.URL)
	}
	list, err := List(dir)
	if err != nil {
		return h, err
	}
	h.Set = time.Now().UTC()
	i := slices.IndexFunc(list, func(old Hook) bool { return old.Name == h.Name })
	switch {
	case i < 0 && len(list) >= maxHooks:
		return h, fault.New(fault.InvalidArgument, "Remove hooks that nobody needs: aergo on", "a ledger has at most %d hooks", maxHooks)
	case i < 0:
		h.ID = fmt.Sprintf("wh_%011x%s", h.Set.UnixMilli(), strings.ToLower(rand.Text()[:16]))
		if t, err := ParseSchedule(h.On); err == nil {
			if _, err := t.after(h.After); err != nil { // otherwise the hook comes from another host, with its first time
				h.After = t.before(h.Set)
			}
		}
	case list[i].On != h.On || list[i].Branch != h.Branch || list[i].Target() != h.Target():
		return h, fault.New(fault.AlreadyExists, fmt.Sprintf("Give the new one a name with --name, or remove the old one: aergo on remove %s", h.Name), "there is a hook %s already: on %s of %s, %s", h.Name, list[i].On, list[i].Branch, list[i].Target())
	default:
		h.ID, h.After, h.Dropped, h.Again = list[i].ID, list[i].After, list[i].Dropped, list[i].Again
	}
	at := filepath.Join(dir, folder, h.Name)
	if err := os.MkdirAll(at, 0o700); err != nil {
		return h, fmt.Errorf("writing a hook: %w", err)
	}
	return h, write(filepath.Join(at, hookFile), h)
}

// RetryFailed retries the failed messages at once, and runs the program for them again. With skip, it drops them instead.
func RetryFailed(dir, name string, skip bool) (Hook, error) {
	h, err := Get(dir, name)
	if err != nil {
		return h, err
	}
	h.Set = time.Now().UTC()
	h.Again = h.Set
	if skip {
		s := StateOf(dir, h)
		numbers, _, err := failedOf(dir, h).numbers()
		if err != nil {
			return h, err
		}
		if len(numbers) > 0 {
			h.Dropped = numbers[len(numbers)-1]
		}
		if h.Skip = s.Message; h.Skip == "" && s.Failures == 0 {
			return h, fault.New(fault.NoRemote, "aergo on", "hook %s has no failed event", name)
		}
	}
	return h, write(filepath.Join(dir, folder, name, hookFile), h)
}

// Remove deletes a hook.
func Remove(dir, name string) error {
	if _, err := Get(dir, name); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(dir, folder, name)); err != nil {
		return fmt.Errorf("removing a hook: %w", err)
	}
	return nil
}

func read(path string, into any) error {
	data, err := atomicfile.Read(path)
	if err == nil {
		err = json.Unmarshal(data, into)
	}
	if err != nil {
		return fault.Mark(fmt.Errorf("reading the hook in %s: %w", path, err), fault.LocalFailure, "Correct the file, or copy it from a backup.")
	}
	return nil
}

// write replaces a file atomically. It creates no folder, so that it cannot restore the folder of a removed hook.
func write(path string, v any) error {
	data, err := json.Marshal(v)
	if err == nil {
		err = atomicfile.Replace(path, data, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the hooks: %w", err)
	}
	return nil
}
