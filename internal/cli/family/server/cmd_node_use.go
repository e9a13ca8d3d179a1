package server

import (
	"encoding/json"
	"errors"
	"os"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/horde"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// leastReserved is the smallest default of the bytes that a job reserves. A busy ledger has logs of some 100 MB.
const leastReserved = 250e6

type usedJSON struct {
	Nodes   []string `json:"nodes"` // the addresses for aergo clone
	Standby string   `json:"standby,omitempty"`
	Hooks   []string `json:"hooks,omitempty"`
}

// nodeUse gives the named nodes their rights in this ledger, takes them from the hub's other nodes, and offers the job.
func nodeUse(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	id, copies := r.Ledger().ID(), c.Int("copies")
	if copies < 0 || copies > horde.MostCopies || c.Bool("failover") && copies < 2 {
		return fault.New(fault.InvalidFlagValue, "--copies 3", "--copies must be from 0 to %d, and at least 2 with --failover", horde.MostCopies)
	}
	return atHub(a, key, dd.Writer, func(hub horde.Hub, t horde.Tables) error {
		if copies == 0 {
			if err := hub.Call(a.Ctx, "withdraw", map[string]any{"ledger": id.String()}); err != nil {
				return err
			}
			if done, err := trustNodes(a, r, t, nil, false); done || err != nil {
				return err
			}
			a.Done("The nodes no longer replicate this ledger, and will delete it in a day.")
			return a.Document(usedJSON{Nodes: []string{}})
		}
		named, err := namedNodes(c, r, t)
		if err != nil {
			return err
		}
		if err := isClient(a, hub); err != nil { // before any node gets a role
			return err
		}
		if err := hub.MayOffer(a.Ctx, r); err != nil {
			return err
		}
		args, handed, err := nodeJob(a, c, r, named)
		if err != nil {
			return err
		}
		if done, err := trustNodes(a, r, t, named, c.Bool("failover")); done || err != nil {
			return err
		}
		if err := hub.Call(a.Ctx, "offer", args); err != nil {
			return err
		}
		if t, err = horde.Read(a.Ctx, hub.Repository); err != nil {
			return err
		}
		return sayPlaced(a, t, id, handed)
	})
}

// isClient fails unless the user may offer jobs to a hub.
func isClient(a *command.Context, hub horde.Hub) error {
	account, err := hub.Ledger().AccountFor(hub.Client.Key)
	if err != nil {
		return err
	}
	_, contract, err := hub.Ledger().Contract("main", horde.Contract)
	if err != nil || contract.Owner == account {
		return err
	}
	if is, err := roles.Holds(a.Ctx, sending.Ahead(a, hub.Repository, "main"), "main", horde.Contract, "client", account); is || err != nil {
		return err
	}
	return fault.New(fault.NodeNotAdmitted, "Send these commands to the owner of the hub:\naergo grant writer --to "+string(account)+" --branch main\naergo grant client --contract horde --to "+string(account), "you are not a client of this hub (the ledger that assigns ledgers to nodes)")
}

// namedNodes returns the nodes of --nodes.
func namedNodes(c *ucli.Context, r *repo.Repository, t horde.Tables) (list []horde.Member, err error) {
	joined := slices.DeleteFunc(slices.Clone(t.Members), func(m horde.Member) bool { return m.Address == "" })
	names := slicesx.Map(joined, func(m horde.Member) string { return human.Clean(m.Name) })
	if !c.IsSet("nodes") {
		d, err := r.Ledger().DirectoryHead()
		if err == nil && (!d.Public || c.Bool("failover") || c.Bool("hooks")) {
			err = fault.New(fault.InvalidJob, "Name the nodes that you trust: --nodes "+strings.Join(names, ","), "a private ledger, failover and hooks require that you name the nodes that may hold the ledger")
		}
		return nil, err
	}
	for _, name := range slices.Compact(slices.Sorted(strings.SplitSeq(c.String("nodes"), ","))) {
		i := slices.Index(names, name)
		if i < 0 {
			return nil, fault.New(fault.InvalidJob, "Its nodes: "+strings.Join(names, ", "), "no node %q has joined this hub", name)
		}
		list = append(list, joined[i])
	}
	if c.Bool("failover") && len(list) > dd.MaxStandbys {
		return nil, fault.New(fault.InvalidJob, "Name fewer nodes.", "a branch has at most %d standbys", dd.MaxStandbys)
	}
	return list, nil
}

func accountsOfNodes(list []horde.Member) []objectstore.Account {
	return slicesx.Map(list, func(m horde.Member) objectstore.Account { return m.Account })
}

// nodeJob returns the arguments of horde.offer.
func nodeJob(a *command.Context, c *ucli.Context, r *repo.Repository, named []horde.Member) (args map[string]any, handed []horde.DelegatedHook, err error) {
	address := ""
	if a.Forwarded != nil {
		address = a.Forwarded.CloneAddress
	}
	if address == "" && c.Bool("failover") {
		return nil, nil, fault.New(fault.InvalidJob, "Start aergo serve here, and run the command again.", "a standby monitors the producer's server in order to take over when it fails, but no server is running in this folder")
	}
	if address == "" {
		if address, _ = places.RemoteOr(a, ""); !command.IsServer(address) { // a missing remote gets this message, too
			return nil, nil, fault.New(fault.InvalidJob, "Start aergo serve here, or push the ledger to a host.", "the nodes have no address from which they could fetch this ledger")
		}
	}
	bytes := max(leastReserved, 4*tenant.SizeOf(metadir.Path(r.Dir(), "")))
	if c.IsSet("reserve") {
		if bytes, err = parseSize(c, "reserve"); err != nil {
			return nil, nil, err
		}
	}
	if c.Bool("hooks") {
		if handed, err = handedHooks(r); err != nil {
			return nil, nil, err
		}
	}
	hooks, err := horde.EncryptHooks(handed, named)
	nodes, e := json.Marshal(accountsOfNodes(named))
	return map[string]any{
		"ledger": r.Ledger().ID().String(), "address": address, "bytes": bytes, "copies": c.Int("copies"), "nodes": string(nodes), "standby": ledger.Rank(c.Bool("failover")), "hooks": hooks,
	}, handed, errors.Join(err, e)
}

// handedHooks returns the hooks that a node can run. A hook without calls would do its work once on each node.
func handedHooks(r *repo.Repository) (list []horde.DelegatedHook, err error) {
	dir := metadir.Path(r.Dir(), "")
	all, err := hook.List(dir)
	if err != nil {
		return nil, err
	}
	for _, h := range all {
		if !h.Sandboxed() || !h.Signs {
			continue
		}
		t, err := token.Get(token.Folder(dir), h.Name)
		if err != nil {
			return nil, err
		}
		in, err := os.Open(h.Module())
		if err != nil {
			return nil, fault.New(fault.FileAccess, "", "the module of hook %s cannot be read: %w", h.Name, err)
		}
		module, err := files.NameOf(in)
		if err = errors.Join(err, in.Close()); err != nil {
			return nil, err
		}
		if ok, err := r.As(objectstore.Account(h.Account)).Node(nil).Names(module.Name); err != nil {
			return nil, err
		} else if !ok {
			return nil, fault.New(fault.InvalidJob, "aergo put "+human.ShellWord(h.Program[0])+" /hooks/", "the nodes get the module of hook %s from the ledger, and the ledger does not have this file", h.Name)
		}
		if s := hook.StateOf(dir, h); s.Failures == 0 { // the nodes need not look at what is done
			h.After = s.Last
		}
		h.Folder, h.Program[0] = "", ""
		list = append(list, horde.DelegatedHook{Ledger: r.Ledger().ID(), Hook: h, Module: module.Name.String(), Calls: t.Calls, Seed: t.Key.Seed()})
	}
	if len(list) == 0 {
		return nil, fault.New(fault.InvalidJob, "aergo on EVENT --call CONTRACT.ACTION -- FILE.wasm", "this ledger has no hook that is a WebAssembly module and makes calls, and nodes can run only such hooks")
	}
	return list, nil
}

// trustNodes changes the directory, so that of the hub's nodes exactly the named ones read, and perhaps stand by. A node that has
// taken over, or is a validator, keeps its role. If others must sign first, it returns done.
func trustNodes(a *command.Context, r *repo.Repository, t horde.Tables, named []horde.Member, standby bool) (done bool, err error) {
	l, trusted := r.Ledger(), accountsOfNodes(named)
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	if standby && state.HasValidators() {
		return false, fault.New(fault.InvalidJob, "Leave out --failover.", "validators make the directory, so no node can take it over")
	}
	main, err := l.Branch("main")
	if err != nil {
		return false, err
	}
	registered, _, err := state.Branch(main.ID)
	if err != nil {
		return false, err
	}
	producers := append(slices.Clone(state.Validators()), state.Producer(), registered.Producer)
	if main.Protection != nil {
		producers = append(producers, main.Protection.Council...)
	}
	var grants, revokes []dd.Change
	for _, m := range t.Members {
		switch is, err := state.IsMachine(m.Account); {
		case err != nil:
			return false, err
		case !is && slices.Contains(trusted, m.Account):
			grants = append(grants, dd.Grant{Role: dd.Machine, Pattern: "*", Account: m.Account})
		case is && m.Address != "" && !slices.Contains(trusted, m.Account) && !slices.Contains(producers, m.Account):
			revokes = append(revokes, dd.Revoke{Role: dd.Machine, Pattern: "*", Account: m.Account})
		}
	}
	if done, err := rights.Changes(a, r, grants); done || err != nil {
		return done, err
	}
	wanted := func(now []objectstore.Account, producer objectstore.Account) (list []objectstore.Account, same bool) {
		list = slices.DeleteFunc(slices.Clone(now), func(s objectstore.Account) bool { return t.Member(s).Address != "" })
		if standby {
			list = slices.DeleteFunc(append(list, trusted...), func(s objectstore.Account) bool { return s == producer })
		}
		return list, slices.Equal(slices.Sorted(slices.Values(list)), slices.Sorted(slices.Values(now)))
	}
	var p ledger.Protection
	if main.Protection != nil {
		p = *main.Protection
	}
	var same bool
	if p.Standbys, same = wanted(p.Standbys, registered.Producer); !same {
		p.Producer, p.Policy = "", ""
		protect, err := change.Protection(l, "main", p)
		if err != nil {
			return false, err
		}
		if done, err := rights.Change(a, r, protect); done || err != nil {
			return done, err
		}
	}
	now, err := state.Standbys()
	if err != nil {
		return false, err
	}
	if list, same := wanted(now, state.Producer()); !same {
		direct, err := change.DirectoryProducer(l, state.Producer(), list, "")
		if err != nil {
			return false, err
		}
		revokes = slices.Insert(revokes, 0, dd.Change(direct))
	}
	return rights.Changes(a, r, revokes)
}

// sayPlaced prints where a ledger goes.
func sayPlaced(a *command.Context, t horde.Tables, id objectstore.Hash, handed []horde.DelegatedHook) error {
	j := usedJSON{Nodes: []string{}, Hooks: slicesx.Map(handed, func(h horde.DelegatedHook) string { return h.Hook.Name })}
	var lines [][]string
	for rank, account := range horde.Place(t.Members, t.Jobs)[id] {
		m, does := t.Member(account), "replica"
		at, err := m.At(id)
		if err != nil {
			continue // other nodes put it out
		}
		if rank == 0 && a.Flags.Bool("failover") {
			j.Standby, does = m.Name, does+", standby"
		}
		if rank < horde.HookCopies && len(handed) > 0 {
			does += ", hooks " + strings.Join(j.Hooks, " ")
		}
		j.Nodes, lines = append(j.Nodes, at.String()), append(lines, []string{"  " + human.Clean(m.Name), does, "aergo clone " + at.String()})
	}
	wanted := a.Flags.Int("copies")
	if a.Flags.IsSet("nodes") && !a.Flags.IsSet("copies") { // the user cannot expect more replicas than they have named nodes
		wanted = min(wanted, len(strings.Split(a.Flags.String("nodes"), ",")))
	}
	if len(lines) < wanted {
		a.LeftUndone("Only %d of %d replicas found a node with enough space. The others are created when more nodes join.", len(lines), wanted)
	}
	a.Done("%s will keep this ledger.", human.Plural(len(lines), "node"))
	a.Columns(lines)
	return a.Document(j)
}
