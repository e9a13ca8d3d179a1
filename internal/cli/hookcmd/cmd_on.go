package hookcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/contractcmd"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Command returns aergo on.
func (e Env) Command() *ucli.Command {
	return &ucli.Command{
		Name: "on", Usage: "add a hook: run a program or notify a URL on an event", ArgsUsage: "[list] | EVENT URL | EVENT -- PROGRAM…", Category: "work", Action: e.InRepo(e.on),
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "call", Usage: "let the program call the action `CONTRACT.ACTION`; may be repeated"},
			&ucli.StringSliceFlag{Name: "fetch", Usage: "allow a WebAssembly module to send HTTPS requests to `HOST`; may be repeated"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "events of branch `B`, not of the current one"},
			&ucli.StringFlag{Name: "name", Usage: "name the hook `N` (default: the name of the program or of the URL's host)"},
			&ucli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "stop the program after `TIME`"},
			&ucli.BoolFlag{Name: "rows", Usage: "with the event block: also send the rows that changed"},
			&ucli.StringFlag{Name: "as", Usage: "send only what `WHO` may read, not what you may read"},
		},
		Subcommands: []*ucli.Command{
			{Name: "list", Usage: "list the hooks: what ran, what waits and what failed", Action: e.InRepo(e.hooks)},
			{Name: "again", Usage: "retry a failed hook now", ArgsUsage: "NAME", Action: e.InRepo(e.onAgain)},
			{Name: "skip", Usage: "skip the events for which a hook has failed", ArgsUsage: "NAME", Action: e.InRepo(e.onAgain)},
			{Name: "remove", Usage: "remove a hook", ArgsUsage: "NAME", Action: e.InRepo(e.onRemove)},
		},
	}
}

// Record is a hook with its progress.
type Record struct {
	hook.Hook
	hook.State
	Waiting int       `json:"waiting"`              // undelivered messages, at most MaxCounted
	Next    time.Time `json:"next,omitzero"`        // next run of a scheduled hook
	Key     string    `json:"public_key,omitempty"` // the key that signs webhook messages
}

var errHookOnNode = fault.New(fault.InvalidArgument, "In the owner's replica: aergo on …, then aergo node use", "a node runs only the hooks that ledger owners assign to it")

func (e Env) onNode() bool { return e.Daemon != nil && e.Daemon.HooksChanged == nil }

func (e Env) on(c *ucli.Context, r *repo.Repository) error {
	switch {
	case c.NArg() == 0:
		return e.hooks(c, r)
	case c.NArg() == 1:
		return fault.New(fault.InvalidArgument, fmt.Sprintf("aergo on %q -- PROGRAM · aergo on %[1]q URL", c.Args().First()), "there is no program and no URL after the event")
	case e.onNode():
		return errHookOnNode
	}
	h, err := e.newHook(c, r)
	if err != nil {
		return err
	}
	if h.URL == "" && !h.Sandboxed() && e.Daemon != nil && e.Daemon.Follower == nil {
		return fault.New(fault.InvalidArgument, "Compile the program to FILE.wasm. Or run it on your own machine: aergo clone ADDRESS DIR && cd DIR && aergo follow", "a multi-ledger host runs only WebAssembly modules")
	}
	return e.Add(r, h, c.StringSlice("call"))
}

// Add stores a hook that may call some actions, and prints the result.
func (e Env) Add(r *repo.Repository, h hook.Hook, actions []string) error {
	if e.onNode() {
		return errHookOnNode
	}
	done, err := e.allow(r, &h, actions)
	if done || err != nil {
		return err
	}
	dir := metadir.Path(r.Dir(), "")
	if h, err = hook.Set(dir, h); err != nil {
		return err
	}
	e.hooksChanged()
	j, err := e.hookRecord(r, h)
	if err != nil {
		return err
	}
	if e.JSON {
		return e.Emit(j)
	}
	when := "at each " + h.On + " of " + human.Clean(h.Branch)
	if !j.Next.IsZero() {
		when = "at " + h.On + ", next " + human.LocalDate(j.Next)
	}
	if h.URL != "" {
		e.Done("%s gets a message %s.", human.Clean(j.URL), when)
		e.Say("  The receiver can verify the signatures with these values:\n  endpoint  %s\n  key       %s", h.ID, j.Key)
	} else {
		e.Done("%s runs %s.", human.Clean(h.Target()), when)
		if h.Sandboxed() {
			e.Say("  It runs in a sandbox, without files, and can reach %s.", cmp.Or(human.Clean(strings.Join(h.Fetch, ", ")), "no network"))
		}
		if h.Signs {
			e.Say("  With its own key it can call %s.", strings.Join(actions, ", "))
		}
	}
	if e.Daemon == nil {
		e.Next("aergo serve, because hooks run only while a server is running")
	}
	return nil
}

// newHook reads a hook from the command line.
func (e Env) newHook(c *ucli.Context, r *repo.Repository) (h hook.Hook, err error) {
	account := e.Account()
	if c.IsSet("as") {
		if account, err = e.AccountOf(c.String("as")); err != nil {
			return h, err
		}
	}
	h = hook.Hook{On: c.Args().First(), Branch: c.String("branch"), Name: c.String("name"), Account: string(account), Rows: c.Bool("rows")}
	if reviews, _ := e.Reviews(); strings.HasPrefix(h.On, mergerequest.Contract+".") && reviews.Enabled() {
		h.Branch = cmp.Or(h.Branch, mergerequest.Branch)
	}
	h.Branch = cmp.Or(h.Branch, r.Ledger().Current())
	b, err := r.As(account).Ledger().Branch(h.Branch)
	if _, absent := r.Ledger().Branch(h.Branch); err != nil && absent == nil {
		return h, fault.New(fault.NoSuchBranch, "Name an account that can: aergo on … --as WHO", "a hook gets only what its account may read, and %s cannot read %s", cmp.Or(c.String("as"), "your account"), h.Branch)
	} else if err != nil {
		return h, err
	}
	h.After = jsonview.ID(b.Head)
	if err := e.checkEvent(r, h); err != nil {
		return h, err
	}
	if h.Rows && h.On != hook.Block {
		return h, fault.New(fault.UnknownFlag, "aergo on block URL --rows", "--rows works only with the event block")
	}
	name, target := "", c.Args().Tail()
	if len(target) == 1 && strings.Contains(target[0], "://") {
		if c.IsSet("call") {
			return h, fault.New(fault.UnknownFlag, "aergo on EVENT --call CONTRACT.ACTION -- PROGRAM", "--call works only with a program, because a URL cannot make calls to the ledger")
		}
		h.URL = target[0]
		if u, err := url.Parse(h.URL); err == nil {
			name = u.Hostname()
		}
	} else {
		if c.IsSet("call") && h.On == hook.Block {
			return h, fault.New(fault.UnknownFlag, "aergo on CONTRACT.EVENT --call CONTRACT.ACTION -- PROGRAM", "--call does not work with the event block: each call makes a block, and the program would never end")
		}
		h.Program, h.Seconds = slices.Clone(target), int(c.Duration("timeout").Seconds())
		if h.Seconds < 1 {
			return h, fault.New(fault.InvalidFlagValue, "aergo on … --timeout 10m", "--timeout must be 1s or more")
		}
		if h.Folder, err = filepath.Abs(e.AbsolutePath(".")); err != nil {
			return h, err
		}
		if line := h.Folder + ": " + strings.Join(h.Program, " "); !utf8.ValidString(line) {
			return h, fault.New(fault.InvalidArgument, "", "a hook can store only a folder and a command in UTF-8, not %q", line)
		}
		path := target[0] // a name alone is looked up in PATH
		if filepath.Base(path) != path && !filepath.IsAbs(path) {
			path = filepath.Join(h.Folder, path)
		}
		if h.Sandboxed() {
			if _, err := hook.ReadModule(h.Module()); err != nil {
				return h, fault.New(fault.FileAccess, "", "the module cannot be used: %w", err)
			}
		} else if _, err := exec.LookPath(path); errors.Is(err, fs.ErrPermission) {
			return h, fault.New(fault.FileAccess, "chmod +x "+target[0], "%s is not executable", path)
		} else if err != nil {
			return h, fault.New(fault.FileAccess, "", "there is no program %s", path)
		}
		name = strings.TrimSuffix(filepath.Base(target[0]), filepath.Ext(target[0]))
	}
	if h.Fetch = c.StringSlice("fetch"); len(h.Fetch) > 0 && !h.Sandboxed() {
		return h, fault.New(fault.UnknownFlag, "aergo on EVENT --fetch HOST -- FILE.wasm", "--fetch works only with a WebAssembly module, because other programs can reach any host")
	}
	if i := slices.IndexFunc(h.Fetch, func(host string) bool { return host == "" || strings.ContainsAny(host, "/, *") }); i >= 0 {
		return h, fault.New(fault.InvalidFlagValue, "--fetch api.example.org", "--fetch takes HOST or HOST:PORT, not %q", h.Fetch[i])
	}
	if h.Name == "" {
		h.Name = strings.Trim(unnamed.ReplaceAllString(strings.ToLower(name), "-"), ".-_")
	}
	return h, nil
}

var unnamed = regexp.MustCompile(`[^a-z0-9._-]+`)

// checkEvent fails if an event can never happen.
func (e Env) checkEvent(r *repo.Repository, h hook.Hook) error {
	if h.On == hook.Block {
		return nil
	}
	contract, event, ok := strings.Cut(h.On, ".")
	if !ok || !contractcmd.ValidName.MatchString(contract) {
		_, err := hook.ParseSchedule(h.On)
		return err
	}
	k, err := e.Contract(r, h.Branch, contract)
	if err != nil {
		return err
	}
	var events []string
	for _, action := range k.Actions {
		for s := range action.Statements() {
			if s.Emit != nil && !slices.Contains(events, s.Emit.Event) {
				events = append(events, s.Emit.Event)
			}
		}
	}
	if slices.Contains(events, event) {
		return nil
	}
	hint := "Its events: " + strings.Join(events, ", ")
	if len(events) == 0 {
		hint = "For each new block: aergo on block …"
	} else if best := suggest.Closest(event, events); best != "" {
		hint = "Did you mean " + contract + "." + best + "?  " + hint
	}
	return fault.New(fault.NoSuchAction, hint, "contract %s has no event %s", contract, event)
}

// allow gives a hook a key of its own, if its program makes calls. If others must sign first, it returns done.
func (e Env) allow(r *repo.Repository, h *hook.Hook, names []string) (done bool, err error) {
	if len(names) == 0 {
		return false, nil
	}
	actions, err := e.Tokens.Actions(r, h.Branch, names)
	if err != nil {
		return false, err
	}
	dir := metadir.Path(r.Dir(), "")
	t, err := token.Make(token.Folder(dir), h.Name)
	if err != nil {
		return false, err
	}
	if t.Hash != nil {
		return false, fault.New(fault.AlreadyExists, "aergo on … --name NAME", "the name %s belongs to an API token, and a hook needs another name", h.Name)
	}
	if done, err := e.Tokens.Admit(r, t, h.Branch, true); done || err != nil {
		return done, err
	}
	if t, err = token.Allow(token.Folder(dir), t.Name, names); err != nil {
		return false, err
	}
	h.Signs, h.Account = true, string(keys.Account(t.Key))
	return false, e.Tokens.MissingRoles(r, t, actions)
}

// hooksChanged tells the server, if there is one.
func (e Env) hooksChanged() {
	if e.Daemon != nil && e.Daemon.HooksChanged != nil {
		e.Daemon.HooksChanged()
	}
}

func (e Env) hookRecord(r *repo.Repository, h hook.Hook) (j Record, err error) {
	j = Record{Hook: h, State: hook.StateOf(metadir.Path(r.Dir(), ""), h)}
	j.Witness = nil // it may have a secret
	if h.URL != "" {
		j.URL = human.WithoutPasswords(h.URL)
		machine, err := repo.MachineKey(r.Dir())
		if err != nil {
			return j, err
		}
		key, err := keys.PublicKey(machine)
		if err != nil {
			return j, err
		}
		j.Key = stdwebhook.PublicKey(key)
	}
	if t, err := hook.ParseSchedule(h.On); err == nil {
		j.Next = t.Next(time.Now())
		return j, nil
	}
	j.Waiting, err = daemon.CountWaiting(e.Ctx, r.As(objectstore.Account(h.Account)).Ledger(), h, j.Last)
	if fault.Of(err) != nil { // the hook may no longer read the branch; its own error reports that
		err = nil
	}
	if e.Daemon == nil { // they wait for the next server
		j.Waiting, j.Running = min(j.Waiting+j.Running, daemon.MaxCounted), 0
	}
	return j, err
}

func (e Env) hooks(_ *ucli.Context, r *repo.Repository) error {
	list, err := hook.List(metadir.Path(r.Dir(), ""))
	if err != nil {
		return err
	}
	records, lines, below := []Record{}, [][]string{}, map[int]string{}
	for _, h := range list {
		j, err := e.hookRecord(r, h)
		if err != nil {
			return err
		}
		how := "has not run yet"
		if !j.Ran.IsZero() {
			how = "ran " + e.Date(j.Ran)
		}
		if j.Running > 0 && j.Ran.IsZero() {
			how = "started"
		}
		if j.Error != "" {
			how = "failing since " + e.Date(j.Failing)
			if j.Stopped.After(j.Again) {
				how = "stopped"
			} else if j.Resting {
				how = "paused after failing for a day"
			}
		}
		if j.Hold.Gone {
			how = "stopped by the receiver"
		} else if !j.Hold.Until.IsZero() {
			how = "paused by the receiver until " + e.Date(j.Hold.Until)
		}
		if j.Running > 0 {
			how += fmt.Sprintf(", %d running", j.Running)
		}
		if j.Failures > 0 {
			how += fmt.Sprintf(", %d failed", j.Failures)
		}
		if text := e.failures(j); text != "" {
			below[len(lines)] = text
		}
		if j.Waiting == daemon.MaxCounted {
			how += fmt.Sprintf(", %d or more waiting", daemon.MaxCounted)
		} else if j.Waiting > 0 {
			how += fmt.Sprintf(", %d waiting", j.Waiting)
		}
		if !j.Next.IsZero() {
			how += ", next " + human.LocalDate(j.Next)
		}
		records = append(records, j)
		lines = append(lines, []string{h.Name, human.Clean(h.On), human.Clean(h.Branch), human.Clean(human.WithoutPasswords(h.Target())), how})
	}
	if e.JSON {
		return e.Emit(records)
	}
	e.ColumnsWithNotes(lines, below)
	return nil
}

// mostShown is how many failures of a hook are listed. The others are often the same.
const mostShown = 3

// failures describes the failed deliveries of a hook, or returns "".
func (e Env) failures(j Record) string {
	var list []string
	add := func(where string, t hook.Trial) {
		list = append(list, where+human.Clean(t.Error))
		if t.Said != "" {
			list = append(list, "  "+strings.ReplaceAll(human.CleanLines(t.Said), "\n", "\n      "))
		}
	}
	for i, x := range j.Failed {
		if i == mostShown {
			list = append(list, fmt.Sprintf("and %d more: aergo on --json", j.Failures-i))
			break
		}
		what := x.Message // for a scheduled hook, the id is a time
		if tx, _, ok := strings.Cut(what, "."); ok {
			what = "transaction " + tx[:7]
		}
		when := "next attempt " + e.Date(x.Next)
		if x.Resting {
			when = "no more attempts"
		}
		add(what+", "+when+": ", x.Trial)
	}
	if j.Error != "" {
		add("", j.Trial)
	}
	if len(list) > 0 {
		list = append(list, "To try again now: aergo on again "+j.Name+" · To skip the failed events: aergo on skip "+j.Name)
	}
	for _, gap := range j.Gaps {
		list = append(list, "Events may be missing: "+human.Clean(gap.Reason)+".")
	}
	return strings.Join(list, "\n    ")
}

func (e Env) onAgain(c *ucli.Context, r *repo.Repository) error {
	skip := c.Command.Name == "skip"
	h, err := hook.RetryFailed(metadir.Path(r.Dir(), ""), c.Args().First(), skip)
	if err != nil {
		return err
	}
	e.hooksChanged()
	if skip {
		e.Done("%s skips the events that failed.", h.Name)
	} else {
		e.Done("%s runs again.", h.Name)
	}
	if e.Daemon == nil {
		e.Next("aergo serve, because hooks run only while a server is running")
	}
	return nil
}

func (e Env) onRemove(c *ucli.Context, r *repo.Repository) error {
	name, dir := c.Args().First(), metadir.Path(r.Dir(), "")
	h, err := hook.Get(dir, name)
	if err != nil {
		return err
	}
	if err := hook.Remove(dir, name); err != nil {
		return err
	}
	e.hooksChanged()
	e.Done("Hook %s is removed.", name)
	if h.Signs {
		e.Next("aergo token revoke %s, if no other host runs the hook: its key can still call actions", name)
	}
	return nil
}
