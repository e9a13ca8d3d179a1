package pgcatalog

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
)

// roles returns the names of the roles by their OIDs. A session does not learn of other users.
func (m *model) roles() map[int64]string {
	roles := map[int64]string{ownerOID: owner, databaseOwnerOID: "pg_database_owner"}
	if user := m.host.User(); user != owner {
		roles[oidOf("role", user)] = user
	}
	return roles
}

const hiddenPassword = "********"

func (m *model) pgRoles(add emit) {
	roles := m.roles()
	for _, oid := range slices.Sorted(maps.Keys(roles)) {
		add(row{"oid": oid, "rolname": roles[oid], "rolinherit": true, "rolcanlogin": oid != databaseOwnerOID, "rolconnlimit": -1, "rolpassword": hiddenPassword})
	}
}

func (m *model) pgUser(add emit) {
	m.pgRoles(func(parts ...row) {
		if role := parts[0]; role["rolcanlogin"] == true {
			add(row{"usename": role["rolname"], "usesysid": role["oid"], "passwd": hiddenPassword})
		}
	})
}

func (m *model) pgDatabase(add emit) error {
	names, err := m.host.Databases()
	for _, name := range names {
		add(row{"oid": oidOf("database", name), "datname": name, "datdba": ownerOID, "encoding": utf8Encoding, "datlocprovider": "c", "datallowconn": true,
			"datconnlimit": -1, "dattablespace": tablespaceOID, "datcollate": "C.UTF-8", "datctype": "C.UTF-8"})
	}
	return err
}

func (m *model) pgSettings(add emit) error {
	settings := m.host.Settings()
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		add(row{"name": name, "setting": settings[name]})
	}
	return nil
}

func (m *model) pgStatActivity(add emit) error {
	sessions, err := m.host.Activity()
	user := choose(m.host.User() == owner, ownerOID, oidOf("role", m.host.User()))
	for _, s := range sessions {
		add(s, row{"datid": oidOf("database", s["datname"].(string)), "usesysid": user})
	}
	return err
}

func (m *model) pgSequences(add emit) error {
	for _, r := range m.ofKind("S") {
		q := r.sequence
		last, err := lastValue(m, arguments{r.oid})
		if err != nil {
			return err
		}
		add(row{"schemaname": r.space.Name, "sequencename": q.Name, "sequenceowner": owner, "data_type": q.Type.OID, "start_value": q.Start, "min_value": q.Min,
			"max_value": q.Max, "increment_by": q.Increment, "cycle": q.Cycle, "cache_size": 1, "last_value": last})
	}
	return nil
}

func (m *model) sequenceRow(of *pgsql.Relation, add emit) error {
	r := m.relation(of.Schema, of.Name)
	if r == nil || r.sequence == nil {
		return pgvalue.Errorf("42P01", "relation %q does not exist", of.Name)
	}
	last, called, err := m.host.Sequences().State(of.Schema, r.sequence)
	add(row{"last_value": last, "is_called": called})
	return err
}
