package drill

import (
	"strings"
	"testing"
)

// A team works on a host behind the manual's nginx block, and the host's operator archives old blocks meanwhile.
func TestHostBehindNginx(t *testing.T) {
	s := newSite(t)
	s.startNginx()
	s.write("shop.sql", shop)
	host := "https://" + s.at("nginx-acme")
	s.start("acme", "", "aergo serve --root ledgers --listen "+s.at("acme")+" --address "+host)
	s.await("the host prints its link", func() bool { return strings.Contains(read(t, s.path("acme.log")), "aergo join") })
	as := func(name, folder, script string) string {
		t.Helper()
		return s.run(folder, "export AERGO_KEYS=$HOME/keys-"+name+"\n"+script)
	}
	join := `(aergo join ` + host + `\S+)`

	as("ann", "", matches(t, join, read(t, s.path("acme.log")))[0]+" --name ann; aergo init ann")
	invitation := as("ann", "ann", "aergo deploy ../shop.sql --yes; aergo publish "+host+"/ann/shop; aergo invite ben --role writer")
	as("ben", "", matches(t, join, invitation)[0]+"; aergo clone "+host+"/ann/shop ben")
	as("ben", "ben", "aergo call shop.sell id=1; aergo switch -c more; aergo call shop.sell id=2; aergo request open --title More")
	as("ann", "ann", "aergo request merge 1; aergo call shop.sell id=3")
	as("ben", "ben", "aergo switch main; aergo pull; aergo push --delete origin more")
	matches(t, "(Archived [3-9] blocks)", s.run("ledgers/ann/shop", "aergo archive main $HOME/old.bundle"))
	as("ben", "ben", "aergo switch -c most; aergo call shop.sell id=4; aergo request open --title Most")
	as("ann", "ann", "aergo request merge 2")
	if got := as("ann", "", "aergo clone -q "+host+"/ann/shop late >/dev/null; aergo -C late query --format csv 'SELECT count(*) n FROM shop.sale'"); got != "n\n4" {
		t.Errorf("a new clone has these sales: %s", got)
	}
	as("ann", "late", "aergo request list --all; aergo request show 1; aergo verify --full --accept-archived")
}
