package httpapi

// about introduces the reference.
const about = `A ledger as JSON over HTTP. In each address, LEDGER is the path in the line that aergo serve prints: the name of its folder or, on a host of many, OWNER/NAME.

A revision names a block, as in the command: a branch, a tag, the first digits of a block id, main~3, #12 or @2026-11-01. In a path, write # as %23 and / as %2F.

INTEGER is a number of 64 bits. JavaScript reads it exactly up to 2^53; for larger ones ask for CAST(x AS TEXT). BLOB is a text of 0x and hexadecimal digits, NULL is null, a time is RFC 3339 in UTC. Fields are added, and never renamed or removed.

The log comes in pages: an answer with the field next has more, and you get them with page=NEXT. A query and a diff give all their rows in one answer, each on a line of its own, even a million. The server sends them as it finds them, so a program can read them line by line. If something fails on the way, the connection breaks.

You can send 1 MB of JSON, or 2 MB of signed requests, at once. Members of the ledger who use a token or a key can send 32 MB of requests. The server runs 16 operations of one address at a time, over all protocols together, and the next ones wait. Signed requests and calls do not wait for them.

Who reads a public ledger needs no name. Otherwise use a token, with curl -u NAME:SECRET; the clients for Python and JavaScript use a key. What you may not read looks as if it did not exist.

Each answer to a GET has an ETag, except a list of over 256 KiB. Send it back as If-None-Match, and an answer that is still the same comes without content, with status 304. What all 64 digits of a block id name never changes, and caches keep it for a day.

An error has a code, what happened, and what to do next. With status 429 or 503 and the header Retry-After, ask again after so many seconds.`

// groups are the parts of the reference.
var groups = []struct{ name, text string }{
	{"Read", "What the ledger has, now and at any earlier block."},
	{"Follow", "What happens from now on."},
	{"Write", "Calls of actions, and merges. A key signs each of them, and no server can make one in somebody's name."},
	{"Prove", "Files that convince somebody who knows nothing but the id of the ledger."},
}

// entry describes an operation in the reference. In its curl example, words like TABLE are placeholders, see sample.
type entry struct{ group, curl, text string }

// manual has the entry of each operation.
var manual = map[string]entry{
	"status":   {"Read", `curl URL/status`, ""},
	"branches": {"Read", `curl URL/branches`, ""},
	"branch":   {"Read", `curl URL/branches/main`, "With If-None-Match, this is the cheapest way to ask whether something has happened."},
	"log":      {"Read", `curl 'URL/log?limit=2'`, "The list follows the first parent of each block, so it has each merge as one block."},
	"block":    {"Read", `curl URL/blocks/main`, "If you ask by all 64 digits of the id, refs is empty."},
	"transaction": {"Read", `curl URL/transactions/TRANSACTION`,
		"If several blocks have the transaction, after a merge, block is the one that counts on main."},
	"diff":      {"Read", `curl 'URL/diff?from=EARLIER&table=TABLE'`, ""},
	"contracts": {"Read", `curl URL/contracts`, ""},
	"contract":  {"Read", `curl URL/contracts/CONTRACT`, ""},
	"query": {"Read", `curl URL/query -d '{"sql": "SELECT * FROM TABLE WHERE COLUMN = ?1", "params": [VALUE]}'`,
		"A query may also read log(), txs(), events(), history(), blame() and diff(), which tell how the rows came about. For pages, end the query with LIMIT 100 OFFSET 200, and send the block of the first answer as at: so all pages are of one block."},
	"query-table": {"Read", `curl -G URL/query --data-urlencode 'sql=SELECT * FROM TABLE' -d format=csv`,
		"A table of a million rows goes straight into a spreadsheet, DuckDB or pandas. In CSV an empty field is NULL, and \"\" the empty text. With one column, NULL is an empty line: pandas needs skip_blank_lines=False. A text that a spreadsheet would run as a formula gets a leading apostrophe; programs add raw=1 to get it unchanged."},
	"events": {"Follow", `curl -N 'URL/events?since=0'`,
		"Server-sent events: one message for each block, with the block as its id. Store the id together with what you make of a message, and you get each event once, also after a restart. After an undo or a rebase, one message leads to the new head. A host of many ledgers has no streams."},
	"submit": {"Write", `curl --data-binary @requests.txt URL/transactions`,
		"Each line is a request as aergo request writes it: aergo request -o requests.txt call CONTRACT.ACTION. Answer i belongs to line i. If an answer got lost, send the line again: it counts once, and you get the first receipt with repeated=true."},
	"prepare": {"Write", `curl URL/prepare -d '{"contract": "CONTRACT", "action": "ACTION", "args": ARGUMENTS, "key": "PUBLIC"}'`,
		"For programs that can sign with ed25519 but cannot encode a transaction. Compare the text of the answer with what you want, sign the message, and send both to /prepared."},
	"prepare-merge": {"Write", `curl URL/prepare/merge -d '{"source": "SOURCE", "key": "PUBLIC"}'`,
		"Sign the answer as that of /prepare. If the signer may merge there, the server merges as soon as the branch has its approvals. Otherwise the request waits for the producer of the branch."},
	"prepare-approval": {"Write", `curl URL/prepare/approval -d '{"source": "SOURCE", "key": "PUBLIC"}'`,
		"An approval is for one block: after the next call on the source, it needs a new one."},
	"submit-prepared": {"Write", `curl URL/prepared -d @signed.json`, ""},
	"call": {"Write", `curl URL/calls -u "$TOKEN" -d '{"contract": "CONTRACT", "action": "ACTION", "args": ARGUMENTS}'`,
		"For tools that cannot sign. TOKEN is NAME:SECRET. The server keeps a key for each token, and the ledger shows the name of that key."},
	"receive": {"Write", `curl URL/in/shop.receive -u "$TOKEN" -d '{"order": 1017}'`,
		"For webhooks of other services: the URL that they call is https://NAME:SECRET@…. The action takes the JSON apart with json_extract. Any status but 2xx means that the message must come again."},
	"preview": {"Write", `curl -X POST URL/previews/pr-41 -u "$TOKEN"`,
		"It is the branch preview/pr-41, with the rows that main has now. A second time it begins again. Only the token that aergo db preview makes can do that. After 7 days, the branch is deleted."},
	"preview-deploy": {"Write", `curl --data-binary @shop.sql URL/previews/pr-41/shop -u "$TOKEN"`,
		"The server signs the deploy with its own key, so the owner of the contract must be the one whose key it has. Nothing leaves the preview."},
	"preview-end": {"Write", `curl -X DELETE URL/previews/pr-41 -u "$TOKEN"`, ""},
	"prove-row": {"Prove", `curl -o row.proof 'URL/proofs/rows/TABLE?key=KEY'`,
		"The server publishes the head of the branch for it, as when somebody clones the ledger."},
	"prove-transaction": {"Prove", `curl -o transaction.proof URL/proofs/transactions/TRANSACTION`, ""},
	"check-proof": {"Prove", `curl --data-binary @row.proof URL/proofs/check`,
		"Who does not trust this server checks the file himself: aergo proof verify FILE --ledger ID."},
}
