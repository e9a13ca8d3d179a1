package personal_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/personal"
)

func TestNames(t *testing.T) {
	const (
		ann = "ag1qyg6mdqxajhuvtplnytztdc404kre9cvj3pp9mpqtl9ez4nx4z0uq6wqmgr"
		ben = "ag1q9w9ent4k0lgndk8ahdg548wzf4as0a9vv0j9epmwrdq222ts35lc0cuhkp"
	)
	shop := personal.Name(ann, "shop")
	if shop != "by_qyg6mdqxajhuvtplnytztd_shop" || personal.Name(ben, shop) != shop {
		t.Errorf("Ann's shop is called %s, and for Ben %s", shop, personal.Name(ben, shop))
	}
	if !personal.Is(shop) || !personal.IsOf(shop, ann) {
		t.Error("the name is not Ann's")
	}
	for _, other := range []string{ben, "", "ag1", "shop"} {
		if personal.IsOf(shop, other) {
			t.Errorf("the name is also that of %q", other)
		}
	}
	for _, name := range []string{"shop", "by_", "by_region_and_customer_id_x", "by_qyg6mdqxajhuvtplnytztd", "by_qyg6mdqxajhuvtplnytztdc_shop", "by_qyg6mdqxajbuvtplnytztd_shop"} {
		if personal.Is(name) {
			t.Errorf("%s counts as a personal name", name)
		}
	}
}
