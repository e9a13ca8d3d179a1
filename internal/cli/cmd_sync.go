package cli

import (
	"context"
	"errors"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

func (a *app) syncCommand() *ucli.Command {
	return &ucli.Command{
		Name: "sync", Usage: "compare this replica with its remotes and followers", ArgsUsage: "[status]", Category: "work", Action: a.inRepo(a.copies),
		Subcommands: []*ucli.Command{{Name: "status", Usage: "compare this replica with its remotes and followers", Action: a.inRepo(a.copies)}},
	}
}

// askWait is how long a copy that is not followed may take to report its heads.
const askWait = 10 * time.Second

// copies shows the sync state of each other copy, and any problems.
func (a *app) copies(_ *ucli.Context, r *repo.Repository) error {
	list, err := a.readRemotes()
	if err != nil {
		return err
	}
	all := []jsonview.Copy{}
	linked := map[string]bool{}
	if a.forwarded != nil {
		if all, err = daemon.CompareReplicas(r.Ledger(), a.forwarded.Follower, a.forwarded.Replication, a.Who); err != nil {
			return err
		}
		for _, c := range all {
			linked[c.Address] = !c.Follower
		}
	}
	for _, remote := range list {
		if linked[remote.Address] || !strings.Contains(remote.Address, "://") {
			continue
		}
		state, err := a.askOnce(remote)
		if err != nil {
			return err
		}
		remote.Followed = false // no server is following it now
		c, err := daemon.CompareReplica(r.Ledger(), remote, state)
		if err != nil {
			return err
		}
		all = append(all, c)
	}
	if a.JSON {
		return a.emit(all)
	}
	for _, c := range all {
		a.sayCopy(c)
	}
	if len(all) == 0 && a.forwarded != nil && a.forwarded.Replication != nil {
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
func (a *app) askOnce(r daemon.Remote) (s sync.LinkState, err error) {
	at, err := sync.ParseAddress(r.Address)
	if err != nil {
		return s, err
	}
	key, err := a.reader()
	if err != nil {
		return s, err
	}
	client := &sync.Client{Address: at, Key: key}
	defer client.Close()
	ctx, end := context.WithTimeout(a.ctx, askWait)
	defer end()
	err = client.Watch(ctx, func(n sync.News) {
		s.There, s.Connected = n, true
		end()
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = fault.New(fault.Unreachable, "Check that the server runs, and try again.", "the server %s did not answer within %s", at.URL, askWait)
	}
	if !s.Connected {
		s.Problem = err
	}
	return s, a.ctx.Err()
}

func (a *app) sayCopy(c jsonview.Copy) {
	state := "reachable, not followed: aergo follow " + c.Name
	switch {
	case c.Follower:
		state = "follows this replica since " + a.Date(*c.Since)
	case c.Connected && c.Followed:
		state = "connected since " + a.Date(*c.Since)
	case !c.Connected && c.Since != nil:
		state = "not connected since " + a.Date(*c.Since)
	case !c.Connected && c.Followed:
		state = "not connected yet"
	case !c.Connected:
		state = "not reached"
	}
	at, _, _ := strings.Cut(c.Address, "#")
	a.Say("%s  %s  %s", human.Clean(c.Name), human.Clean(at), state)
	var lines [][]string
	same, fetch, push := 0, "", ""
	if !c.Followed && !c.Follower { // so nothing syncs automatically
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
