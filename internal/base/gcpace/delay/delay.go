// Package delay delays the first garbage collection of a program that imports it. The command's libraries allocate more than Go's first heap goal
// of 4 MB while they are initialized, so even the shortest command would pay for a collection. Having few imports, it is initialized before most of them.
package delay

import "github.com/aergo-git/aergo-git/internal/base/gcpace"

func init() { gcpace.Delay() }
