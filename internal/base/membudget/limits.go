package membudget

import (
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/memlimit"
)

const unlimited = memlimit.None

// limits are the limits on the memory of the process, in bytes.
type limits struct {
	hard int64 // beyond it, the system ends the process
	soft int64 // GOMEMLIMIT
}

// readLimits returns the present limits. native is the memory in use outside the Go heap.
func readLimits(native int64) limits {
	return limits{hard: memlimit.Hard(native), soft: gcpace.OperatorLimit()}
}

// forWork returns the limit from which the default budget follows.
func (l limits) forWork() int64 { return min(l.hard, l.soft) }
