package remote

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"slices"
	"strings"
	gosync "sync"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

func SyncCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "sync", Usage: "compare this replica with its remotes and followers", ArgsUsage: "[status]", Category: "work", Action: a.InRepo(runSync),
		Rights: places.Connects,
		Description: `Shows which branches are ahead of or behind each remote, and what prevents replication. Replicas
that continuously follow this one are listed only while aergo serve runs.`,
		Subcommands: []*cmdline.Command{{
			Name: "status", Usage: "compare this replica with its remotes and followers", Action: a.InRepo(runSync),
			Rights: places.Connects,
		}},
	}
}

// A copy that is not followed may take pingWait to show that it runs, and then askWait to report its heads.
const pingWait, askWait = 2 * time.Second, 10 * time.Second

// replicaStates returns the state of all other copies. It asks them at the same time.
func replicaStates(a *command.Context, r *repo.Repository) ([]jsonview.Copy, error) {
	var server daemon.Target
	if a.Forwarded != nil {
		server = a.Forwarded.Target
	}
	remotes, err1 := a.ReadRemotes()
	all, err2 := daemon.CompareReplicas(r.Ledger(), server.Follower, server.Replication, a.Who)
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	remotes = slices.DeleteFunc(remotes, func(r tracking.Remote) bool { return !command.IsServer(r.Address) || server.Follower.Knows(r) })
	states := make([]sync.LinkState, len(remotes))
	var asked gosync.WaitGroup
	for i, remote := range remotes {
		key, err := a.Reader()
		if err != nil {
			return nil, err
		}
		asked.Go(func() { states[i] = askOnce(a.Ctx, remote, key) })
	}
	server.Follower.Probe(a.Ctx, all)
	asked.Wait()
	for i, remote := range remotes {
		remote.Followed = false // no server is following it now
		c, err := daemon.CompareReplica(r.Ledger(), remote, states[i])
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, a.Ctx.Err()
}

// runSync shows the sync state of each other copy, and any problems.
func runSync(a *command.Context, _ *ucli.Context, r *repo.Repository) error {
	all, err := replicaStates(a, r)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(all)
	}
	for _, c := range all {
		sayCopy(a, c)
	}
	if len(all) == 0 && a.Forwarded != nil && a.Forwarded.Replication != nil {
		a.Say("This replica has no connected followers, and follows no remote.")
	} else if len(all) == 0 {
		a.Say("This replica has no remote that is a server.")
		a.Next("aergo follow ADDRESS · to let others follow this replica: aergo serve")
	}
	kept, err := request.Kept(r.Ledger())
	refused := 0
	for _, st := range kept {
		if st.Request.Refused != nil {
			refused++
		}
	}
	if n := len(kept) - refused; n > 0 {
		a.Say("Waiting here for a producer or a signature: %s. To see them: aergo request", human.Plural(n, "request"))
	}
	if refused > 0 {
		a.Say("Refused: %s. To see why: aergo request", human.Plural(refused, "request"))
	}
	return err
}

// askOnce requests the state of a copy that is not followed.
func askOnce(ctx context.Context, r tracking.Remote, key crypto.Signer) sync.LinkState {
	at, err := sync.ParseAddress(r.Address)
	if err != nil {
		return sync.LinkState{Problem: err}
	}
	client := &sync.Client{Address: at, Key: key}
	defer client.Close()
	return lookAt(ctx, client)
}

// lookAt requests the state of a server, and does not wait long for one that is frozen.
func lookAt(ctx context.Context, client *sync.Client) sync.LinkState {
	if err := client.Ping(ctx, pingWait); err != nil {
		return sync.LinkState{Problem: err}
	}
	ctx, end := context.WithTimeout(ctx, askWait)
	defer end()
	news, err := client.Look(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fault.New(fault.Unreachable, "Check that the server runs, and try again.", "the server %s did not answer within %s", client.Address.URL, askWait)
	}
	return sync.LinkState{Connected: err == nil, There: news, Problem: err}
}

func sayCopy(a *command.Context, c jsonview.Copy) {
	state := "reachable, not followed: aergo follow " + c.Name
	switch {
	case c.Gone:
		state = "gone since " + a.Date(*c.Since)
	case c.Member && !c.Followed && !c.Follower:
		state = "alive, but does not replicate this ledger with this server directly"
	case c.Follower && !c.Followed:
		state = "follows this replica since " + a.Date(*c.Since)
	case c.Connected && c.Followed:
		state = "connected since " + a.Date(*c.Since)
	case !c.Connected && c.Since != nil:
		state = "not connected since " + a.Date(*c.Since)
	case !c.Connected && c.Followed && c.Problem == nil:
		state = "not connected yet"
	case !c.Connected:
		state = "not reached"
	}
	if c.Follower && c.Followed {
		state += ", and follows this replica"
		if c.Account != "" {
			state += " as " + a.Who(objectstore.Account(c.Account))
		}
	}
	at, _, _ := strings.Cut(c.Address, "#")
	at = strings.TrimSuffix(at, "/"+a.Repo.Ledger().ID().String()) // how members address a ledger
	a.Say("%s  %s  %s", human.Clean(c.Name), human.Clean(at), state)
	var lines [][]string
	same, fetch, push := 0, "", ""
	if !c.Followed && !c.Follower && !c.Member { // so nothing syncs automatically
		fetch, push = ": aergo fetch "+c.Name, ": aergo push "+c.Name
	}
	for _, b := range c.Branches {
		text := ""
		switch {
		case b.Same:
			same++
			continue
		case b.Diverged:
			text = "has different blocks on the remote"
		case b.There > b.Here:
			text = human.Plural(int(b.There-b.Here), "block") + " more on the remote" + fetch
		case b.There < b.Here:
			text = human.Plural(int(b.Here-b.There), "block") + " more here" + push
		default:
			text = "has different blocks on the remote"
		}
		lines = append(lines, []string{"  " + human.Clean(b.Name), text})
	}
	differs := c.Directory != nil && !c.Directory.Same
	if d := c.Directory; differs && d.Diverged {
		lines = append(lines, []string{"  the directory", "has changes on the remote that this replica lacks" + fetch})
	} else if differs {
		lines = append(lines, []string{"  the directory", human.Plural(int(d.Here-d.There), "block") + " more here, so the remote enforces outdated rights" + push})
	}
	if same > 0 {
		text := "the same in both replicas"
		if differs {
			text = "no difference in blocks"
		}
		if !c.Connected {
			text = "the same when it was last connected"
		}
		lines = append(lines, []string{"  " + human.Plural(same, "branch"), text})
	}
	a.Columns(lines)
	if p := c.Problem; p != nil {
		a.Say("  ✗ %s", strings.TrimSpace(p.Code+" "+human.CleanLines(p.What)))
		if p.Next != "" {
			a.Say("    %s", strings.ReplaceAll(human.CleanLines(p.Next), "\n", "\n    "))
		}
		if c.Again != nil {
			a.Say("    The next try is in %s.", max(time.Second, time.Until(*c.Again).Round(time.Second)))
		}
	}
}
