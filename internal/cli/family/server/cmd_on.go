package server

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
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
)

func OnCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "on", Usage: "add a hook: run a program or notify a URL on an event", ArgsUsage: "[list] | EVENT URL | EVENT -- PROGRAM…", Category: "work", Action: a.InRepo(runOn),
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "call", Usage: "let the program call the action `CONTRACT.ACTION`; may be repeated"},
			&ucli.StringSliceFlag{Name: "fetch", Usage: "allow a WebAssembly module to send HTTPS requests to `HOST`; may be repeated"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "events of branch `B`, not of the current one"},
			&ucli.StringFlag{Name: "name", Usage: "name the hook `N` (default: the name of the program or of the URL's host)"},
			&ucli.DurationFlag{Name: "timeout", Value: time.Minute, Usage: "stop the program after `TIME`"},
			&ucli.BoolFlag{Name: "rows", Usage: "with the event block: also send the rows that changed"},
			&ucli.StringFlag{Name: "as", Usage: "send only what `WHO` may read, not what you may read"},
			onHostFlag(),
		},
		Description: `Creates a hook, which runs a program or calls a URL on each event. EVENT is CONTRACT.EVENT,
CONTRACT.* for all its events, block for every new block, or a cron schedule such as "0 6 * * *" or
"CRON_TZ=Europe/Berlin 0 6 * * *".

A hook belongs to this folder. With --host, an admin gives a webhook to the ledger's host instead, as
in: aergo on --host 'merge_request.*' URL

A hook can be a PROGRAM that handles events. While aergo serve or aergo follow runs, the program
receives each event as JSON on standard input. Output lines that begin with { are calls:
{"call":"shop.mailed","args":{…}}. The hook signs them with its own key, which may call only the
actions in --call. Each call is applied once, even if several machines run the hook. If the program
fails, its calls are discarded and the event is retried with backoff, without delaying later events.
Slow runs overlap. Hooks that trigger each other are stopped after 16 steps.

A hook in a .wasm file runs in a WASI sandbox with 128 MB of memory and no files. It can reach only
the public hosts listed in --fetch. A server for many ledgers runs no other hook programs.

A webhook's URL receives each event as a POST in the Standard Webhooks format; aergo on prints what
the receiver needs to authenticate it. Delivery requires a 2xx status within 30 seconds. Retries
stop after 24 hours, and resume when you repeat aergo on or restart the server. Blocks are delivered
strictly in order.`,
		Subcommands: []*cmdline.Command{
			{Name: "list", Usage: "list the hooks: what ran, what waits and what failed", Flags: []ucli.Flag{onHostFlag()}, Action: a.InRepo(listHooks)},
			{Name: "again", Usage: "retry a failed hook now", ArgsUsage: "NAME", Action: a.InRepo(onAgain)},
			{Name: "skip", Usage: "skip the events for which a hook has failed", ArgsUsage: "NAME", Action: a.InRepo(onAgain)},
			{
				Name: "remove", Usage: "remove a hook", ArgsUsage: "NAME", Flags: []ucli.Flag{onHostFlag()}, Action: a.InRepo(onRemove),
				Description: `When you remove a hook (an event handler), the key that signs its calls stays valid, because other
machines may run the same hook. To revoke the key: aergo token revoke NAME`,
			},
		},
	}
}

func runOn(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	switch {
	case c.NArg() == 0:
		return listHooks(a, c, r)
	case c.NArg() == 1:
		return fault.New(fault.InvalidArgument, fmt.Sprintf("aergo on %q -- PROGRAM · aergo on %[1]q URL", c.Args().First()), "there is no program and no URL after the event")
	case serving.OnNode(a):
		return serving.ErrHookOnNode
	}
	h, err := newHook(a, c, r)
	if err != nil {
		return err
	}
	if isForHost(c) {
		return addHostWebhook(a, h)
	}
	if h.URL == "" && !h.Sandboxed() && a.DaemonTarget() != nil && a.DaemonTarget().Follower == nil {
		return fault.New(fault.InvalidArgument, "Compile the program to FILE.wasm. Or run it on your own machine: aergo clone ADDRESS DIR && cd DIR && aergo follow", "a multi-ledger host runs only WebAssembly modules")
	}
	return serving.AddHook(a, r, h, c.StringSlice("call"))
}

// newHook reads a hook from the command line.
func newHook(a *command.Context, c *ucli.Context, r *repo.Repository) (h hook.Hook, err error) {
	account := a.Account()
	if c.IsSet("as") {
		if account, err = a.AccountOf(c.String("as")); err != nil {
			return h, err
		}
	}
	h = hook.Hook{On: c.Args().First(), Branch: c.String("branch"), Name: c.String("name"), Account: string(account), Rows: c.Bool("rows")}
	if reviews, _ := merging.Reviews(a); strings.HasPrefix(h.On, mergerequest.Contract+".") && reviews.Enabled() {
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
	if err := checkEvent(a, r, h); err != nil {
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
		if h.Folder, err = filepath.Abs(a.AbsolutePath(".")); err != nil {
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
		h.Name = strings.Trim(unnamedHook.ReplaceAllString(strings.ToLower(name), "-"), ".-_")
	}
	return h, nil
}

var unnamedHook = regexp.MustCompile(`[^a-z0-9._-]+`)

// checkEvent fails if an event can never happen.
func checkEvent(a *command.Context, r *repo.Repository, h hook.Hook) error {
	if h.On == hook.Block {
		return nil
	}
	contract, event, ok := strings.Cut(h.On, ".")
	if !ok || !command.ValidContractName.MatchString(contract) {
		_, err := hook.ParseSchedule(h.On)
		return err
	}
	k, err := a.Contract(r, h.Branch, contract)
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
	if contract == mergerequest.Contract { // reviews are stored as comments
		events = append(events, string(mergerequest.ChangesRequested), string(mergerequest.ReviewWithdrawn))
	}
	if slices.Contains(events, event) || event == "*" && len(events) > 0 {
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

func listHooks(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if isForHost(c) {
		return listHostWebhooks(a)
	}
	list, err := hook.List(metadir.Path(r.Dir(), ""))
	if err != nil {
		return err
	}
	records, lines, below := []serving.HookJSON{}, [][]string{}, map[int]string{}
	for _, h := range list {
		j, err := serving.HookRecord(a, r, h)
		if err != nil {
			return err
		}
		how := "has not run yet"
		if !j.Ran.IsZero() {
			how = "ran " + a.Date(j.Ran)
		}
		if j.Running > 0 && j.Ran.IsZero() {
			how = "started"
		}
		if j.Error != "" {
			how = "failing since " + a.Date(j.Failing)
			if j.Stopped.After(j.Again) {
				how = "stopped"
			} else if j.Resting {
				how = "paused after failing for a day"
			}
		}
		if j.Hold.Gone {
			how = "stopped by the receiver"
		} else if !j.Hold.Until.IsZero() {
			how = "paused by the receiver until " + a.Date(j.Hold.Until)
		}
		if j.Running > 0 {
			how += fmt.Sprintf(", %d running", j.Running)
		}
		if j.Failures > 0 {
			how += fmt.Sprintf(", %d failed", j.Failures)
		}
		if text := hookFailures(a, j); text != "" {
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
	if a.JSON {
		return a.Emit(records)
	}
	a.ColumnsWithNotes(lines, below)
	return nil
}

// maxShownEvents is how many failures of a hook are listed. The others are often the same.
const maxShownEvents = 3

// hookFailures describes the failed deliveries of a hook, or returns "".
func hookFailures(a *command.Context, j serving.HookJSON) string {
	var list []string
	add := func(where string, t hook.Trial) {
		list = append(list, where+human.Clean(t.Error))
		if t.Said != "" {
			list = append(list, "  "+strings.ReplaceAll(human.CleanLines(t.Said), "\n", "\n      "))
		}
	}
	for i, x := range j.Failed {
		if i == maxShownEvents {
			list = append(list, fmt.Sprintf("and %d more: aergo on --json", j.Failures-i))
			break
		}
		what := x.Message // for a scheduled hook, the id is a time
		if tx, _, ok := strings.Cut(what, "."); ok {
			what = "transaction " + tx[:7]
		}
		when := "next attempt " + a.Date(x.Next)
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

func onAgain(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	skip := c.Command.Name == "skip"
	h, err := hook.RetryFailed(metadir.Path(r.Dir(), ""), c.Args().First(), skip)
	if err != nil {
		return err
	}
	serving.HooksChanged(a)
	if skip {
		a.Done("%s skips the events that failed.", h.Name)
	} else {
		a.Done("%s runs again.", h.Name)
	}
	if a.DaemonTarget() == nil {
		a.Next("aergo serve, because hooks run only while a server is running")
	}
	return nil
}

func onRemove(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if isForHost(c) {
		return removeHostWebhook(a, c.Args().First())
	}
	name, dir := c.Args().First(), metadir.Path(r.Dir(), "")
	h, err := hook.Get(dir, name)
	if err != nil {
		return err
	}
	if err := hook.Remove(dir, name); err != nil {
		return err
	}
	serving.HooksChanged(a)
	a.Done("Hook %s is removed.", name)
	if h.Signs {
		a.Next("aergo token revoke %s, if no other host runs the hook: its key can still call actions", name)
	}
	return nil
}
