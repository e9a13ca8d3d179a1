package cli

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// paySource shows each reader the names, and the amounts only to those who may do what the owner may.
const paySource = `DIALECT 2;
CREATE TABLE salary (id INTEGER PRIMARY KEY, name TEXT, amount INTEGER);
READ RULE ON salary (name) FOR PUBLIC;
READ RULE ON salary FOR OWNER;
`

// TestRightsUnderValidators gives and takes random roles in a team's ledger that has read rules, and whose main three validators make.
// After each change the person tries to read, write, change a schema and merge, at a random validator: by a command, over HTTP, and
// by replication. A token does the same at the SQL port. What the model allows must work. All else must fail, and change nothing.
func TestRightsUnderValidators(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	v := &validatedTeam{peerNetwork: newPeerNetwork(t), random: rand.New(rand.NewPCG(seed.New(t), 0))}
	v.found()
	for range 12 {
		m := v.members[v.random.IntN(len(v.members))]
		v.changeRole(m)
		v.probeCommands(m)
		v.probeServer(m)
		v.probeToken()
		v.compareRows()
	}
	v.anyValidator().must("verify", "--full")
}

// teamMember is the model of a person's or a token's rights.
type teamMember struct {
	name  string
	roles map[string]bool
}

func (m *teamMember) reads() bool      { return m.roles["reader"] || m.roles["writer"] || m.roles["admin"] }
func (m *teamMember) seesAll() bool    { return m.roles["admin"] }
func (m *teamMember) writesRows() bool { return m.roles["editor"] || m.roles["admin"] }
func (m *teamMember) alters() bool     { return m.roles["admin"] }

type validatedTeam struct {
	*peerNetwork
	random     *rand.Rand
	founder    *networkPeer // has everybody's key, and the first validator
	sqlAddress string       // of that validator

	members []*teamMember
	token   *teamMember
	secret  string
	rows    []string // that item must have
	numbers int
}

func (v *validatedTeam) anyValidator() *networkPeer { return v.peers[v.random.IntN(len(v.peers))] }

func (v *validatedTeam) newNumber() string {
	v.numbers++
	return strconv.Itoa(v.numbers)
}

func (v *validatedTeam) found() {
	f := v.add()
	v.founder = f
	if err := os.WriteFile(f.path("pay.sql"), []byte(paySource), 0o600); err != nil {
		v.t.Fatal(err)
	}
	if err := os.WriteFile(f.path("item.csv"), []byte("id,note\n0,first\n"), 0o600); err != nil {
		v.t.Fatal(err)
	}
	v.rows = []string{"0"}
	f.must("init", "shop")
	f.must("import", "../item.csv", "--primary-key", "id", "--yes")
	f.must("deploy", "../pay.sql", "--yes")
	f.must("sql", "INSERT INTO salary VALUES (1, 'ann', 900)")
	f.must("share", "pay", "--yes")
	for _, name := range []string{"ben", "cat"} {
		f.must("key", "new", name)
		f.must("identity", "add", name, name)
		v.members = append(v.members, &teamMember{name, map[string]bool{}})
	}
	v.secret = tokenSecret.FindStringSubmatch(f.must("token", "new", "app", "--call", "item.*"))[1]
	v.token = &teamMember{"app", map[string]bool{"writer": true}}

	for range 2 {
		p := v.add()
		if err := os.Symlink(f.path("keys"), p.path("keys")); err != nil {
			v.t.Fatal(err)
		}
		p.must("clone", f.path("shop"), "shop")
	}
	v.sqlAddress = net.JoinHostPort("127.0.0.1", must(freePort()))
	flags := map[*networkPeer][]string{f: {"--sql", v.sqlAddress}}
	var names []string
	for _, p := range v.peers {
		p.start(flags[p]...)
		f.must("identity", "add", p.name, p.path("shop", ".aergo", "machine"))
		f.must("grant", "machine", "--to", p.name, "--disclose")
		f.must("peers", "add", p.name, p.name, p.Clone)
		names = append(names, p.name)
	}
	f.must("branch", "protect", "--producers", strings.Join(names, ","))
	v.awaitDirectory()
}

// awaitDirectory waits until all validators know the newest roles.
func (v *validatedTeam) awaitDirectory() {
	v.eventually(func() error {
		for _, p := range v.peers[1:] {
			if p.ask("dd", "log", "--json").stdout != v.founder.ask("dd", "log", "--json").stdout {
				return fmt.Errorf("%s lacks changes of the directory", p.name)
			}
		}
		return nil
	})
}

// changeRole gives or takes one role of a person, and often the role editor of the token.
func (v *validatedTeam) changeRole(m *teamMember) {
	roles := []string{"editor", "admin"}
	if !m.roles["admin"] { // an admin stays a writer
		roles = append(roles, "writer")
	}
	role := "writer"
	if m.roles["writer"] {
		role = roles[v.random.IntN(len(roles))]
	}
	v.toggle(m, role)
	if role == "editor" && !m.writesRows() { // a former editor is a reader, unless they are an admin
		m.roles["writer"], m.roles["reader"] = false, true
	}
	if v.random.IntN(3) == 0 {
		v.toggle(v.token, "editor")
	}
	v.awaitDirectory()
}

func (v *validatedTeam) toggle(m *teamMember, role string) {
	if m.roles[role] {
		v.founder.must("revoke", role, "--from", m.name)
	} else {
		v.founder.must("grant", role, "--to", m.name)
	}
	m.roles[role] = !m.roles[role]
	m.roles["editor"] = m.roles["editor"] && m.roles["writer"]
}

// judge runs a command as a person, and ends the test unless it has the result that the model expects. It returns allowed.
func (v *validatedTeam) judge(allowed bool, at *networkPeer, m *teamMember, args ...string) (commandResult, bool) {
	v.t.Helper()
	r := at.run(append(args, "--key", m.name)...)
	isRefused := r.status == statusDenied || r.status == statusRefused
	if allowed && r.status != 0 || !allowed && !isRefused {
		v.t.Fatalf("%s has the roles %v, so this is allowed: %t\naergo %s\n%s%s", m.name, m.roles, allowed, strings.Join(args, " "), r.stdout, r.stderr)
	}
	return r, allowed
}

func (v *validatedTeam) addRow(write func(id string) bool) {
	if id := v.newNumber(); write(id) {
		v.rows = append(v.rows, id)
	}
}

// probeCommands works in the folder of a validator.
func (v *validatedTeam) probeCommands(m *teamMember) {
	at := v.anyValidator()
	try := func(allowed bool, args ...string) bool {
		_, isDone := v.judge(allowed, at, m, args...)
		return isDone
	}
	v.addRow(func(id string) bool { return try(m.writesRows(), "sql", "INSERT INTO item (id) VALUES ("+id+")") })
	try(m.alters(), "sql", "ALTER TABLE salary ADD COLUMN c"+v.newNumber()+" TEXT", "--yes")
	v.addRow(func(id string) bool {
		at.must("branch", "topic"+id)
		at.must("sql", "INSERT INTO item (id) VALUES ("+id+")", "--branch", "topic"+id)
		return try(m.alters(), "merge", "topic"+id)
	})
}

// probeServer uses the HTTP API and the replication protocol of a validator.
func (v *validatedTeam) probeServer(m *teamMember) {
	server := v.anyValidator().Clone
	read, isRead := v.judge(m.reads(), v.founder, m, "query", "SELECT name, amount FROM salary", "--format", "csv", "--server", server)
	if isRead && (!strings.Contains(read.stdout, "ann,") || strings.Contains(read.stdout, "900") != m.seesAll()) {
		v.t.Fatalf("%s has the roles %v, and reads:\n%s", m.name, m.roles, read.stdout)
	}
	v.addRow(func(id string) bool {
		_, isDone := v.judge(m.writesRows(), v.founder, m, "call", "item.add_item", "id="+id, "--server", server)
		return isDone
	})
	v.judge(m.seesAll(), v.founder, m, "clone", server, v.founder.path("clone"+v.newNumber()))
}

func (v *validatedTeam) probeToken() {
	ctx := v.t.Context()
	conn, err := pgx.Connect(ctx, fmt.Sprintf("postgres://app:%s@%s/shop?sslmode=disable", v.secret, v.sqlAddress))
	if err != nil {
		v.t.Fatal(err)
	}
	defer conn.Close(ctx)
	var amount *int64
	if err := conn.QueryRow(ctx, "SELECT amount FROM pay.salary").Scan(&amount); err != nil || amount != nil {
		v.t.Fatalf("the token reads the amount %v, with the error %v", amount, err)
	}
	v.addRow(func(id string) bool {
		_, err := conn.Exec(ctx, "INSERT INTO item.item (id) VALUES ("+id+")")
		isRefused := err != nil && strings.Contains(err.Error(), "SQLSTATE 42501")
		if v.token.writesRows() && err != nil || !v.token.writesRows() && !isRefused {
			v.t.Fatalf("the token has the roles %v, and its INSERT has the error %v", v.token.roles, err)
		}
		return err == nil
	})
}

// compareRows waits until each validator has exactly the rows that were allowed.
func (v *validatedTeam) compareRows() {
	v.eventually(func() error {
		for _, p := range v.peers {
			rows, err := p.column("SELECT id FROM item ORDER BY id", "--at", "main~0")
			if err != nil {
				return err
			}
			if !slices.Equal(rows, v.rows) {
				return fmt.Errorf("%s has the rows %v, want %v", p.name, rows, v.rows)
			}
		}
		return nil
	})
}
