package cli

import "testing"

// A code may be written as people do.
func TestFullCode(t *testing.T) {
	for typed, want := range map[string]string{"AG0410": "AG0410", "ag410": "AG0410", "410": "AG0410", "[AG0410]": "AG0410", "0410": "AG0410", "AGO410": "AGO410", "": ""} {
		if got := fullCode(typed); got != want {
			t.Errorf("%q is %q", typed, got)
		}
	}
}
