package main

import (
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// overhead measures what idle branches and HTTP add to a token's call. It compares in three turns.
func overhead(b *bench) {
	plain, branched := ourServer(b, 2), ourServer(b, 2)
	plain.load()
	branched.load()
	branched.command.run("grant", "writer", "--to", "tool", "--branch", "idle/*")
	for i := range 500 { // a token can make no more
		must(branched.db.Exec(fmt.Sprintf("CALL aergo_branch.create('idle/%d')", i)))
		branched.command.run("branch", fmt.Sprint("b", i))
	}
	const clients = 8
	client := http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: clients}}
	post := func(_ *sql.Conn, m movement) error {
		body := fmt.Sprintf(`{"contract": "money", "action": "transfer", "args": {"from": %d, "to": %d, "n": %d}}`, m.from, m.to, m.n)
		res := must(client.Post(plain.api+"/calls", "application/json", strings.NewReader(body)))
		if answer := must(io.ReadAll(res.Body)); res.StatusCode != http.StatusOK {
			check(fmt.Errorf("%s: %s", res.Status, answer))
		}
		return res.Body.Close()
	}
	var alone, withBranches, overHTTP float64
	for range 3 {
		alone += plain.calls(clients).perSecond
		withBranches += branched.calls(clients).perSecond
		overHTTP += plain.busy(clients, post).perSecond
	}
	figure("a call beside 1,000 idle branches", fmt.Sprintf("%.2f", alone/withBranches), "times the time without them")
	figure("a token's call over HTTP", fmt.Sprintf("%.2f", alone/overHTTP), "times the time through the SQL port")
}
