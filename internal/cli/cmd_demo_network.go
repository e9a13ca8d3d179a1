package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// A networkStep is a command that one person types. A command that ends with & starts their server, and "kill %1" stops it.
type networkStep struct {
	remark, who, line string
	// until is a pattern for the output. The command is repeated until it fits, because news takes a moment to reach a peer.
	until string
}

const (
	demoServe = "aergo serve --listen localhost:0 --gossip localhost:0"
	demoQuery = `aergo query "SELECT * FROM item"`
	// demoLink stands for the link of the last invitation.
	demoLink = "LINK"
	// demoTimeout is how long the demo waits for a server or for news.
	demoTimeout = 20 * time.Second
)

var networkScript = []networkStep{
	{remark: "Ann makes a ledger with one table, which her team may edit.", who: "ann", line: "aergo init shop"},
	{who: "ann", line: `aergo sql "CREATE TABLE shop.item (sku TEXT PRIMARY KEY, price INTEGER, shelf TEXT)" --yes`},
	{who: "ann", line: `aergo sql "INSERT INTO item VALUES ('rice', 250, 'A1'), ('tea', 400, 'A2')"`},
	{remark: "Her server is the first peer.", who: "ann", line: demoServe + " --gossip-key ../machines.key &"},
	{remark: "A new peer takes three commands.", who: "ann", line: "aergo invite ben --role editor --peer"},
	{who: "ben", line: "aergo clone " + demoLink},
	{who: "ben", line: demoServe + " &"},
	{who: "ann", line: "aergo invite cat --role editor --peer"},
	{who: "cat", line: "aergo clone " + demoLink},
	{who: "cat", line: demoServe + " &"},
	{remark: "The peers find each other by gossip.", who: "cat", line: "aergo sync", until: `(?s)(connected since.*follows this replica.*){2}`},
	{remark: "Ben shares a branch, and Ann merges it.", who: "ben", line: "aergo switch -c prices"},
	{who: "ben", line: `aergo sql "UPDATE item SET price = 450 WHERE sku = 'tea'"`},
	{who: "ben", line: "aergo push -u"},
	{who: "ann", line: "aergo merge prices"},
	{who: "cat", line: demoQuery, until: "450"},
	{remark: "The first server stops. The others go on without it.", who: "ann", line: "kill %1"},
	{who: "cat", line: "aergo switch -c shelves"},
	{who: "cat", line: `aergo sql "UPDATE item SET shelf = 'B7' WHERE sku = 'tea'"`},
	{who: "cat", line: "aergo push -u"},
	{who: "ben", line: "aergo merge shelves"},
	{who: "ben", line: demoQuery, until: "B7"},
	{remark: "Only Ann's server makes the blocks of main, so a write there waits.", who: "cat", line: "aergo switch main"},
	{who: "cat", line: `aergo sql "INSERT INTO item VALUES ('jam', 300, 'C1')"`},
	{remark: "Her server comes back at another address. It remembers its peers, and runs the write.", who: "ann", line: demoServe + " --gossip-key ../machines.key &"},
	{who: "ann", line: "aergo branch", until: "shelves"},
	{who: "ann", line: "aergo merge shelves"},
	{who: "ben", line: demoQuery + " --at main", until: `(?s)jam.*B7`},
	{remark: "Each peer can verify the whole history by itself.", who: "ben", line: "aergo verify --full"},
}

// networkDemo is a run of networkScript. Its servers run in this process, so none can outlive it.
type networkDemo struct {
	a       *command.Context
	dir     string
	link    string            // of the last invitation
	servers map[string]func() // stops the server of a person
}

func playNetworkDemo(a *command.Context, dir string) error {
	d := &networkDemo{a: a, dir: dir, servers: map[string]func(){}}
	defer func() {
		for _, stop := range d.servers {
			stop()
		}
	}()
	var steps []demoJSON
	for _, step := range networkScript {
		line := strings.Replace(step.line, demoLink, d.link, 1)
		sayDemoStep(a, step.remark, step.who, line)
		output, err := d.play(step, line)
		if a.Ctx.Err() != nil {
			return a.Ctx.Err()
		}
		if err != nil {
			return err
		}
		a.Say("%s", output)
		steps = append(steps, demoJSON{Command: line, Output: output})
	}
	return a.Document(steps)
}

// play runs the command line of a step, and returns its output.
func (d *networkDemo) play(step networkStep, line string) (string, error) {
	if err := os.MkdirAll(filepath.Join(d.dir, step.who), 0o700); err != nil {
		return "", fmt.Errorf("making a folder for the demo: %w", err)
	}
	if line == "kill %1" {
		d.servers[step.who]()
		delete(d.servers, step.who)
		return "", nil
	}
	if line, isServer := strings.CutSuffix(line, " &"); isServer {
		return d.startServer(step.who, line)
	}

	expected := regexp.MustCompile(step.until)
	for began := time.Now(); ; {
		var told strings.Builder
		status := d.runAs(d.a.Ctx, step.who, line, &told, &told)
		output := told.String()
		if status == 0 && expected.MatchString(output) {
			if _, rest, isInvitation := strings.Cut(output, "aergo clone "); isInvitation {
				d.link, _, _ = strings.Cut(rest, "\n")
			}
			return output, nil
		}
		if status != 0 || time.Since(began) > demoTimeout || !notify.Sleep(d.a.Ctx, 100*time.Millisecond) {
			return "", fault.New(fault.Bug, "", "the demo's command %q has another result than expected:\n%s", step.line, output)
		}
	}
}

// runAs runs a command line with the keys of a person, and in their ledger if they have one.
func (d *networkDemo) runAs(ctx context.Context, who, line string, stdout, stderr io.Writer) int {
	home := filepath.Join(d.dir, who)
	folder := filepath.Join(home, "shop")
	if _, err := os.Stat(folder); err != nil {
		folder = home
	}
	args := append([]string{"aergo", "-C", folder}, human.ShellWords(line)[1:]...)
	return Run(ctx, args, strings.NewReader(""), stdout, stderr, demoEnv(d.a, home))
}

// startServer starts a person's server, and returns what that prints when its ports are open.
func (d *networkDemo) startServer(who, line string) (string, error) {
	ctx, cancel := context.WithCancel(d.a.Ctx)
	printed, ended := make(firstWrite, 1), make(chan struct{})
	var log strings.Builder
	go func() {
		defer close(ended)
		d.runAs(ctx, who, line, printed, &log)
	}()
	d.servers[who] = func() {
		cancel()
		<-ended
	}
	select {
	case output := <-printed:
		return output, nil
	case <-ended:
		return "", fault.New(fault.AddressUnusable, "", "a server of the demo has not started: %s", log.String())
	}
}

// firstWrite is a writer that passes on its first write, and discards the others.
type firstWrite chan string

func (w firstWrite) Write(p []byte) (int, error) {
	select {
	case w <- string(p):
	default:
	}
	return len(p), nil
}
