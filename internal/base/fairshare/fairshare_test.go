package fairshare

import "testing"

// TestShare has some people take all they can get, one after another: each of them gets something, and there is never
// more than there is.
func TestShare(t *testing.T) {
	for _, limit := range []int{1, 2, 7, 64, 10_000} {
		total := 0
		for n := range 20 {
			has := 0
			for has < Share(has, total, limit) {
				has++
				total++
			}
			if rest := limit - total; has < rest || has > rest+1 {
				t.Errorf("of %d, number %d got %d, and %d are left", limit, n, has, rest)
			}
		}
		if total > limit {
			t.Errorf("%d of %d were given", total, limit)
		}
	}
}

func TestClient(t *testing.T) {
	for address, want := range map[string]string{
		"192.0.2.1:80": "192.0.2.1", "[::ffff:192.0.2.1]:80": "192.0.2.1", "192.0.2.1": "192.0.2.1", "[::1]:80": "::/64",
		"[2001:db8::1]:80": "2001:db8::/64", "[2001:db8::ffff:1]:81": "2001:db8::/64", "[fe80::1%eth0]:80": "fe80::/64", "@": "@", "": "",
	} {
		if got := Client(address); got != want {
			t.Errorf("%q is %q, want %q", address, got, want)
		}
	}
}
