package horde

import "time"

const (
	// MostNodes, MostJobs and MostCopies are the limits of the template. They bound the work of Place.
	MostNodes  = 250
	MostJobs   = 10_000
	MostCopies = 8
	// HookCopies is how many nodes run the hooks of a ledger. One can die, and the calls take effect once.
	HookCopies = 2
	// hookSeconds is how long a hook may run on a node.
	hookSeconds = 30

	// fetchesPerRound is how often in a round a node fetches each replica. A standby takes over after the same time without an answer.
	fetchesPerRound = 6
	// stepsPerRound is how often in a round a node looks for work.
	stepsPerRound = 60
	// keptRounds is how long a node keeps a ledger that has moved away, so that the new node can still fetch it there.
	keptRounds = 24
	// freshRounds is how long a report is valid, as in the template.
	freshRounds = 24

	// maxChallenges is how many ledgers a witness asks one node for in a round, and maxWitnessed how many nodes it asks.
	maxChallenges = 8
	maxWitnessed  = 20
	// challengeTimeout is how long a node may take to answer a witness.
	challengeTimeout = 30 * time.Second
	// fetchTimeout is how long one job may hold up the others. A longer fetch continues at the next step.
	fetchTimeout = 5 * time.Minute
	// hangsAfter is how long a server may take to fail before the rest of a step leaves it out.
	hangsAfter = 5 * time.Second
	// measureEvery is how often a node compares the folder of a ledger with its reserved bytes while it writes there.
	measureEvery = time.Second
	// reconnectDelay is the pause before a node connects to the hub again.
	reconnectDelay = 10 * time.Second
)
