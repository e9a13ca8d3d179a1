package folderstamp

import "testing"

func TestIsSame(t *testing.T) {
	recorded := identity{number: 7, created: 100, handle: "a"}
	for name, c := range map[string]struct {
		now  identity
		same bool
	}{
		"untouched":                    {identity{number: 7, created: 100, handle: "a"}, true},
		"chown without a birth time":   {identity{number: 7, created: 200, handle: "a"}, true},
		"a file server's new handles":  {identity{number: 7, created: 100, handle: "b"}, true},
		"handles are no longer given":  {identity{number: 7, created: 100}, true},
		"a reused number":              {identity{number: 7, created: 200, handle: "b"}, false},
		"a reused number, no handle":   {identity{number: 7, created: 200}, false},
		"another number":               {identity{number: 8, created: 100, handle: "a"}, false},
		"in a snapshot of a subvolume": {identity{number: 7, created: 100, handle: "b", inSubvolume: true}, false},
	} {
		if got := c.now.isSame(recorded); got != c.same {
			t.Errorf("%s: isSame is %v", name, got)
		}
	}
}
