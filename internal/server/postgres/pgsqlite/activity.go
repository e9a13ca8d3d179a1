package pgsqlite

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// defineActivity adds pg_stat_activity, as a view of a function so that each query reads it anew, and the functions that stop a session.
func (k *catalog) defineActivity(c *session) {
	k.err = cmp.Or(k.err, k.CreateFunction("pg_stat_get_activity", 0, true, func([]any) (any, error) {
		rows, err := json.Marshal(c.StatActivity(func(t time.Time) any { return t.UTC().Format("2006-01-02 15:04:05.000-07") }))
		return string(rows), err
	}))
	columns := "CAST(value ->> 'pid' AS INTEGER) AS pid"
	for name := range strings.FieldsSeq("datname usename application_name client_addr backend_start xact_start query_start state_change wait_event_type wait_event state query backend_type") {
		columns += fmt.Sprintf(", CAST(value ->> '%s' AS TEXT) AS %[1]s", name)
	}
	k.exec("CREATE VIEW pg_catalog.pg_stat_activity AS SELECT " + columns + " FROM json_each(pg_stat_get_activity())")
	for name, signal := range c.Signals() {
		k.err = cmp.Or(k.err, k.CreateFunction(name, 1, false, func(args []any) (any, error) {
			if args[0] == nil {
				return nil, nil
			}
			pid, err := strconv.ParseInt(fmt.Sprint(args[0]), 10, 64)
			if err != nil {
				return nil, pgclient.NewError("22P02", name+" takes an integer", "")
			}
			return map[bool]int64{true: 1}[signal(pid)], nil
		}))
	}
}
