package cli

import (
	"sync"
	"time"
)

// This file has the steps in which two commands change the rights of one person at the same time.

// racingCommand is a command outside of any clone, with its effect on the model.
type racingCommand struct {
	device  *orgDevice
	args    []string
	change  func()
	refusal string // is in its error if the other command has come first and forbids it; empty if it must succeed
}

// race runs a command that gives access beside one that takes access away. Either order must leave the rights that giving first leaves.
func (o *orgLife) race(giving, taking racingCommand) {
	o.note("# the next two commands run at the same time")
	commands := []racingCommand{giving, taking}
	results := make([]commandResult, len(commands))
	var running sync.WaitGroup
	for i, c := range commands {
		delay := time.Duration(o.random.IntN(10)) * time.Millisecond
		running.Add(1)
		go func() {
			defer running.Done()
			time.Sleep(delay)
			results[i] = o.run(c.device, "", c.args...)
		}()
	}
	running.Wait()

	for i, c := range commands {
		if results[i].status != 0 && c.refusal != "" {
			o.refused(results[i], c.refusal)
			continue
		}
		o.succeeded(results[i])
		c.change()
	}
}

// changeSimultaneously brings a newcomer into the organisation. Their first role in a ledger races with the loss of a device, a team or everything.
func (o *orgLife) changeSimultaneously(l *orgLedger) *orgAccount {
	if o.isFull() {
		return nil
	}
	manager, role := o.anyManager(), oneOf(o, []string{"reader", "writer", "producer"})
	admin, person := o.deviceOf(manager), &orgAccount{name: o.newName("person")}
	o.joinWithNewDevice(person, o.atHome(admin, "invite", person.name, "--on", orgName))
	o.people = append(o.people, person)

	team := &orgTeam{name: o.newName("group"), members: map[*orgAccount]bool{person: true}, roles: map[*orgLedger]string{}}
	o.teams = append(o.teams, team)
	o.atHome(admin, "team", "add", team.name, person.name)
	giving := racingCommand{
		device: admin,
		args:   []string{"team", "grant", team.name, role, "--on", o.addressOf(l)},
		change: func() {
			team.members[person], team.roles[l] = true, role
			o.grantTeamRole(team, person, l)
		},
	}

	mayLeaveTeam := false
	switch o.random.IntN(3) {
	case 0:
		mayLeaveTeam = true
	case 1:
		o.atHome(admin, "team", "remove", team.name, person.name)
		o.atHome(admin, giving.args...)
		team.roles[l] = role
		giving.args = []string{"team", "add", team.name, person.name}
		giving.refusal = "is not in the organisation"
	case 2:
		giving.args = []string{"invite", person.name, "--role", role, "--on", o.addressOf(l)}
		giving.change = func() { l.grant(person, role, grantedDirectly) }
		giving.refusal = "before, and their account"
	}

	if mayLeaveTeam && o.oneIn(2) {
		o.race(giving, o.teamRemoval(team, person))
	} else if o.oneIn(2) {
		giving.refusal = ""
		o.race(giving, o.deviceRemoval(person))
	} else {
		link := o.capture(joinLink, o.atHome(o.deviceOf(person), "device", "add"))
		o.race(giving, o.personRemoval(person))
		o.refused(o.run(o.newDevice(&orgAccount{name: o.newName("device")}), "", "join", link), "this invitation is not valid")
	}

	if !l.mayRead(person) {
		delete(l.grants, person) // whether the ledger knows their name depends on the order
	}
	for _, d := range person.devices {
		o.probeDevice(d, l)
	}
	return person
}

func (o *orgLife) teamRemoval(team *orgTeam, person *orgAccount) racingCommand {
	manager := o.anyManager()
	return racingCommand{
		device: o.deviceOf(manager),
		args:   []string{"team", "remove", team.name, person.name},
		change: func() {
			delete(team.members, person)
			o.endTeamGrants()
		},
	}
}

func (o *orgLife) deviceRemoval(person *orgAccount) racingCommand {
	lost := o.deviceOf(person)
	id := o.capture(ownDeviceID, o.atHome(lost, "device", "list"))
	o.joinWithNewDevice(person, o.atHome(lost, "device", "add"))
	return racingCommand{
		device: person.devices[len(person.devices)-1],
		args:   []string{"device", "remove", id},
		change: func() { lost.isRemoved = true },
	}
}

func (o *orgLife) personRemoval(person *orgAccount) racingCommand {
	manager := o.anyManager()
	return racingCommand{
		device: o.deviceOf(manager),
		args:   []string{"remove", person.name, "--yes"},
		change: func() { o.remove(person) },
	}
}
