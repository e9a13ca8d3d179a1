package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// only runs a command with mallory's key, which must end with this status, say a
// code and change nothing, and then with the key of who may:
// only 4 alice tag v1
func only(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: only STATUS KEY VERB…")
	}
	before := shown(ts)
	exits(ts, false, append([]string{args[0], "aergo", "--key", "mallory"}, args[2:]...))
	if said := ts.ReadFile("stderr"); !regexp.MustCompile(`^✗ AG\d{4} .*\n  \S`).MatchString(said) {
		ts.Fatalf("no code, or no next step: %s", said)
	}
	if after := shown(ts); after != before {
		ts.Fatalf("mallory's %s changed something:\n%s\n%s", strings.Join(args[2:], " "), before, after)
	}
	exits(ts, false, append([]string{"0", "aergo", "--key", args[1]}, args[2:]...))
}

// shown is what the ledger of the current folder says of itself.
func shown(ts *testscript.TestScript) string {
	r, err := repo.Open(ts.MkAbs("."), repo.Options{ReadOnly: true})
	ts.Check(err)
	defer r.Close()
	branches, err := r.Ledger().Branches()
	ts.Check(err)
	d, err := r.Ledger().Directory()
	ts.Check(err)
	pending, err := request.Kept(r.Ledger())
	ts.Check(err)
	text, err := json.Marshal(branches)
	ts.Check(err)
	return fmt.Sprint(r.Ledger().Current(), string(text), d.Block, len(pending))
}

// unguarded are the verbs that mallory's key is not tried with.
var unguarded = map[string]string{
	"the host and the directory judge them: host_people.txtar, host_merge_requests.txtar, host_restored.txtar": `rejoin publish invite team team_list team_add team_remove team_grant team_revoke
		org_create device device_list device_add device_remove access remove db_list db_rename db_archive db_unarchive db_delete db_restore
		request_list request_open request_comment request_changes request_unapprove request_withdraw request_enable request_reject`,
	"they read what is in this folder, or nothing": `checkout ls get cat query export sql status log reflog grep show diff blame bisect whatif events contract_list contract_new contract_get contract_fmt
		contract_show contract_diff contract_abi bundle_verify test identity_list identity_show peers_list dd_show dd_log
		dd_verify request_show verify proof_row proof_file proof_tx proof_consistency proof_verify proof_promise licence_check explain completion version help`,
	"what comes is verified, and who may not read gets nothing: repo.TestLyingPeer, repo.TestStrangerLearnsNothing": `fetch pull`,
	"they note where other copies are, and with whom this one exchanges": `remote remote_list remote_add remote_set-url remote_remove
		follow sync sync_status ban`,
	"the engine judges the row changes that they sign: repo.TestRowChangesNeedTheRightToWrite":              `track commit`,
	"they are about keys and ledgers of one's own":                                                          `key_new key_list key_show demo migrate serve activity config db_create`,
	"they use the credentials for a store that whoever runs them has, and change no ledger":                 `store_cache store_check store_detach store_mend store_recipients`,
	"they take what proves itself, or forget a local copy: repo.TestMethodsMatrix":                          `dd_import request_drop branch_restore gc`,
	"it signs only for contracts that the key owns: team_older_ledger.txtar":                                `share`,
	"it makes a call of the user's own, as aergo call does":                                                 `request_redo`,
	"they list links, or make calls that the engine judges: link.txtar, bridge.TestAccidentsOfOtherBridges": `link link_list link_add link_relay send`,
	"they read stamps, or make calls and grants that the ledger judges: stamp.txtar, stamp_witness.txtar":   `stamp_now stamp_schedule stamp_list stamp_keep stamp_accept`,
	"they make calls that the market's contract judges: market.txtar":                                       `market_offer market_buy market_deliver`,
	"what it signs is judged where it is submitted: repo.TestGive":                                          `give`,
	"they show what this folder or a clone has, to its reader, or publish what everybody may read":          `git_export git_push git_verify git_import git_allowed-signers`,
	"they sign with the machine's key, which the hub judges: testdata/script/nodes.txtar":                   `node_join node_leave`,
	"the company says who logs in: login.TestStolenLogin and TestForgedLogins":                              `login`,
	"they say what this folder's server answers and sends; the directory judges the rights of its tokens": `token token_list token_new token_edit token_revoke db_preview
		on on_list on_again on_skip on_remove`,
}

// TestEveryVerbIsTriedByMallory: each verb has a line in some script in which it
// is refused to mallory or a stranger, or a reason above.
func TestEveryVerbIsTriedByMallory(t *testing.T) {
	scripts, err := filepath.Glob("testdata/script/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	tried := ""
	line := regexp.MustCompile(`(?m)^(?:only \d \S+|(?:exits [467]|!) (?:exec )?aergo(?: -C \S+| --key \S+)*) (.*)$`)
	for _, name := range scripts {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range line.FindAllStringSubmatch(string(data), -1) {
			if strings.HasPrefix(m[0], "only") || strings.Contains(m[0], "mallory") || strings.Contains(m[0], "stranger") {
				tried += "\n" + m[1] + " "
			}
		}
	}
	reasons := map[string]bool{}
	for _, list := range unguarded {
		for _, verb := range strings.Fields(list) {
			reasons[strings.ReplaceAll(verb, "_", " ")] = true
		}
	}
	var walk func(before string, list []*cmdline.Command)
	walk = func(before string, list []*cmdline.Command) {
		for _, c := range list {
			verb := before + c.Name
			if has := strings.Contains(tried, "\n"+verb+" "); !cmdline.IsFamily(c) && has == reasons[verb] {
				t.Errorf("aergo %s: tried by mallory: %v, with a reason why not: %v", verb, has, reasons[verb])
			}
			delete(reasons, verb)
			walk(verb+" ", c.Subcommands)
		}
	}
	walk("", commands(&command.Context{}))
	for verb := range reasons {
		t.Errorf("there is no verb %s", verb)
	}
}
