package mergeoracle

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestRareHistories plays combinations that a few hundred random histories seldom have. A change of the generator needs new seeds.
func TestRareHistories(t *testing.T) {
	tier.Slow(t)
	seeds := map[string]uint64{
		"a merge back of chosen rows, after a conversion was left out":       229905815952871,
		"a chosen value, and then a rebuild of its table":                    24862,
		"a rebuild in a source that contains the target":                     23033,
		"a restated import meets a moved column":                             22099,
		"a picked row that its own branch has deleted":                       11317,
		"a picked save writes back the value of an unpicked import":          20624,
		"a picked import removes a row that arrives later":                   24855,
		"one transaction resets a counter and lowers it":                     23715,
		"the source has edited both rows of a reused key":                    23279,
		"a rebuild that was signed as rows, and then a deletion":             999004115,
		"opposite choices of a row, and then an edit of one":                 111004948,
		"a reused key beside a choice of an earlier merge by cell":           333000736,
		"a picked edit of a row that only the source has chosen to keep":     333003910,
		"a choice to delete a row, and then a drop of a column":              777000211,
		"a kept row whose key the upstream has used again":                   777000245,
		"a deleted row whose count equals that of another row":               888000525,
		"an edit of a row that an earlier choice has rejected":               888002744,
		"an edit of a row that a choice on the source has replaced":          888002434,
		"a picked edit of a row whose insertion stays behind":                999001832,
		"a picked edit of a row that a choice has replaced":                  555001915,
		"a drop that was left out, and then a merge by cell":                 555003192,
		"an excluded edit in a source that contains the target":              999003855,
		"a deletion of a row whose insertion was excluded":                   9100611,
		"a choice on the source to delete a row that the target keeps":       9101201,
		"a pull of a picked edit, after which an earlier one runs":           9102089,
		"a pull whose last choice would also settle a merge by cell":         209846525941948,
		"a rebase onto a picked deletion of the branch's own row":            9102926,
		"a picked import on a row that a choice has brought back":            9103775,
		"an edit of a restated row that a pick has rejected":                 9104397,
		"a deletion of a row that the source has picked in place of its own": 9200249,
		"an edit of a row that a rebase of the source has replaced":          9200752,
		"a restated edit of a row whose key the target has used again":       9303110,
		"an import that was left out, in a source that contains the target":  9400407,
		"a choice between two rows, after a deletion that was left out":      9404651,
		"an edit of a moved column, in a row with an earlier choice":         9504986,
		"a deletion that ran before its row was merged":                      9501686,
		"a chosen value, and then a rebuild that is left out":                117347634533786,
		"an edit of a reused key, after a rebuild that is left out":          117347634533904,
		"a transaction that resets a counter and ends at the same value":     117347634534124,
		"a pull after a pick whose row has replaced the branch's own":        117347634534836,
		"each side has excluded a payment of the other":                      117347634536549,
		"a picked removal that found no row, which arrives later":            254583172162832,
		"an edit after a rebuild, of a key that the target has used again":   254583172164233,
		"a row that a choice brings back, after a column was moved":          254583172164462,
		"an edit that the source has given up with a row that it left out":   254583172165978,
		"a deletion of a row that was edited between two rebuilds":           106378461076689,
		"a new column of a row that was deleted, and kept by choice":         106378461078331,
		"a call on a row that only a unit which is left out brings back":     106378461080243,
		"a collision in a row that the source deletes later":                 241517899388050,
		"a key that a merge has given to another row":                        241517899390237,
		"a chosen value in a moved column":                                   241517899390959,
		"a chosen row with a column that the target lacks":                   241517899392282,
		"a row that returns with a cell from an earlier merge":               159966844645791,
		"a picked deletion, after both sides have rebuilt the table":         159966844649683,
		"an import with a new column that the target has left out":           159966844649857,
		"a rebase with an earlier choice, across a conversion":               159966844650626,
		"a row that both sides have brought back, and one has deleted again": 159966844650612,
		"an edit that was left out, in a row with a chosen value":            10637085922810,
		"a row that returns after a backfill has run without it":             166088908643070,
		"a row that returns after one of its edits was left out":             73162857657639,
		"a restated deletion that is left out":                               73162857658673,
		"a deleted row whose counter a choice has set":                       20018135462420,
		"a merge back after the loss of a backfill was accepted":             218805591768537,
		"an accepted edit of a column that only its own branch has":          176437056285800,
		"opposite choices of a row, and then edits of both":                  133252042433450,
	}
	playAll(t, inFolder.story, seeds)
}

// TestRarePushes is TestRareHistories for clones.
func TestRarePushes(t *testing.T) {
	tier.Slow(t)
	playAll(t, onServer.story, map[string]uint64{
		"a plain push that overwrites a cell":                           49,
		"a requested merge whose choice leaves its only edit out":       34,
		"a refused edit that builds on a migration which has landed":    90,
		"an edit after a rebuild that meets other rows, but as many":    5034,
		"two imports that deploy the same actions":                      5089,
		"a deploy for another version with the same number":             5114,
		"an accepted deploy that cannot run":                            209848253260985,
		"a requested merge whose edit changes nothing":                  150700155428213,
		"a waiting edit whose block has the number of a migration":      175410690132698,
		"a merge back after a rebuild, a rename and a choice":           142647809852469,
		"a waiting deletion of a row whose key is reused after a fetch": 91167234655782,
	})
	playAll(t, onHost.story, map[string]uint64{
		"a picked edit of a row that a pull has put in the place of the target's": 274807814598448,
		"a waiting edit of a row that a choice in another push has replaced":      113794466819519,
		"a waiting call of another table, after a migration that fails":           32591929570336,
		"a requested merge that repeats a migration by choice":                    43500871996998,
		"a chosen value whose edit is left out":                                   43500871996959,
	})
}

// TestRareShopHistories is TestRareHistories for the shop.
func TestRareShopHistories(t *testing.T) {
	tier.Slow(t)
	for name, seed := range map[string]uint64{
		"a merge back restores a sale, whose trigger counts":              258308531391505,
		"a merge back keeps a chosen value":                               104844190379575,
		"a merge back keeps a chosen value that a trigger has written":    80653657212618,
		"a merge back keeps a chosen value, after a change of the key":    205702805056579,
		"a merge back has no total of a sale that is left out":            80653657213442,
		"a total equals the sum of its sales after a merge back":          167132256194513,
		"a swap and a deletion hide a sale that a choice should keep":     258308531392061,
		"an edit of a deleted row, whose key an equal row has taken":      108045676306158,
		"a chosen deletion of a row whose key follows its parent":         258308531391192,
		"a deletion of a parent whose child's move is left out":           69016199600954,
		"a trigger's cell in a row whose move was reverted":               69016199598214,
		"the target has reverted a swap":                                  241992558241004,
		"a row with a total replaces one that has children":               108045676305553,
		"a merge back after a migration, with a deleted row":              241992558241052,
		"a parent returns whose key another row has had meanwhile":        85757723299087,
		"a kept row whose parent's key is that of another row":            85757723299192,
		"a moved row returns, and then its parent":                        85757723299211,
		"an edit of a swapped row that a cascade deletes":                 85757723299555,
		"a deletion of a row in which both sides have set the same value": 85757723300024,
		"only the trigger of a temporary row is left of a transaction":    85757723300447,
		"an accepted parent whose children cannot return":                 85757723301078,
		"a swap of parents, and a child that gets the old key of its own": 85757723302455,
		"a change of the key of a row whose insertion is left out":        85757723302491,
		"a kept parent whose child's key is that of another row":          85757723302869,
		"a merge back restores a sale, and then the total":                85757723301693,
		"a merge back deletes the audit row of a restored value":          85757723299461,
		"a merge back after a migration, with a renamed column":           103,
		"a swap of two rows, of which a migration has converted one edit": 85757723302142,
		"a rule decides a cell, and then its column is renamed":           922501,
		"a parent returns under a new key, with a child of the target":    80653657212203,
		"an upsert of a deleted row, and then a change of its key":        80653657213383,
		"two swapped children return":                                     80653657214579,
		"a reverted change of a reference, whose old parent has moved":    80653657215521,
		"a reverted edit that has set the value of the target":            80653657215761,
		"a kept parent has got a child just before its deletion":          80653657214688,
		"a new row is edited, and then follows the key of its parent":     69016199598612,
		"a failed transaction has only the trigger of a temporary row":    69016199599005,
		"a child returns whose old key has a conflict about another row":  69016199599436,
		"a child returns that the deleting transaction has edited":        69016199601279,
		"a change of the key of a deleted row, whose old key is reused":   69016199601513,
		"a kept parent has got a child in the deleting transaction":       80653657215359,
		"a child in conflict returns with its parent, and then moves":     167132256192573,
		"a merge back after a migration has converted a new row":          167132256192789,
		"a moved child stays deleted if the source has deleted it too":    205198548079449,
		"a kept parent counts a child that the target has moved to it":    205198548079870,
		"a revert fails because the target has deleted the old parent":    205198548080141,
	} {
		t.Run(name, func(t *testing.T) {
			o := &oracle{t: t, counts: tally{}, failures: map[failureKind]int{}}
			o.judgeShop(seed)
		})
	}
}

func playAll(t *testing.T, draw func(seed uint64) story, seeds map[string]uint64) {
	o := &oracle{t: t}
	for name, seed := range seeds {
		s := draw(seed)
		if played := o.play(s); played.err != nil {
			t.Errorf("%s: %v\nTo repeat it: %s", name, played.err, s.commandToRepeat())
		}
	}
}
