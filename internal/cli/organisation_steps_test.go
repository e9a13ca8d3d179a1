package cli

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// This file has the steps of an organisation's life. Each runs its commands, and makes the same change in the model.
//
// The steps keep one manager at all times, and leave each admin the role writer.

const (
	maxMembers = 6
	maxDevices = 2 // of one person, because at most 14 devices sign for the team
)

// orgRoles are the roles that the steps draw. Most rules are about editors, so that role is drawn more often.
var orgRoles = []string{"reader", "writer", "editor", "editor", "producer", "admin"}

// orgStep makes a change, mostly in one ledger. It returns the person whom that is about, or nil if it is not possible now.
type orgStep func(*orgLedger) *orgAccount

// step makes a random step. Those that the history has not had yet come first, so a short history has nearly all kinds.
func (o *orgLife) step() (*orgAccount, *orgLedger) {
	for {
		for _, i := range o.random.Perm(len(o.deck)) {
			l := oneOf(o, o.ledgers)
			if person := o.deck[i](l); person != nil {
				o.deck = slices.Delete(o.deck, i, i+1)
				return person, l
			}
		}
		o.deck = append(o.deck,
			o.inviteNewcomer, o.inviteNewcomer, o.inviteNewcomer, o.inviteMember, o.appointManager,
			o.addToTeam, o.removeFromTeam, o.grantToTeam, o.revokeFromTeam, o.grantDirectly, o.revokeDirectly,
			o.addDevice, o.removeDevice, o.replaceLostDevices,
			o.createTable, o.createTable, o.createToken, o.mergeProposal, o.mergeProposal,
			o.removePerson, o.removeFounder, o.inviteLeaver,
			o.changeSimultaneously, o.changeSimultaneously, o.changeSimultaneously)
	}
}

// otherMember returns a random member who is neither the founder nor the actor, and who meets a condition.
func (o *orgLife) otherMember(actor *orgAccount, meets func(*orgAccount) bool) *orgAccount {
	return oneOf(o, o.members(func(a *orgAccount) bool { return a != actor && a != o.founder && meets(a) }))
}

func everybody(*orgAccount) bool { return true }

func (o *orgLife) isFull() bool { return len(o.members(everybody)) >= maxMembers }

// administer runs a command that changes roles in an admin's clone, and calls change to do the same in the model.
func (o *orgLife) administer(admin *orgAccount, l *orgLedger, change func(), args ...string) string {
	output := o.inClone(o.deviceOf(admin), l, args...)
	change()
	return output
}

// giveRole runs a command that gives somebody a role directly.
func (o *orgLife) giveRole(admin, person *orgAccount, l *orgLedger, role string, args ...string) string {
	change := func() {
		l.grant(person, role, grantedDirectly)
	}
	return o.administer(admin, l, change, args...)
}

func (o *orgLife) joinWithNewDevice(person *orgAccount, invitation string) {
	link := o.capture(joinLink, invitation)
	o.atHome(o.newDevice(person), "join", link)
}

func (o *orgLife) inviteNewcomer(l *orgLedger) *orgAccount {
	if o.isFull() {
		return nil
	}
	person, role := &orgAccount{name: o.newName("person")}, oneOf(o, orgRoles)
	invitation := o.giveRole(o.anyManager(), person, l, role, "invite", person.name, "--role", role)
	o.joinWithNewDevice(person, invitation)
	o.people = append(o.people, person)
	return person
}

func (o *orgLife) inviteMember(l *orgLedger) *orgAccount {
	admin, role := oneOf(o, o.members(l.isAdmin)), oneOf(o, orgRoles)
	person := o.otherMember(admin, everybody)
	if person == nil {
		return nil
	}
	o.giveRole(admin, person, l, role, "invite", person.name, "--role", role)
	return person
}

func (o *orgLife) appointManager(*orgLedger) *orgAccount {
	manager := o.anyManager()
	person := o.otherMember(manager, func(a *orgAccount) bool { return !o.isManager(a) })
	if person == nil {
		return nil
	}

	o.atHome(o.deviceOf(manager), "invite", person.name, "--role", "admin", "--on", orgName)
	person.isOrgAdmin = true
	for _, l := range o.ledgers {
		o.giveRole(manager, person, l, "admin", "invite", person.name, "--role", "admin")
	}
	return person
}

func (o *orgLife) addToTeam(l *orgLedger) *orgAccount {
	if len(o.teams) == 0 || len(o.teams) == 1 && o.oneIn(3) {
		o.teams = append(o.teams, &orgTeam{name: o.newName("group"), members: map[*orgAccount]bool{}, roles: map[*orgLedger]string{}})
		return o.addMember(o.teams[len(o.teams)-1], l)
	}
	return o.addMember(oneOf(o, o.teams), l)
}

func (o *orgLife) addMember(team *orgTeam, l *orgLedger) *orgAccount {
	person := oneOf(o, o.members(everybody))
	change := func() {
		team.members[person] = true
		for _, each := range o.ledgers {
			o.grantTeamRole(team, person, each)
		}
	}
	o.administer(o.anyManager(), l, change, "team", "add", team.name, person.name)
	return person
}

// anyTeam returns a random team that has members, and these.
func (o *orgLife) anyTeam() (*orgTeam, []*orgAccount) {
	team := oneOf(o, those(o.teams, func(team *orgTeam) bool { return len(team.members) > 0 }))
	if team == nil {
		return nil, nil
	}
	return team, o.members(func(a *orgAccount) bool { return team.members[a] })
}

func (o *orgLife) removeFromTeam(l *orgLedger) *orgAccount {
	team, members := o.anyTeam()
	if team == nil {
		return nil
	}
	person := oneOf(o, members)
	if person == o.founder { // the directory revokes no role of its owner
		o.refused(o.run(o.deviceOf(o.anyManager()), "", "team", "remove", team.name, person.name), "a founder stays in a team")
		return person
	}

	manager := o.anyManager()
	change := func() {
		delete(team.members, person)
		o.endTeamGrants()
	}
	o.administer(manager, l, change, "team", "remove", team.name, person.name)
	return person
}

func (o *orgLife) grantToTeam(l *orgLedger) *orgAccount {
	team, members := o.anyTeam()
	if team == nil {
		return nil
	}
	manager, role := o.anyManager(), oneOf(o, orgRoles)
	change := func() {
		team.roles[l] = role
		for _, member := range members {
			o.grantTeamRole(team, member, l)
		}
		o.endTeamGrants()
	}
	o.administer(manager, l, change, "team", "grant", team.name, role)
	return oneOf(o, members)
}

func (o *orgLife) revokeFromTeam(l *orgLedger) *orgAccount {
	team, members := o.anyTeam()
	if team == nil || team.roles[l] == "" {
		return nil
	}
	manager := o.anyManager()
	change := func() {
		delete(team.roles, l)
		o.endTeamGrants()
	}
	o.administer(manager, l, change, "team", "revoke", team.name)
	return oneOf(o, members)
}

func (o *orgLife) grantDirectly(l *orgLedger) *orgAccount {
	admin, role := oneOf(o, o.members(l.isAdmin)), oneOf(o, orgRoles)
	person := o.otherMember(admin, func(a *orgAccount) bool { return l.grants[a] != nil && l.grants[a][role] != grantedDirectly })
	if person == nil {
		return nil
	}

	if role == "admin" && l.grants[person]["writer"] != grantedDirectly {
		o.giveRole(admin, person, l, "writer", "grant", "writer", "--to", person.name)
	}
	o.giveRole(admin, person, l, role, "grant", role, "--to", person.name)
	return person
}

func (o *orgLife) revokeDirectly(l *orgLedger) *orgAccount {
	admin := oneOf(o, o.members(l.isAdmin))
	person := o.otherMember(admin, l.mayRead)
	if person == nil {
		return nil
	}
	grant := oneOf(o, slices.Sorted(maps.Keys(l.grants[person])))
	if grant == "writer" && l.isAdmin(person) {
		grant = "admin"
	}
	if isLastManager := o.isManager(person) && len(o.members(o.isManager)) == 1; isLastManager && grant == "admin" {
		return nil
	}

	o.administer(admin, l, func() { l.revoke(person, grant) }, "revoke", grant, "--from", person.name)
	return person
}

func (o *orgLife) addDevice(*orgLedger) *orgAccount {
	person := oneOf(o, o.members(func(a *orgAccount) bool { return len(a.presentDevices()) < maxDevices }))
	if person == nil {
		return nil
	}
	o.joinWithNewDevice(person, o.atHome(o.deviceOf(person), "device", "add"))
	return person
}

var ownDeviceID = regexp.MustCompile(`(\w+) +ssh-ed25519 \S+ +this device`)

func (o *orgLife) removeDevice(*orgLedger) *orgAccount {
	person := oneOf(o, o.members(func(a *orgAccount) bool { return len(a.presentDevices()) > 1 }))
	if person == nil {
		return nil
	}
	lost := o.deviceOf(person)
	id := o.capture(ownDeviceID, o.atHome(lost, "device", "list"))

	lost.isRemoved = true
	o.atHome(o.deviceOf(person), "device", "remove", id)
	return person
}

func (o *orgLife) replaceLostDevices(l *orgLedger) *orgAccount {
	manager := o.anyManager()
	person := o.otherMember(manager, l.mayRead)
	if person == nil {
		return nil
	}
	o.inviteSamePerson(manager, person, l)
	return person
}

// inviteSamePerson gives a person their account on a new device, which replaces all others.
func (o *orgLife) inviteSamePerson(manager, person *orgAccount, l *orgLedger, flags ...string) {
	invitation := o.inClone(o.deviceOf(manager), l, append([]string{"invite", person.name, "--same-person"}, flags...)...)
	for _, d := range person.devices {
		d.isRemoved = true
	}
	o.joinWithNewDevice(person, invitation)
}

func (o *orgLife) createTable(l *orgLedger) *orgAccount {
	person := oneOf(o, o.members(l.mayMakeTable))
	o.makeTable(o.deviceOf(person), l)
	return person
}

func (o *orgLife) makeTable(d *orgDevice, l *orgLedger) {
	name := o.newName("table")
	if o.oneIn(2) {
		o.inClone(d, l, "sql", "CREATE TABLE "+name+"."+name+" (id INTEGER PRIMARY KEY, note TEXT)", "--yes")
		l.addTable(d.person, name, createdTable)
		return
	}

	o.writeFile(d, name+".csv", "id,note\n0,\n1,first\n")
	o.inClone(d, l, "import", "../"+name+".csv", "--primary-key", "id", "--yes")
	l.addTable(d.person, name, importedTable).rows = []int{0, 1}
}

var requestNumber = regexp.MustCompile(`Merge request (\d+) is open`)

// mergeProposal lets a writer add a column and a row to one of the team's tables on a branch. Only an admin can merge that.
func (o *orgLife) mergeProposal(l *orgLedger) *orgAccount {
	table := oneOf(o, those(l.tables, func(t *orgTable) bool { return t.isTeams() }))
	if table == nil {
		return nil
	}
	author := oneOf(o, o.members(l.mayCall))
	device, column, id := o.deviceOf(author), o.newName("column"), o.newNumber()
	o.inClone(device, l, "pull")
	o.inClone(device, l, "switch", "-c", o.newName("branch"))
	o.inClone(device, l, "sql", addColumn(table, column), "--yes")
	o.inClone(device, l, "sql", insertInto(table, strconv.Itoa(id)))
	number := o.capture(requestNumber, o.inClone(device, l, "request", "open"))
	o.inClone(device, l, "switch", "main")

	if !l.has(author, "admin", "producer") {
		o.judge(false, o.run(device, l.name, "request", "merge", number))
		o.checkTable(l, table)
	}
	merger := o.deviceOf(oneOf(o, o.members(l.isAdmin)))
	o.inClone(merger, l, "pull")
	o.inClone(merger, l, "request", "merge", number)
	table.columns, table.rows = append(table.columns, column), append(table.rows, id)
	o.checkTable(l, table)
	return author
}

var tokenSecret = regexp.MustCompile(`only now: (\S+)`)

// createToken makes a token that reads. It may also call the public action, and write a shared table as an editor.
func (o *orgLife) createToken(l *orgLedger) *orgAccount {
	admin := oneOf(o, o.members(l.isAdmin))
	token := &orgToken{orgAccount: &orgAccount{name: o.newName("token")}, holder: admin, ledger: l, calls: !o.oneIn(3)}
	token.writes = oneOf(o, those(l.tables, func(t *orgTable) bool { return t.isTeams() }))

	args, role := []string{"token", "new", token.name}, "reader"
	if token.calls {
		args, role = append(args, "--call", "till.ring"), "writer"
	}
	if token.writes != nil {
		args, role = append(args, "--call", token.writes.name+".*"), "writer"
	}
	token.secret = o.capture(tokenSecret, o.inClone(o.deviceOf(admin), l, args...))
	l.grant(token.orgAccount, role, grantedDirectly)
	o.tokens = append(o.tokens, token)

	if token.writes != nil && !o.oneIn(4) {
		o.giveRole(admin, token.orgAccount, l, "editor", "grant", "editor", "--to", token.name)
	}
	return admin
}

// removePerson lets a manager remove a member, in a clone or without one. A manager may also leave by their own command.
func (o *orgLife) removePerson(l *orgLedger) *orgAccount {
	manager := o.anyManager()
	if mayLeave := manager != o.founder && len(o.members(o.isManager)) > 1; mayLeave && o.oneIn(3) {
		o.removeAtHome(manager, manager)
		return manager
	}
	person := o.otherMember(manager, everybody)
	if person == nil {
		return nil
	}

	if o.oneIn(2) {
		o.removeAtHome(person, manager)
	} else {
		o.administer(manager, l, func() { o.remove(person) }, "remove", person.name, "--yes")
	}
	return person
}

func (o *orgLife) removeAtHome(leaver, remover *orgAccount) {
	o.atHome(o.deviceOf(remover), "remove", leaver.name, "--yes")
	o.remove(leaver)
}

// removeFounder lets the founder leave, or two other managers remove her. The first of them alone must fail.
func (o *orgLife) removeFounder(l *orgLedger) *orgAccount {
	others := o.members(func(a *orgAccount) bool { return a != o.founder && o.isManager(a) })
	if o.founder.hasLeft || len(others) == 0 {
		return nil
	}
	if len(others) == 1 && o.oneIn(2) && o.appointManager(l) != nil {
		return o.removeFounder(l)
	}
	if len(others) == 1 || o.oneIn(4) {
		o.removeAtHome(o.founder, o.founder)
		return o.founder
	}

	o.refused(o.run(o.deviceOf(others[0]), "", "remove", o.founder.name, "--yes"), "Another admin now runs")
	o.probeDevice(o.deviceOf(o.founder), l)
	o.removeAtHome(o.founder, others[1])
	return o.founder
}

// inviteLeaver invites the name of a leaver, which must fail. Then it invites them as the same person.
func (o *orgLife) inviteLeaver(l *orgLedger) *orgAccount {
	leaver := oneOf(o, those(o.people, func(a *orgAccount) bool { return a.hasLeft }))
	if leaver == nil || o.isFull() {
		return nil
	}
	manager, role := o.anyManager(), oneOf(o, orgRoles)
	device := o.deviceOf(manager)
	o.ensureClone(device, l)
	o.refused(o.run(device, l.name, "invite", leaver.name, "--role", role), "another name")
	if !o.mayReturn(leaver) {
		o.refused(o.run(device, l.name, "invite", leaver.name, "--role", role, "--same-person"), "another name")
		return leaver
	}

	o.inviteSamePerson(manager, leaver, l, "--role", role)
	l.grant(leaver, role, grantedDirectly) // the tables follow at the next pull
	leaver.hasLeft = false
	return leaver
}
