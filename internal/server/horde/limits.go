package horde

import "time"

const (
	// MostNodes, MostJobs and MostCopies are the limits of the template. They bound the work of Place.
	MostNodes  = 250
	MostJobs   = 10_000
	MostCopies = 8
	// HookCopies is how many nodes run the hooks of a ledger. One can die, and the calls count once.
	HookCopies = 2
	// hookSeconds is how long a hook may run on a node.
	hookSeconds = 30

	// fetches is how often in a round a node fetches each copy. A stand-by takes over after the same time without an answer.
	fetches = 6
	// steps is how often in a round a node looks for work.
	steps = 60
	// keptRounds is how long a node keeps a ledger that has moved away, so that the new node can still fetch it there.
	keptRounds = 24
	// freshRounds is how long a report counts, as in the template.
	freshRounds = 24

	// mostAsked is how many ledgers a witness asks one node for in a round, and mostWitnessed how many nodes it asks.
	mostAsked     = 8
	mostWitnessed = 20
	// answerWait is how long a node may take to answer a witness.
	answerWait = 30 * time.Second
	// fetchWait is how long one job may hold up the others. A longer fetch continues at the next step.
	fetchWait = 5 * time.Minute
	// hangsAfter is how long a server may take to fail before the rest of a step leaves it out.
	hangsAfter = 5 * time.Second
	// measureEvery is how often a node compares the folder of a ledger with its reserved bytes while it writes there.
	measureEvery = time.Second
	// againAfter is the pause before a node connects to the hub again.
	againAfter = 10 * time.Second
)
