package dd

import (
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/objectstore/object"
)

func TestRolesOfEveryGroup(t *testing.T) {
	w := staff(t)
	all, err := w.head().Roles()
	w.ok(err)
	people := accounts("alice", "bob", "carol", "dave", "rita", "mallory")
	for bits := range 1 << len(people) {
		var group []object.Account
		for i, a := range people {
			if bits>>i&1 == 1 {
				group = append(group, a)
			}
		}
		var want []RoleRecord
		for _, r := range all {
			if slices.Contains(group, r.Account) {
				want = append(want, r)
			}
		}
		if got, err := w.head().RolesOf(group...); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("the roles of %v are %v (%v), want %v", group, got, err, want)
		}
	}
}
