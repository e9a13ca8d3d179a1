package access

const (
	// maxConditionSteps limits SQLite's steps for one condition on one row, so that a rule cannot occupy a server for ever.
	maxConditionSteps = 200_000_000
	// progressSteps is how often a running condition checks that limit and its context.
	progressSteps = 10_000
	// maxEvaluators is how many idle evaluators a pool keeps.
	maxEvaluators = 16

	// A scan asks the index when it has skipped minSkipped rows, and skippedPerRow more for each row that it has yielded.
	minSkipped    = 8
	skippedPerRow = 4
	// maxCandidateBytes limits the keys that a cursor takes from the index. If there are more, it goes on scanning.
	maxCandidateBytes = 2 << 20
	// stepsPerRow is how many steps of SQLite take about as long as scanning one row of the state map.
	stepsPerRow = 16
)
