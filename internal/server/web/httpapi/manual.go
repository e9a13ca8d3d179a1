package httpapi

import "strings"

// about introduces the reference.
const about = `This API reads and writes a ledger as JSON over HTTP. In each URL, LEDGER is the path in the address that aergo serve prints: the name of the ledger's folder, or OWNER/NAME on a host with many ledgers.

A revision names a block: a branch, a tag, a prefix of a block id, main~3, #12 or @2026-11-01. In a URL path, write # as %23 and / as %2F.

In JSON, an SQL INTEGER is a 64-bit number. JavaScript is exact only up to 2^53, so select larger values with CAST(x AS TEXT). A BLOB is a hexadecimal string that begins with 0x, NULL is null, and times are RFC 3339 in UTC. Fields may be added, but never renamed or removed.

GET /log and queries with a limit are paginated: if a response has the field next, pass its value as page to get more. The server streams the rows of queries and diffs, one per line. If an error occurs during streaming, the server aborts the connection.

The body of an HTTP request may hold 1 MB of JSON. A file of signed requests for POST /transactions may hold 2 MB, or 32 MB if the sender is a member of the ledger and authenticates. The server runs at most 16 operations per client address at a time, across all protocols, and queues the rest. Signed requests and calls bypass this queue.

Reading a public ledger requires no authentication. For a private ledger, send an API token's name and secret with curl -u NAME:SECRET. The Python and JavaScript clients authenticate with your signing key instead. Anything that you may not read is reported as not found.

Every GET response has an ETag, except lists larger than 256 KiB. Send it as If-None-Match to get status 304 if nothing changed. A resource addressed by a full 64-digit block id is immutable, and may be cached for a day.

An error response contains a code, a message and a suggested next step. After status 429 or 503 with a Retry-After header, wait that many seconds and retry.`

// groups are the parts of the reference.
var groups = []struct{ name, text string }{
	{"Read", "These operations read the ledger at its head or at any earlier block."},
	{"Follow", "This operation streams changes as they happen."},
	{"Write", "These operations call actions and merge branches. Every write is signed, either by the client or by the server on behalf of a token (a name and secret)."},
	{"Propose", "With these operations a bot proposes changes and takes part in their review. aergo token new NAME --propose makes its token, which has no role on main."},
	{"Prove", "A proof is a file that anyone can verify offline, given only the ledger id."},
}

// entry describes an operation in the reference. In its curl example, words like TABLE are placeholders, see sample.
type entry struct{ group, curl, text string }

// manual has the entry of each operation.
var manual = map[string]entry{
	"status":   {"Read", `curl URL/status`, ""},
	"branches": {"Read", `curl URL/branches`, ""},
	"branch":   {"Read", `curl URL/branches/main`, "With If-None-Match, this is the cheapest way to poll for new blocks."},
	"log":      {"Read", `curl 'URL/log?limit=2'`, "The list follows first parents, so a merge appears as one block."},
	"block":    {"Read", `curl URL/blocks/main`, "If you give the full 64-digit block id, the field refs (branch and tag names) is empty."},
	"transaction": {"Read", `curl URL/transactions/TRANSACTION`,
		"After a merge, several blocks can contain the same transaction, each with its own receipt. The response then has the receipt that counts on main, and the field block names its block."},
	"diff":      {"Read", `curl 'URL/diff?from=EARLIER&table=TABLE'`, ""},
	"contracts": {"Read", `curl URL/contracts`, ""},
	"contract":  {"Read", `curl URL/contracts/CONTRACT`, ""},
	"query": {"Read", `curl URL/query -d '{"sql": "SELECT * FROM TABLE WHERE COLUMN = ?1", "params": [VALUE]}'`,
		"A query can also use the history functions log(), txs(), events(), history(), blame() and diff(). For the next page, repeat the request with the field page. All pages read the block of the first one, also on another replica. Use an ORDER BY without ties: if the order changes, the page is refused."},
	"query-table": {"Read", `curl -G URL/query --data-urlencode 'sql=SELECT * FROM TABLE' -d format=csv`,
		"In CSV, an empty field is NULL and \"\" is the empty string. With a single column, NULL is an empty line, so pandas needs skip_blank_lines=False. Text that a spreadsheet would run as a formula gets a leading apostrophe, unless you add raw=1."},
	"events": {"Follow", `curl -N 'URL/events?since=0'`,
		"The response is a stream of server-sent events, one message per block, with the block id as message id. To process each event exactly once across restarts, store that id together with your results. If aergo undo or a rebase removes blocks that you have received, the next message is for the branch's new head, and covers all changes since your last message. A server that hosts many ledgers does not offer streams."},
	"submit": {"Write", `curl --data-binary @requests.txt URL/transactions`,
		"A signed request is a line of text that holds a call and its signature. To write one, run aergo request -o requests.txt call CONTRACT.ACTION. The body has one per line, and the results are in the same order. If a response is lost, resend the body: each call is applied only once, and you get the original receipt with repeated=true."},
	"prepare": {"Write", `curl URL/prepare -d '{"contract": "CONTRACT", "action": "ACTION", "args": ARGUMENTS, "key": "PUBLIC"}'`,
		"Use this operation if your program can sign with ed25519 but cannot encode a transaction. The response is a JSON object. Review its text field and sign the bytes in its message field. Then add a signature field to the object, and post it to /prepared."},
	"prepare-merge": {"Write", `curl URL/prepare/merge -d '{"source": "SOURCE", "key": "PUBLIC"}'`,
		"Sign the response's message field, add a signature field, and post the result to /prepared. If the signer may merge into the target branch, the server merges once the required approvals exist. Otherwise the request waits for the account that signs that branch's blocks. If edits must be restated so that none is lost, the route refuses with AG0752, because that takes several signatures: merge in the pages or with the command, or rebase the source."},
	"prepare-approval": {"Write", `curl URL/prepare/approval -d '{"source": "SOURCE", "key": "PUBLIC"}'`,
		"A protected branch can require approvals before a merge into it. An approval names the source branch's current head, so a later call on that branch requires a new approval."},
	"submit-prepared": {"Write", `curl URL/prepared -d @signed.json`, ""},
	"call": {"Write", `curl URL/calls -u "$TOKEN" -d '{"contract": "CONTRACT", "action": "ACTION", "args": ARGUMENTS}'`,
		"This operation is for tools that cannot sign. They send an API token instead (TOKEN is NAME:SECRET). The server keeps a separate signing key for each token, and the ledger records the token's name. A refused call gets the status 422, and its receipt with the fields of an error. A client that has logged in with its own key can call only READONLY actions here, which then make no transaction and cost no fee."},
	"receive": {"Write", `curl URL/in/shop.receive -u "$TOKEN" -d '{"order": 1017}'`,
		"Other services can send webhooks here, with an API token in the URL: https://NAME:SECRET@…. The action reads the JSON with json_extract. The sender should retry after any status other than 2xx."},
	"preview": {"Write", `curl -X POST URL/previews/pr-41 -u "$TOKEN"`,
		"A preview database is a temporary branch that starts with the current rows of main. The example creates the branch preview/pr-41. Repeating the request resets the branch. Only the token created by aergo db preview may use this operation. The branch is deleted after 7 days."},
	"preview-deploy": {"Write", `curl --data-binary @shop.sql URL/previews/pr-41/shop -u "$TOKEN"`,
		"The deploy affects only the temporary branch that POST /previews/{name} created. The server signs the deploy with its own key, which must belong to the contract's owner."},
	"preview-end": {"Write", `curl -X DELETE URL/previews/pr-41 -u "$TOKEN"`, ""},
	"create-branch": {"Propose", `curl URL/branches -u "$TOKEN" -d '{"name": "bot/prices"}'`,
		"The server makes the blocks of the branch with the token's key. Write there with POST /calls and its field branch, or with SQL at the PostgreSQL port. A change that the token has no right to make becomes a proposal, which somebody with that right accepts by merging it."},
	"merge-requests": {"Propose", `curl URL/merge-requests`, "The entries of each request lack its comments and reviews."},
	"open-merge-request": {"Propose", `curl URL/merge-requests -u "$TOKEN" -d '{"from": "bot/prices", "title": "New prices"}'`,
		"The request follows its branch, so later writes become part of it. If the token has an open request for the same branches, this updates its title and description."},
	"merge-request": {"Propose", `curl URL/merge-requests/1`,
		"The field merge has the rows that the merge would change now, and its conflicts. A merged request has the field outcome instead."},
	"comment-merge-request": {"Propose", `curl URL/merge-requests/1/comments -u "$TOKEN" -d '{"text": "All checks have passed."}'`, ""},
	"approve-merge-request": {"Propose", `curl URL/merge-requests/2/approvals -u "$TOKEN" -d '{"source": "REVIEWED"}'`,
		"The token needs the role writer on the target: aergo grant writer --to NAME --branch main. If the request has changed since you read it, the route refuses with AG0734. An approval can release a merge that was waiting for it."},
	"merge-merge-request": {"Propose", `curl URL/merge-requests/2/merge -u "$TOKEN" -d '{"source": "REVIEWED"}'`,
		"The token needs the role producer on the target. The merge is refused if it has conflicts. If the request in the response is still open, the merge waits for approvals or for the producer."},
	"close-merge-request": {"Propose", `curl URL/merge-requests/1/close -u "$TOKEN" -d '{"state": "withdrawn"}'`, ""},
	"token-key":           {"Propose", `curl URL/token -u "$TOKEN"`, "aergo clone asks for it when its address has a token."},
	"token-sign": {"Propose", `curl URL/token/signatures -u "$TOKEN" -d '{"purpose": "block", "hash": "` + strings.Repeat("0", 64) + `"}'`,
		"A clone that was made with a token of --propose gets each of its signatures here, so it can no longer sign once the token has expired or was revoked."},
	"prove-row": {"Prove", `curl -o row.proof 'URL/proofs/rows/TABLE?key=KEY'`,
		"A proof publishes the branch's newest block, as a clone does. After that, aergo undo cannot remove the block."},
	"prove-transaction": {"Prove", `curl -o transaction.proof URL/proofs/transactions/TRANSACTION`, ""},
	"prove-consistency": {"Prove", `curl -o consistency.proof 'URL/proofs/consistency?from=main~1'`, "It needs engine 2."},
	"check-proof": {"Prove", `curl --data-binary @row.proof URL/proofs/check`,
		"If you do not trust this server, check the file locally: aergo proof verify FILE --ledger ID."},
}
