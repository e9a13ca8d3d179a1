package horde

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
	"github.com/aergo-git/aergo-git/sync"
)

// Contract is the name under which a hub deploys the template.
const Contract = "horde"

// The states of a Member.
const (
	In  = "in"  // it takes jobs
	Out = "out" // other nodes have seen it miss
)

// Member is a row of the table node.
type Member struct {
	Name    string              `json:"name"`
	Owner   string              `json:"owner"`
	Account objectstore.Account `json:"account"`
	State   string              `json:"state"`          // admitted, In, left or Out
	Until   time.Time           `json:"until,omitzero"` // when a node that is Out may join again
	Address string              `json:"address"`        // of the folder with its ledgers
	Lockbox string              `json:"-"`              // see EncryptHooks
	Store   int64               `json:"store"`          // bytes that it offers
	Blocks  int64               `json:"blocks"`         // that it holds, by its own word
	Used    int64               `json:"used"`           // bytes, by its own word
}

// At returns the address of a ledger on a node.
func (m Member) At(ledger objectstore.Hash) (sync.Address, error) {
	at, err := sync.ParseAddress(m.Address)
	at.URL, at.Ledger = at.URL+"/"+ledger.String(), ledger
	return at, err
}

// Job is a row of the table job.
type Job struct {
	Ledger  objectstore.Hash
	Client  objectstore.Account // of the hub; it has offered the job
	By      objectstore.Account // of the client's present keys, see dd.State.By
	Since   int64               // older jobs are placed first
	Address string              // from which nodes fetch
	Bytes   int64               // reserved on each node
	Copies  int
	Nodes   []objectstore.Account // that may have it; empty: all
	Standby bool                  // the first node takes over if Address does not answer
	Hooks   string                // see EncryptHooks
}

// Seen is what a witness has seen of a node in one round.
type Seen struct {
	Node   objectstore.Account `json:"node"`
	Asked  int                 `json:"asked"`
	Missed int                 `json:"missed"`
	Lag    int64               `json:"lag"` // most blocks that the node was behind the witness
	Why    string              `json:"why"` // of a miss
}

// Tables are the rows of a hub at one block.
type Tables struct {
	Round   time.Duration
	Members []Member // by name
	Jobs    []Job
	Reports []Seen // of the last freshRounds rounds
}

// Member returns the row of an account, or the zero Member.
func (t Tables) Member(account objectstore.Account) Member {
	return slicesx.Find(t.Members, func(m Member) bool { return m.Account == account })
}

// Read reads the tables at the head of main. It leaves out jobs that no node could do.
func Read(ctx context.Context, r *repo.Repository) (t Tables, err error) {
	head, err := r.Ledger().Resolve("main")
	if err != nil {
		return t, err
	}
	if _, _, err := r.Ledger().Contract(head.String(), Contract); err != nil {
		return t, fault.New(fault.NotAHub, "On the hub: aergo contract new horde && aergo deploy horde.sql", "this ledger is not a hub of nodes: %w (a ledger with the contract horde, which assigns ledgers to nodes)", err)
	}
	directory, err := r.Ledger().DD().Head()
	if err != nil {
		return t, err
	}
	each := func(sql string, scan func(*sqlcontract.Rows) error, args ...any) {
		if err != nil {
			return
		}
		var rows *sqlcontract.Rows
		if rows, err = r.Query(ctx, head.String(), sql, args...); err != nil {
			return
		}
		defer rows.Close()
		for err == nil && rows.Next() {
			err = scan(rows)
		}
		err = errors.Join(err, rows.Err())
	}
	var round int64
	each("SELECT round FROM horde.pace LIMIT 1", func(rows *sqlcontract.Rows) error { return rows.Scan(&round) })
	t.Round = time.Duration(min(max(round, 1000), 24*time.Hour.Milliseconds())) * time.Millisecond
	each("SELECT account, name, owner, state, until, address, lockbox, store, blocks, used FROM horde.node ORDER BY name LIMIT ?1", func(rows *sqlcontract.Rows) error {
		var m Member
		var account string
		var until int64
		err := rows.Scan(&account, &m.Name, &m.Owner, &m.State, &until, &m.Address, &m.Lockbox, &m.Store, &m.Blocks, &m.Used)
		if m.Account = objectstore.Account(account); m.State == Out {
			m.Until = time.UnixMilli(until).UTC()
		}
		t.Members = append(t.Members, m)
		return err
	}, MostNodes)
	each("SELECT ledger, client, since, address, bytes, copies, nodes, standby <> 0, hooks FROM horde.job LIMIT ?1", func(rows *sqlcontract.Rows) (err error) {
		var j Job
		var ledger, client, nodes string
		var standby int
		if err := rows.Scan(&ledger, &client, &j.Since, &j.Address, &j.Bytes, &j.Copies, &nodes, &standby, &j.Hooks); err != nil {
			return err
		}
		j.Client = objectstore.Account(client)
		if j.By, err = directory.By(j.Client); err != nil {
			return err
		}
		j.Ledger, err = objectstore.ParseHash(ledger)
		if j.Standby = standby != 0; err == nil && j.Ledger.String() == ledger && json.Unmarshal([]byte(nodes), &j.Nodes) == nil && len(j.Nodes) <= MostNodes {
			t.Jobs = append(t.Jobs, j)
		}
		return nil
	}, MostJobs)
	each("SELECT node, asked, missed, lag, why FROM horde.report WHERE at > ?1 LIMIT ?2", func(rows *sqlcontract.Rows) error {
		var s Seen
		var node string
		err := rows.Scan(&node, &s.Asked, &s.Missed, &s.Lag, &s.Why)
		s.Node = objectstore.Account(node)
		t.Reports = append(t.Reports, s)
		return err
	}, r.Ledger().Now().Add(-freshRounds*t.Round).UnixMilli(), MostNodes*MostNodes)
	return t, err
}

// Status is a node with its jobs, and with its health as other nodes have measured it.
type Status struct {
	Member
	Copies    int    `json:"copies"`
	Standbys  int    `json:"standbys"`
	Hooks     int    `json:"hooks"`     // ledgers whose hooks it runs
	Reserved  int64  `json:"reserved"`  // bytes of its jobs
	Witnesses int    `json:"witnesses"` // nodes that have asked it lately
	Asked     int    `json:"asked"`     // by each witness in its last round
	Missed    int    `json:"missed"`
	Lag       int64  `json:"lag"`           // most blocks that it was behind a witness
	Why       string `json:"why,omitempty"` // of a miss
}

// Health says in words whether a node works.
func (s Status) Health() string {
	switch {
	case s.State == Out:
		return strings.TrimSuffix("put out until "+s.Until.Format("2006-01-02 15:04 UTC")+": "+s.Why, ": ")
	case s.State != In:
		return s.State
	case s.Asked == 0:
		return "not asked yet"
	case s.Missed > 0:
		return fmt.Sprintf("missed %d of %d: %s", s.Missed, s.Asked, s.Why)
	}
	return fmt.Sprintf("answered %d of %[1]d", s.Asked)
}

// Size writes a number of bytes as sellers of disks do.
func Size(bytes int64) string {
	size, unit := float64(bytes)/1e6, 0
	for ; size >= 999.5 && unit < 3; unit++ {
		size /= 1000
	}
	return fmt.Sprintf("%.3g %cB", math.Ceil(size*100)/100, "MGTP"[unit])
}

// Status returns the status of each node.
func (t Tables) Status() []Status {
	list, of := make([]Status, len(t.Members)), map[objectstore.Account]*Status{}
	for i, m := range t.Members {
		list[i].Member, of[m.Account] = m, &list[i]
	}
	placed := Place(t.Members, t.Jobs)
	for _, j := range t.Jobs {
		for rank, account := range placed[j.Ledger] {
			s := of[account]
			s.Copies, s.Reserved = s.Copies+1, s.Reserved+j.Bytes
			if j.standsBy(rank) {
				s.Standbys++
			}
			if j.runsHooks(rank) {
				s.Hooks++
			}
		}
	}
	for _, seen := range t.Reports {
		if s := of[seen.Node]; s != nil {
			s.Witnesses, s.Asked, s.Missed, s.Lag = s.Witnesses+1, s.Asked+seen.Asked, s.Missed+seen.Missed, max(s.Lag, seen.Lag)
			if seen.Missed > 0 {
				s.Why = seen.Why
			}
		}
	}
	return list
}

// Hub is a replica of the hub's ledger, with a connection to the hub.
type Hub struct {
	*repo.Repository
	Client *sync.Client
}

// OpenHub opens the replica in a folder. If there is none, it makes one without history.
func OpenHub(ctx context.Context, dir string, c *sync.Client, o repo.Options) (h Hub, err error) {
	h.Client = c
	if h.Repository, _, err = repo.Clone(ctx, dir, c.Address.Ledger, c, repo.FetchOptions{Depth: repo.StateOnly, Branches: onlyMain.Branches}, o); !fault.Is(err, fault.AlreadyExists) {
		return h, err
	}
	if h.Repository, err = repo.Open(dir, o); err != nil {
		return h, err
	}
	if id := h.Ledger().ID(); !c.Address.Ledger.IsZero() && id != c.Address.Ledger {
		return h, errors.Join(fault.New(fault.NotANode, "Use another folder for another hub.", "this node belongs to the hub with the ledger %s, and a node can join only one hub", id), h.Close())
	}
	return h, nil
}

var onlyMain = repo.FetchOptions{Branches: []string{"main"}}

// Close closes the replica and the connection.
func (h Hub) Close() error {
	h.Client.Close()
	return h.Repository.Close()
}

// Call calls an action of the contract with the client's key, and waits for the answer. It leaves no request waiting here.
func (h Hub) Call(ctx context.Context, action string, args map[string]any) error {
	st, err := h.Ask(ctx, h.Client.Key, repo.Call{Contract: Contract, Action: action, Args: args, Branch: "main"}, "")
	if err == nil {
		_, err = h.Keep(st.Request)
	}
	if err != nil {
		return err
	}
	defer func() { _ = h.Drop(st.ID) }() // usually Push has dropped it
	did, err := h.Push(ctx, h.Client.Key, h.Client, nil, onlyMain)
	if err != nil {
		return err
	}
	for _, a := range did.Answers {
		switch {
		case a.Summary.Transaction != st.ID || a.Waiting:
		case a.Err != nil:
			return a.Err
		case a.Receipt.Status != sqlcontract.StatusOK:
			return fault.New(a.Receipt.Code, "", "%s", sqlcontract.Explain(a.Receipt))
		default:
			return nil
		}
	}
	return fault.New(fault.NotAHub, "Use the address of the server that makes the blocks of this ledger.", "%s did not run the call horde.%s", h.Client.Address.URL, action)
}
