package keepers

import "time"

const (
	// maxChallenged is the largest number of files in one challenge, which bounds the size of the response.
	maxChallenged = 256

	// probeWait is how long a keeper may take for a challenge without files, and challengeWait for any other. A keeper that reads
	// 100 MB a second needs three hours for the largest file.
	probeWait     = 10 * time.Second
	challengeWait = 4 * time.Hour

	// minPause and maxPause limit the time between two rounds. Between these limits, a peer pauses ten times as long as its last round took.
	minPause = time.Second
	maxPause = time.Minute
)
