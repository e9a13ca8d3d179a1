package cli

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
)

// This file has the probes: what a device or a token tries after a step, and how the result is compared with the model.

// probeAfter probes the person whom a step concerned and their tokens, a device that has lost its access, and often somebody else.
func (o *orgLife) probeAfter(concerned *orgAccount, l *orgLedger) {
	o.probeDevice(o.deviceOf(concerned), l)
	if o.oneIn(2) {
		other := oneOf(o, []*orgAccount{concerned, oneOf(o, o.members(everybody))})
		o.probeDevice(o.deviceOf(other), oneOf(o, o.ledgers))
	}

	isShutOut := func(d *orgDevice) bool { return d.isRemoved || d.person.hasLeft }
	shutOut := those(concerned.devices, isShutOut)
	if len(shutOut) == 0 {
		for _, person := range o.people {
			shutOut = append(shutOut, those(person.devices, isShutOut)...)
		}
	}
	if len(shutOut) > 0 {
		o.probeDevice(oneOf(o, shutOut), oneOf(o, o.ledgers))
	}

	drawn := oneOf(o, o.tokens)
	for _, token := range o.tokens {
		if token.holder == concerned || token == drawn {
			o.probeToken(token)
		}
	}
}

// probeDevice lets a device try everything in a ledger. Then the host must have exactly the changes that were allowed.
func (o *orgLife) probeDevice(d *orgDevice, l *orgLedger) {
	till, table := l.tables[0], o.tableToProbe(d, l)
	o.probeOverHTTP(d, l, table)

	if l.mayRead(d.signsFor()) {
		o.ensureClone(d, l)
	}
	if d.hasClone(l) {
		if isUnknown := slices.Index(l.tables, table) >= d.clones[l]; isUnknown {
			o.inClone(d, l, "pull")
		}
		o.probeInClone(d, l, table)
	} else {
		o.judge(false, o.run(d, "", "clone", o.addressOf(l), l.name))
	}

	o.checkTable(l, till)
	if table != till {
		o.checkTable(l, table)
	}
}

// tableToProbe returns a random table, more often a shared one. A clone that may not pull can try only the tables that it knows.
func (o *orgLife) tableToProbe(d *orgDevice, l *orgLedger) *orgTable {
	tables := l.tables
	if d.hasClone(l) && !l.mayRead(d.signsFor()) {
		tables = tables[:d.clones[l]]
	}
	shared := those(tables, func(t *orgTable) bool { return t.isTeams() })
	return oneOf(o, slices.Concat(tables, shared))
}

func (o *orgLife) probeOverHTTP(d *orgDevice, l *orgLedger, table *orgTable) {
	account := d.signsFor()
	onServer := func(args ...string) commandResult { return o.run(d, "", append(args, "--server", o.addressOf(l))...) }

	if read := onServer(queryOf(table)...); o.judge(l.mayRead(account), read) {
		o.compareRows(table, read.stdout)
	}
	o.addRow(l.tables[0], func(id string) bool { return o.judge(l.mayCall(account), onServer("call", "till.ring", "id="+id)) })
	if table.kind == importedTable {
		action := table.name + ".add_" + table.name
		o.addRow(table, func(id string) bool {
			return o.judge(l.mayEditAsSelf(account, table), onServer("call", action, "id="+id))
		})
	}
}

// probeInClone writes before it pulls, because a change of rights must also be valid for a clone that has not fetched it.
func (o *orgLife) probeInClone(d *orgDevice, l *orgLedger, table *orgTable) {
	account := d.signsFor()
	try := func(allowed bool, args ...string) bool { return o.judge(allowed, o.run(d, l.name, args...)) }

	writes := []func(){
		func() {
			o.addRow(l.tables[0], func(id string) bool { return try(l.mayCall(account), "call", "till.ring", "id="+id) })
		},
		func() {
			o.addRow(table, func(id string) bool { return try(l.mayEdit(account, table), "sql", insertInto(table, id)) })
		},
		func() {
			column := o.newName("column")
			if try(l.mayAlter(account, table), "sql", addColumn(table, column), "--yes") {
				table.columns = append(table.columns, column)
			}
		},
	}
	for _, i := range o.random.Perm(len(writes)) {
		writes[i]()
	}

	if o.oneIn(2) {
		return // the clone falls behind, and the tables of this person wait for a pull
	}
	o.probeInvitation(d, l)
	if try(l.mayRead(account), "pull") {
		d.notePull(l)
		o.compareRows(table, o.inClone(d, l, queryOf(table)...))
	}
}

func (o *orgLife) probeInvitation(d *orgDevice, l *orgLedger) {
	guest := o.newName("guest")
	isInvited := o.judge(l.isAdmin(d.signsFor()), o.run(d, l.name, "invite", guest))

	withdrawal := o.run(o.deviceOf(o.anyManager()), "", "remove", guest)
	if isInvited {
		o.succeeded(withdrawal)
	} else {
		o.refused(withdrawal, "has no access")
	}
}

// probeToken lets a token try everything at the SQL port, and read over HTTP.
func (o *orgLife) probeToken(token *orgToken) {
	l, isValid := token.ledger, !token.hasLeft
	o.probeStatus(token)

	url := fmt.Sprintf("postgres://%s:%s@%s/%s/%s?sslmode=disable", token.name, token.secret, o.sqlAddress, orgName, l.name)
	o.note("psql %s", url)
	conn, err := pgx.Connect(o.t.Context(), url)
	if !o.judgeSQL(isValid, err) {
		return
	}
	defer conn.Close(o.t.Context())
	try := func(allowed bool, statement string) bool {
		o.note("%s=> %s", token.name, statement)
		_, err := conn.Exec(o.t.Context(), statement)
		return o.judgeSQL(allowed, err)
	}

	till, table := l.tables[0], oneOf(o, l.tables)
	if token.writes != nil && !o.oneIn(3) {
		table = token.writes
	}
	mayEdit := table == token.writes && l.mayEditAsSelf(token.orgAccount, table)
	try(true, "SELECT * FROM "+table.qualifiedName())
	o.addRow(till, func(id string) bool { return try(token.calls, "CALL till.ring("+id+")") })
	o.addRow(table, func(id string) bool { return try(mayEdit, insertInto(table, id)) })
	try(false, addColumn(table, o.newName("column")))

	o.checkTable(l, till)
	o.checkTable(l, table)
}

func (o *orgLife) probeStatus(token *orgToken) {
	url := fmt.Sprintf("%s/api/v1/%s/%s/status", o.host, orgName, token.ledger.name)
	o.note("curl -u %s:%s %s", token.name, token.secret, url)
	request, err := http.NewRequestWithContext(o.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		o.t.Fatal(err)
	}
	request.SetBasicAuth(token.name, token.secret)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		o.t.Fatal(err)
	}
	defer response.Body.Close()

	want := http.StatusOK
	if token.hasLeft {
		want = http.StatusUnauthorized
	}
	if response.StatusCode != want {
		o.t.Fatalf("%s: status %d, want %d", o.lastCommand(), response.StatusCode, want)
	}
}

// The exit statuses of a command that is forbidden. Any other one means that the probe has not reached the rule.
const (
	statusDenied  = 4
	statusRefused = 7
)

// judge ends the history unless the last command has the result that the model expects. It returns allowed.
func (o *orgLife) judge(allowed bool, r commandResult) bool {
	o.t.Helper()
	o.probes[allowed]++
	if allowed {
		o.succeeded(r)
	} else if r.status != statusDenied && r.status != statusRefused {
		o.t.Fatalf("this must be forbidden: %s\n%s%s", o.lastCommand(), r.stdout, r.stderr)
	}
	return allowed
}

// judgeSQL is judge for the SQL port. A refusal has the SQLSTATE of a wrong password or of a missing privilege.
func (o *orgLife) judgeSQL(allowed bool, err error) bool {
	o.t.Helper()
	o.probes[allowed]++
	isRefused := err != nil && (strings.Contains(err.Error(), "SQLSTATE 28P01") || strings.Contains(err.Error(), "SQLSTATE 42501"))
	if allowed && err != nil {
		o.t.Fatalf("this must work: %s\n%v", o.lastCommand(), err)
	}
	if !allowed && !isRefused {
		o.t.Fatalf("this must be forbidden: %s\nthe error: %v", o.lastCommand(), err)
	}
	return allowed
}

// refused ends the history unless the last command has failed for a reason.
func (o *orgLife) refused(r commandResult, reason string) {
	o.t.Helper()
	if r.status == 0 || !strings.Contains(r.stderr, reason) {
		o.t.Fatalf("this must fail with %q: %s\n%s%s", reason, o.lastCommand(), r.stdout, r.stderr)
	}
}

// addRow lets write try to add a row with a new key, and adds it to the model if that was allowed.
func (o *orgLife) addRow(table *orgTable, write func(id string) (allowed bool)) {
	id := o.newNumber()
	if write(strconv.Itoa(id)) {
		table.rows = append(table.rows, id)
	}
}

// checkTable compares the columns and rows that the host has with the model.
func (o *orgLife) checkTable(l *orgLedger, table *orgTable) {
	o.t.Helper()
	o.compareRows(table, o.atHome(o.deviceOf(o.anyManager()), append(queryOf(table), "--server", o.addressOf(l))...))
}

// compareRows compares the output of queryOf with the model.
func (o *orgLife) compareRows(table *orgTable, output string) {
	o.t.Helper()
	lines := strings.Fields(output)
	got := slices.Clone(lines[:1])
	for _, line := range lines[1:] {
		id, _, _ := strings.Cut(line, ",")
		got = append(got, id)
	}

	want := []string{strings.Join(table.columns, ",")}
	for _, id := range table.rows {
		want = append(want, strconv.Itoa(id))
	}
	if !slices.Equal(got, want) {
		o.t.Fatalf("%s\nshows the columns and keys %v, want %v", o.lastCommand(), got, want)
	}
}

func (t *orgTable) qualifiedName() string { return t.name + "." + t.name }

func queryOf(t *orgTable) []string {
	return []string{"query", "SELECT * FROM " + t.qualifiedName() + " ORDER BY id", "--format", "csv"}
}

func insertInto(t *orgTable, id string) string {
	return "INSERT INTO " + t.qualifiedName() + " (id) VALUES (" + id + ")"
}

func addColumn(t *orgTable, column string) string {
	return "ALTER TABLE " + t.qualifiedName() + " ADD COLUMN " + column + " TEXT"
}
