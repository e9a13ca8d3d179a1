package cli

import (
	"maps"
	"slices"
)

// This file is the table of who may do what in an organisation. It says what the guides promise, and uses no code of the product.

// grantsOfRole has the grants that each role means in an invitation or for a team.
var grantsOfRole = map[string][]string{
	"reader":   {"reader"},
	"writer":   {"writer"},
	"editor":   {"writer", "editor"},
	"producer": {"producer"},
	"admin":    {"writer", "admin"},
}

// grantSource says why somebody has a grant. The zero value means that they lack it.
type grantSource int

const (
	grantedDirectly grantSource = iota + 1
	grantedByTeam
)

type orgModel struct {
	founder *orgAccount
	people  []*orgAccount // leavers too
	teams   []*orgTeam
	ledgers []*orgLedger
	tokens  []*orgToken
}

// orgAccount is a person, or the account of a token.
type orgAccount struct {
	name       string
	hasLeft    bool
	isOrgAdmin bool
	devices    []*orgDevice // removed ones too
}

type orgDevice struct {
	name      string
	person    *orgAccount
	isRemoved bool
	clones    map[*orgLedger]int // how many tables the ledger had at the last pull
}

type orgToken struct {
	*orgAccount
	secret string
	holder *orgAccount
	ledger *orgLedger
	calls  bool      // it may call the public action
	writes *orgTable // it may write this table, if its account is an editor there
}

type orgTeam struct {
	name    string
	members map[*orgAccount]bool
	roles   map[*orgLedger]string
}

type orgLedger struct {
	name       string
	grants     map[*orgAccount]map[string]grantSource // has everybody who has ever had a name here
	handedOver map[*orgAccount]bool
	tables     []*orgTable
}

// tableKind says how a table was made.
type tableKind int

const (
	writtenTable  tableKind = iota // of a contract with a public action, which is never shared
	createdTable                   // by CREATE TABLE
	importedTable                  // by import, so it has an action that adds a row
)

// orgTable is a contract with one table of the same name.
type orgTable struct {
	name  string
	kind  tableKind
	owner *orgAccount // nil if the admins own it

	columns []string
	rows    []int // their keys, in ascending order
}

// isTeams reports whether the directory decides who edits and alters the table.
func (t *orgTable) isTeams() bool { return t.kind != writtenTable }

func (l *orgLedger) has(a *orgAccount, grants ...string) bool {
	return slices.ContainsFunc(grants, func(g string) bool { return l.grants[a][g] != 0 })
}

func (l *orgLedger) mayRead(a *orgAccount) bool  { return len(l.grants[a]) > 0 }
func (l *orgLedger) mayCall(a *orgAccount) bool  { return l.has(a, "writer", "producer") }
func (l *orgLedger) isAdmin(a *orgAccount) bool  { return l.has(a, "admin") }
func (l *orgLedger) isEditor(a *orgAccount) bool { return l.has(a, "editor", "admin") }

// mayAlter reports whether an account may change the schema of a table, and who edits it.
func (l *orgLedger) mayAlter(a *orgAccount, t *orgTable) bool {
	if t.isTeams() {
		return l.isAdmin(a) || t.owner == a && l.isEditor(a)
	}
	if t.owner == nil {
		return l.isAdmin(a)
	}
	return t.owner == a && l.mayCall(a)
}

// mayEditAsSelf reports whether an account may write rows without signing for the team, which only a clone does.
func (l *orgLedger) mayEditAsSelf(a *orgAccount, t *orgTable) bool {
	if t.isTeams() {
		return l.isEditor(a)
	}
	return l.mayCall(a) && t.owner == a
}

func (l *orgLedger) mayEdit(a *orgAccount, t *orgTable) bool {
	return l.mayEditAsSelf(a, t) || l.mayAlter(a, t)
}

// grant gives a role. A grant that is direct stays so.
func (l *orgLedger) grant(a *orgAccount, role string, source grantSource) {
	if l.grants[a] == nil {
		l.grants[a] = map[string]grantSource{}
	}
	for _, g := range grantsOfRole[role] {
		if l.grants[a][g] != grantedDirectly {
			l.grants[a][g] = source
		}
	}
}

func (l *orgLedger) revoke(a *orgAccount, grant string) {
	delete(l.grants[a], grant)
	if grant == "writer" {
		delete(l.grants[a], "editor")
	}

	becomesReader := grant == "editor" && l.has(a, "writer") && !l.isAdmin(a)
	if becomesReader {
		delete(l.grants[a], "writer")
	}
	if becomesReader && !l.has(a, "reader") {
		l.grant(a, "reader", grantedDirectly)
	}
}

func (l *orgLedger) addTable(maker *orgAccount, name string, kind tableKind) *orgTable {
	t := &orgTable{name: name, kind: kind, owner: maker, columns: []string{"id", "note"}}
	l.tables = append(l.tables, t)
	return t
}

// mayMakeTable reports whether the steps let an account make a table. That of a mere writer would be the team's only
// after an admin's next pull.
func (l *orgLedger) mayMakeTable(a *orgAccount) bool {
	return l.isEditor(a)
}

// remove ends the access of an account, and gives its tables to the admins.
func (l *orgLedger) remove(a *orgAccount) {
	for _, t := range l.tables {
		if t.owner == a {
			t.owner, l.handedOver[a] = nil, true
		}
	}
	clear(l.grants[a])
}

func (m *orgModel) remove(leaver *orgAccount) {
	for _, token := range m.tokens {
		if token.holder == leaver {
			token.hasLeft = true
			token.ledger.remove(token.orgAccount)
		}
	}
	for _, l := range m.ledgers {
		l.remove(leaver)
	}
	for _, team := range m.teams {
		delete(team.members, leaver)
	}
	leaver.hasLeft, leaver.isOrgAdmin = true, false
}

// grantTeamRole gives a member the team's role in a ledger. The founder has every right without it.
func (m *orgModel) grantTeamRole(team *orgTeam, member *orgAccount, l *orgLedger) {
	if team.roles[l] != "" && member != m.founder {
		l.grant(member, team.roles[l], grantedByTeam)
	}
}

// endTeamGrants ends the grants that came from a team, and that no team gives any longer.
func (m *orgModel) endTeamGrants() {
	for _, l := range m.ledgers {
		for a, grants := range l.grants {
			maps.DeleteFunc(grants, func(g string, source grantSource) bool { return source == grantedByTeam && !m.teamGives(a, l, g) })
		}
	}
}

func (m *orgModel) teamGives(a *orgAccount, l *orgLedger, grant string) bool {
	return slices.ContainsFunc(m.teams, func(team *orgTeam) bool {
		return team.members[a] && slices.Contains(grantsOfRole[team.roles[l]], grant)
	})
}

// isManager reports whether a person is an admin of the organisation and of each ledger, whatever happens to the teams.
func (m *orgModel) isManager(a *orgAccount) bool {
	lacksAdmin := func(l *orgLedger) bool { return l.grants[a]["admin"] != grantedDirectly }
	return a.isOrgAdmin && !slices.ContainsFunc(m.ledgers, lacksAdmin)
}

// mayReturn reports whether a person can get their account back. That is not so if the admins hold it anywhere.
func (m *orgModel) mayReturn(a *orgAccount) bool {
	return a != m.founder && !slices.ContainsFunc(m.ledgers, func(l *orgLedger) bool { return l.handedOver[a] })
}

// members returns the present people who meet a condition.
func (m *orgModel) members(meets func(*orgAccount) bool) []*orgAccount {
	return those(m.people, func(a *orgAccount) bool { return !a.hasLeft && meets(a) })
}

func (a *orgAccount) presentDevices() []*orgDevice {
	return those(a.devices, func(d *orgDevice) bool { return !d.isRemoved })
}

func (d *orgDevice) hasClone(l *orgLedger) bool { return d.clones[l] > 0 }

// notePull records that a device has pulled or cloned a ledger.
func (d *orgDevice) notePull(l *orgLedger) {
	d.clones[l] = len(l.tables)
}

// signsFor returns the account of a device, or nil if it is removed. No rule allows anything for nil, because it has no grants.
func (d *orgDevice) signsFor() *orgAccount {
	if d.isRemoved {
		return nil
	}
	return d.person
}

// those returns the elements that meet a condition.
func those[T any](list []T, meets func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(element T) bool { return !meets(element) })
}
