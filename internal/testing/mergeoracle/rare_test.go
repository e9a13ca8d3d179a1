package mergeoracle

import "testing"

// TestRareHistories plays combinations that a few hundred random histories seldom have. A change of the generator needs new seeds.
func TestRareHistories(t *testing.T) {
	seeds := map[string]uint64{
		"a chosen value, and then a rebuild of its table":           24862,
		"a rebuild in a source that contains the target":            23033,
		"a restated import meets a moved column":                    22099,
		"a picked row that its own branch has deleted":              11317,
		"a picked save writes back the value of an unpicked import": 20624,
		"a picked import removes a row that arrives later":          24855,
		"one transaction resets a counter and lowers it":            23715,
		"the source has edited both rows of a reused key":           23279,
	}
	o := &oracle{t: t}
	for name, seed := range seeds {
		if played := o.play(newStory(seed)); played.err != nil {
			t.Errorf("%s: %v\nTo repeat it: AERGO_SEED=%d go test ./internal/testing/mergeoracle", name, played.err, seed)
		}
	}
}
