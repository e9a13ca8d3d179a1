package gossip

import "time"

const (
	// DefaultPort is the usual port of memberlist, for UDP and TCP.
	DefaultPort = "7946"

	// maxMetadata is the largest size of a machine's metadata. The metadata is part of each gossip message about the machine, and
	// several such messages must fit in a packet of 1,400 bytes.
	maxMetadata = 200

	// probeEvery and probeTimeout decide how soon a failure is detected: after 11 to 16 seconds. That tolerates a machine that is
	// busy for some seconds, or far away.
	probeEvery   = 2 * time.Second
	probeTimeout = time.Second

	// retryInterval is how often machines that do not answer are tried again, and the file of keys is read.
	retryInterval = 15 * time.Second
	// forgetAfter is how long unreachable machines are retried, unless they are in Options.Join: longer than a week of holidays.
	forgetAfter = 8 * 24 * time.Hour
	// leaveTimeout is how long Leave may take to tell the others.
	leaveTimeout = 3 * time.Second

	// maxStreams limits the concurrent incoming connections, and maxStream the bytes that each may send. Without limits,
	// memberlist would buffer 20 MB for each connection before it checks the key. 1 MiB is enough for a list of 3,000 machines.
	maxStreams = 64
	maxStream  = 1 << 20
)
