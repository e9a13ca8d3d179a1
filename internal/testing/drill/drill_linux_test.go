package drill

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// acme produces the directory and has the logins, bolt gets killed, cargo has the small disk, and dock the bucket.
var validators = []string{"acme", "bolt", "cargo", "dock"}

const shop = `DIALECT 2;
CREATE TABLE sale (id INTEGER PRIMARY KEY);
CREATE TABLE customer (id INTEGER PRIMARY KEY, name TEXT NOT NULL);
CREATE ACTION sell(:id INTEGER) PUBLIC AS BEGIN INSERT INTO sale VALUES (:id); END;
`

type drill struct {
	*site
	load *load
	kill map[string]func() // by service

	wellAt time.Time // the present incident has begun after it
}

func TestDrill(t *testing.T) {
	d := &drill{site: newSite(t), kill: map[string]func(){}}
	d.setUp()
	d.isWell()
	d.run("", "curl -sf http://"+d.at("metrics-acme")+"/metrics | promtool check metrics")
	for _, incident := range []func(){d.killValidator, d.dropTable, d.expireLDAPPassword, d.expireToken, d.fillDisk, d.expireBucketKey} {
		incident()
		d.isWell()
	}
	d.checkNothingIsLost()
	d.loseQuorumWhileIdle()
}

func (d *drill) setUp() {
	d.mountSmallDisk("cargo")
	d.kill["minio"], d.kill["slapd"] = d.startMinIO("first-secret"), d.startLDAP("first-password")
	d.startNginx()
	d.write("shop.sql", shop)
	d.run("", `install -D new-credentials .aws/credentials; aergo init acme; cd acme; aergo deploy ../shop.sql --yes
		aergo sql "INSERT INTO shop.customer WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 2000) SELECT i, 'c' || i FROM r"
		cp ../new-password .aergo/ldap-password`)
	secret := matches(d.T, `only now: (\S+)`, d.run("acme", "aergo token new till --call shop.sell"))[0]
	d.write("acme/.aergo/login.toml", `ldap = "ldap://%s"
reader = "cn=reader,o=example"
secret = "ldap-password"
people = "o=example"
groups = "o=example"
rights = {audit = "reader on main"}
`, d.at("slapd"))
	for _, name := range validators[1:] {
		d.run("", fmt.Sprintf("aergo clone acme %s; cp acme/.aergo/tokens.json %[1]s/.aergo", name))
	}
	d.run("cargo", "fallocate -l 200M ballast")
	d.run("dock", "aergo store attach s3://drill/dock")
	for _, name := range validators {
		d.run(name, fmt.Sprintf("aergo config serve.listen %s; aergo config serve.metrics %s; aergo config serve.address https://%s",
			d.at(name), d.at("metrics-"+name), d.at("nginx-"+name)))
		d.serve(name)
		d.run("acme", fmt.Sprintf("aergo identity add %s ../%[1]s/.aergo/machine; aergo grant machine --to %[1]s; aergo peers add %[1]s %[1]s %s", name, d.url(name)))
	}
	d.run("acme", strings.Join(matches(d.T, `(?m)^  (aergo (?:grant|identity) .*)`, read(d.T, d.path("acme.log"))), "\n"))
	d.run("acme", "aergo branch protect --producers "+strings.Join(validators, ","))
	for _, name := range validators[1:] {
		d.run(name, "aergo fetch")
	}
	d.run("", d.login())
	d.startPrometheus()
	d.load = d.startLoad(secret)
}

func (d *drill) url(validator string) string {
	return "https://" + d.at("nginx-"+validator) + "/" + validator
}

func (d *drill) login() string {
	return "echo sesame | AERGO_KEYS=chris aergo login --user chris " + d.url("acme")
}

// remedy returns the commands of the runbook for an alert: the block of its section that has a word.
func (d *drill) remedy(alert, word string) string {
	return matches(d.T, "```sh\n([^`]*"+word+"[^`]*)```", sectionFor(d.T, alert))[0]
}

func (d *drill) serve(validator string) {
	d.kill[validator] = d.start(validator, validator, d.remedy("AergoDown", "serve"))
	d.run(validator, "aergo activity") // it waits until the ledger is open
}

// notices waits until Prometheus has seen the conditions of alerts on a validator, which must take less than a minute, and then until they fire.
func (d *drill) notices(validator string, alerts ...string) {
	d.Helper()
	query := fmt.Sprintf(`count(ALERTS{instance=%q, alertname=~%q, alertstate=~"%%s"}) >= %d`, validator, strings.Join(alerts, "|"), len(alerts))
	d.await(query, d.finds(fmt.Sprintf(query, "pending|firing")))
	seen := time.Since(d.wellAt).Round(time.Second)
	fired := seen + d.await(query, d.finds(fmt.Sprintf(query, "firing")))
	if d.Logf("%s on %s: seen after %v, firing after %v", alerts, validator, seen, fired); seen > time.Minute {
		d.Error("that is too late")
	}
}

func (d *drill) takesCalls(names ...string) (took time.Duration) {
	d.Helper()
	for _, name := range names {
		before := d.load.count(name)
		took += d.await(name+" takes calls", func() bool { return d.load.count(name) > before+1 })
	}
	return took
}

const allWell = `sum(aergo_ready) == 4 and sum(aergo_validators_voting) == 16 and sum(aergo_failing_tasks) == 0`

func (d *drill) isWell() {
	d.Helper()
	d.Logf("all is well after %v", d.takesCalls(validators...)+d.await(allWell, d.finds(allWell)))
	d.wellAt = time.Now()
}

func (d *drill) killValidator() {
	d.kill["bolt"]()
	d.notices("acme", "AergoValidatorMissing")
	d.takesCalls("acme", "cargo", "dock")
	d.serve("bolt")
}

func (d *drill) fillDisk() {
	d.run("cargo", "! cat /dev/zero >>junk")
	d.notices("cargo", "AergoDiskLow")
	d.await("cargo is not ready", func() bool { // reopening the ledger frees some space
		d.run("cargo", "! cat /dev/zero >>junk")
		return d.finds(`ALERTS{instance="cargo", alertname="AergoNotReady", alertstate="firing"}`)()
	})
	d.takesCalls("acme", "bolt", "dock")
	d.run("cargo", d.remedy("AergoDiskLow", "ballast"))
}

// expireBucketKey replaces the key, since MinIO's temporary credentials last at least 15 minutes.
func (d *drill) expireBucketKey() {
	d.kill["minio"]()
	d.startMinIO("second-secret")
	d.notices("dock", "AergoStoreFails", "AergoNotReady")
	d.takesCalls("acme", "bolt", "cargo")
	d.run("dock", "NEW_FILE=../new-credentials\n"+d.remedy("AergoStoreFails", "aws"))
}

func (d *drill) expireLDAPPassword() {
	d.kill["slapd"]()
	d.startLDAP("second-password")
	d.run("", "! "+d.login())
	d.notices("acme", "AergoLoginsFail")
	d.run("acme", "NEW_FILE=../new-password\n"+d.remedy("AergoLoginsFail", "ldap"))
	d.kill["acme"]()
	d.serve("acme")
	d.run("", d.login())
}

func (d *drill) expireToken() {
	d.run("acme", "aergo token edit till --expires 1s")
	d.notices("acme", "AergoLoginsRefused")
	name := matches(d.T, `msg="login refused".* user=(\w+)`, read(d.T, d.path("acme.log")))[0]
	d.run("acme", "TOKEN="+name+"\n"+d.remedy("AergoLoginsRefused", "token"))
}

func (d *drill) dropTable() {
	const list = "aergo query --format csv 'SELECT * FROM shop.customer ORDER BY id' 2>/dev/null" // a note counts the waiting sales
	customers, before := d.run("acme", list), time.Now().Add(-time.Second).Format(time.RFC3339)
	d.run("acme", "aergo sql 'DROP TABLE shop.customer'")
	d.notices("bolt", "AergoManyRowsDeleted")
	d.run("acme", "TABLE=shop.customer BEFORE="+before+"\n"+d.remedy("AergoManyRowsDeleted", "restore"))
	if d.run("acme", list) != customers {
		d.Error("the customers are not back")
	}
}

func (d *drill) checkNothingIsLost() {
	d.load.stop()
	var acknowledged []int64
	for _, ids := range d.load.acknowledged {
		acknowledged = append(acknowledged, ids...)
	}
	for _, name := range validators {
		d.await(name+" has all acknowledged calls", func() bool {
			// Without --at, a query also shows the calls that wait.
			sales := strings.Fields(d.run(name, "aergo query --format csv --at $(aergo log -n 1 | head -1 | cut -d' ' -f1) 'SELECT id FROM shop.sale'"))
			return !slices.ContainsFunc(acknowledged, func(id int64) bool { return !slices.Contains(sales, fmt.Sprint(id)) })
		})
		d.run(name, "aergo verify --full")
	}
	d.Logf("%d of %d calls were acknowledged, and each validator has them all", len(acknowledged), d.load.sent.Load())
}

func (d *drill) loseQuorumWhileIdle() {
	d.wellAt = time.Now()
	d.kill["bolt"]()
	d.kill["cargo"]()
	d.notices("acme", "AergoQuorumLost", "AergoNotReady")
	d.serve("bolt")
	d.serve("cargo")
	d.await(allWell, d.finds(allWell))
}
