package cli

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strings"
	gosync "sync"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/gossip"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// mostPeers is how many peers of the directory a copy connects to. Gossip reaches all copies although each knows few.
const mostPeers = 8

func (a *app) banCommand() *ucli.Command {
	return &ucli.Command{
		Name: "ban", Usage: "neither ask nor answer an account", ArgsUsage: "[WHO]", Category: "trust", Action: a.inRepo(a.ban),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "end", Usage: "answer WHO again"}},
	}
}

func (a *app) ban(c *ucli.Context, r *repo.Repository) error {
	list, err := gateway.Banned(r.Dir())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		for _, who := range list {
			a.Say("%s", a.WhoFull(who))
		}
		return a.document(append([]objectstore.Account{}, list...))
	}
	who, err := a.accountOf(c.Args().First())
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(known objectstore.Account) bool { return known == who })
	text := "This copy answers %s again."
	if !c.Bool("end") {
		list, text = append(list, who), "This copy neither asks nor answers %s."
	}
	if err := gateway.Ban(r.Dir(), list); err != nil {
		return err
	}
	if a.far != nil && a.far.follows != nil {
		a.far.follows.refresh()
	}
	a.Done(text, a.Who(who))
	state, err := r.Ledger().DD().Head()
	if err == nil && state.Public() && !c.Bool("end") {
		a.Say("  The ledger is public, so anybody can still read it without a key.")
	}
	return err
}

func (a *app) followCommand() *ucli.Command {
	return &ucli.Command{
		Name: "follow", Usage: "keep this copy and another one alike", ArgsUsage: "[NAME|SOURCE]", Category: "work", Action: a.inRepo(a.follow),
		Flags: []ucli.Flag{&ucli.BoolFlag{Name: "end", Usage: "do not follow that copy any more"}},
	}
}

// follow marks a copy as followed. The process that serves the repository does the syncing: a daemon, or else this command.
func (a *app) follow(c *ucli.Context, r *repo.Repository) error {
	is, err := a.followed(c.Args().First(), !c.Bool("end"))
	if err != nil {
		return err
	}
	if c.Bool("end") {
		a.Done("This copy does not follow %s any more.", is.Name)
	}
	if a.far != nil {
		if a.far.follows == nil {
			return fault.New(fault.InvalidArgument, "aergo clone ADDRESS DIR && cd DIR && aergo follow", "a host of many ledgers follows no other copies")
		}
		if a.far.follows.refresh(); !c.Bool("end") {
			a.Done("This copy follows %s.", is.Name)
			a.Next("aergo sync")
		}
		return nil
	}
	if c.Bool("end") {
		return nil
	}
	dir := r.Dir()
	if err := a.close(); err != nil {
		return err
	}
	set, err := readSettings(dir)
	if err != nil {
		return err
	}
	set.Serve.Listen = "off"
	s := a.serving(dir, set)
	s.follows = is.Name
	return a.serveOne(dir, s)
}

// followed changes whether a copy is followed. given is its name or its address; a new address gets the name of its host.
func (a *app) followed(given string, follow bool) (is remote, err error) {
	list, err := a.readRemotes()
	if err != nil {
		return is, err
	}
	given = cmp.Or(given, usualRemote)
	i := slices.IndexFunc(list, func(r remote) bool { return r.Name == given || r.Address == given })
	if i < 0 {
		if !follow || !strings.Contains(given, "://") {
			return is, fault.New(fault.NoRemote, "aergo remote lists the copies. To follow another one: aergo follow ADDRESS", "there is no copy %s", human.Clean(given))
		}
		at, err := sync.ParseAddress(given)
		if err != nil {
			return is, err
		}
		u, err := url.Parse(at.URL)
		if err != nil {
			return is, err
		}
		name := u.Hostname()
		for n := 2; slices.ContainsFunc(list, func(r remote) bool { return r.Name == name }); n++ {
			name = u.Hostname() + "-" + string(rune('0'+n%10))
		}
		i, list = len(list), append(list, remote{Name: name, Address: at.String()})
	}
	if follow && !strings.Contains(list[i].Address, "://") {
		return is, fault.New(fault.NoRemote, "Run there: aergo serve. Then: aergo remote add "+list[i].Name+" ADDRESS", "only a server can be followed, and %s is a folder or a file", human.Clean(list[i].Address))
	}
	list[i].Followed = follow
	return list[i], a.setRemotes(list)
}

// following keeps the links of an open repository to the copies that it follows.
type following struct {
	repo *repo.Repository
	key  crypto.Signer // nil: anonymous
	own  sync.Pin      // of this server
	near *gossip.List  // the user's other machines
	log  *slog.Logger
	ctx  context.Context

	mu    gosync.Mutex
	links map[string]*following1 // by address
	ended gosync.WaitGroup

	unfollowed error // why the last refresh could not start all links
}

// following1 is the link to one copy.
type following1 struct {
	remote
	*sync.Link
	end context.CancelFunc
}

// run follows until ctx ends.
func (f *following) run(ctx context.Context) {
	f.mu.Lock()
	f.ctx, f.links = ctx, map[string]*following1{}
	f.mu.Unlock()
	appointed := make(chan struct{}, 1)
	f.ended.Go(func() { f.watchDirectory(ctx, appointed) })
	for {
		f.refresh()
		select {
		case <-time.After(time.Minute):
		case <-appointed: // new producers get their blocks and the directory through these links
		case <-f.near.Changed():
		case <-ctx.Done():
			f.ended.Wait()
			return
		}
	}
}

// watchDirectory signals each new directory block, until ctx ends.
func (f *following) watchDirectory(ctx context.Context, changed chan<- struct{}) {
	for last := (objectstore.Hash{}); ; {
		moved := f.repo.Node(nil).Moved()
		if state, err := f.repo.Ledger().DD().Head(); err == nil && state.Block().ID != last {
			last = state.Block().ID
			select {
			case changed <- struct{}{}:
			default:
			}
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		}
	}
}

// refresh starts and stops links after the list of followed copies has changed.
func (f *following) refresh() {
	wanted, err := f.wanted()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unfollowed = nil; err != nil {
		f.unfollowed = health.Failure("reading the remotes to follow", err)
		return
	}
	if f.ctx == nil || f.ctx.Err() != nil {
		return
	}
	for address, l := range f.links {
		if _, ok := wanted[address]; !ok {
			l.end()
			delete(f.links, address)
		}
	}
	for address, r := range wanted {
		if f.links[address] != nil {
			continue
		}
		at, err := sync.ParseAddress(address)
		if err != nil {
			f.unfollowed = errors.Join(f.unfollowed, health.Failure("following "+r.Name, err))
			continue
		}
		ctx, end := context.WithCancel(f.ctx)
		client := &sync.Client{Address: at, Key: f.key}
		l := &following1{r, f.repo.Node(f.key).Follow(client, func(did repo.Pushed) { f.tell(r.Name, did) }), end}
		f.links[address] = l
		f.ended.Go(func() {
			defer client.Close()
			l.Run(ctx)
		})
	}
}

// wanted gives the copies to follow by their addresses: those that the user chose, his other machines, and then some peers
// of the directory.
func (f *following) wanted() (map[string]remote, error) {
	list, err := readRemotes(f.repo.Dir())
	if err != nil {
		return nil, err
	}
	wanted := map[string]remote{}
	for _, r := range list {
		if r.Followed {
			r.chosen = true
			wanted[r.Address] = r
		}
	}
	machine, err := repo.MachineKey(f.repo.Dir())
	if err != nil {
		return nil, err
	}
	own := []objectstore.Account{keys.Account(machine)}
	if f.key != nil {
		own = append(own, keys.Account(f.key))
	}
	with, err := partners(f.repo, own...)
	if err != nil {
		return nil, err
	}
	living := f.near.Living()
	if len(wanted)+len(living)+len(with) == 0 {
		return wanted, nil
	}
	banned, err := gateway.Banned(f.repo.Dir())
	if err != nil {
		return nil, err
	}
	l := f.repo.Ledger()
	for _, m := range living {
		address := sync.Address{URL: m.URL + "/" + l.ID().String(), Ledger: l.ID(), Server: m.Pin}
		_, name, _ := strings.Cut(m.URL, "://")
		if m.URL != "" && len(wanted) < mostPeers && !slices.Contains(banned, m.Account) {
			wanted[address.String()] = remote{Name: name, Address: address.String(), Followed: true, member: true}
		}
	}
	peers, err := l.Peers()
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(peers, func(p, q dd.Peer) int {
		return ledger.Rank(slices.Contains(with, q.Account)) - ledger.Rank(slices.Contains(with, p.Account))
	})
	for _, p := range peers {
		address, err := addressOf(p, f.repo)
		if err != nil || address.Server == f.own || slices.Contains(banned, p.Account) {
			continue // the peer has no address, or is this machine
		}
		if slices.ContainsFunc(slices.Collect(maps.Keys(wanted)), func(known string) bool { return strings.HasPrefix(known, address.URL) }) {
			continue
		}
		if len(wanted) < mostPeers {
			wanted[address.String()] = remote{Name: p.Name, Address: address.String(), Followed: true}
		}
	}
	return wanted, nil
}

// addressOf gives the address of a peer with the pin of its key.
func addressOf(p dd.Peer, r *repo.Repository) (at sync.Address, err error) {
	if len(p.Addresses) == 0 {
		return at, fault.New(fault.NoSuchEntry, "", "peer %s has no address, so this copy cannot connect to it", p.Name)
	}
	if at, err = sync.ParseAddress(p.Addresses[0]); err != nil {
		return at, err
	}
	at.Ledger = r.Ledger().ID()
	descriptor, err := sign.ParseDescriptor(p.Descriptor)
	if err != nil {
		return at, err
	}
	at.Server, err = sync.PinOfKey(descriptor.Keys()[0])
	return at, err
}

// tell logs the changes that arrived through a link.
func (f *following) tell(name string, did repo.Pushed) {
	for _, b := range did.Branches {
		switch {
		case b.Refused != nil:
			f.log.Warn("a branch did not move", "from", name, "branch", b.Name, "error", b.Refused)
		case b.Head != b.Before:
			f.log.Info("came", "from", name, "branch", b.Name, "blocks", b.Blocks, "head", b.Head.Short())
		}
	}
	for _, b := range did.Sent {
		if b.Err == nil {
			f.log.Info("sent", "to", name, "branch", b.Name, "head", b.Head.Short())
		}
	}
	for _, answer := range did.Answers {
		switch {
		case answer.Err != nil:
			f.log.Warn("a request was refused", "by", name, "request", answer.Summary.Text, "error", answer.Err)
		case !answer.Block.IsZero() && answer.Receipt.Status != sqlcontract.StatusOK:
			f.log.Warn("a call failed", "call", answer.Summary.Text, "error", sqlcontract.Explain(answer.Receipt), "block", answer.Block.Short())
		case answer.Ahead != nil:
			f.log.Warn("the answer to a call changed", "call", answer.Summary.Text, "answer", human.DiffersText(jsonview.DiffersOf(*answer.Ahead, answer.Receipt.Said)), "block", answer.Block.Short())
		}
	}
}

// sends tells whether requests are forwarded to their producers automatically, now or when a link reconnects.
func (f *following) sends() bool { return f != nil && (f.near != nil || len(f.all()) > 0) }

// connected tells whether a link has a connection now.
func (f *following) connected() bool {
	return slices.ContainsFunc(f.all(), func(l *following1) bool { return l.State().Connected })
}

// all returns the links, sorted by name.
func (f *following) all() []*following1 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.SortedFunc(maps.Values(f.links), func(a, b *following1) int { return cmp.Compare(a.Name, b.Name) })
}
