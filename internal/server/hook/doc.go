// Package hook runs a program or sends a signed POST to a URL, after an event of a ledger or on a schedule.
//
//	h, err := hook.Set(dir, hook.Hook{Name: "mail", On: "shop.sold", Program: []string{"./mail.sh"}, …})
//	runner := hook.Runner{Dir: dir, Ledger: …, Key: …, Log: …}
//	runner.Run(ctx)
//
// A program gets the message as JSON on its standard input. Each line of its standard output that is a JSON object is a call. A
// URL gets the message with the headers of Standard Webhooks (https://www.standardwebhooks.com).
//
// A program whose name ends with .wasm is a WebAssembly module. It runs in [Sandbox], and nobody has to trust it.
//
// # Invariants
//
//   - A hook gets each message at least once, and first attempts begin in order. A message is delivered when the program has
//     ended with status 0 and its calls are made, or when the URL has answered with a status 2xx.
//   - A failed event is retried later, and later events do not wait for it, however many fail. A failed block stops the hook,
//     because a consumer of blocks needs them in order.
//   - A hook gets one message at a time, unless an event is slow. That event is stored like a failed one, and runs on while later
//     events overtake it. Blocks and scheduled runs are never overtaken.
//   - A message that would take a chain of hooks past its limits fails, and only the user can retry it. See package hookchain.
//   - The calls for a message have the same idempotency keys on every host. So they take effect once, wherever they are made
//     and however often.
//   - The calls of a program are on the disk before the first of them is made. So a host that dies between two calls makes
//     the others later, and does not run the program again.
//   - A message for a URL is made anew for each attempt. So a hook whose account has lost its rights gets nothing more.
//   - Set and Remove write hook.json, and only the Runner writes the other files. So the file of a hook that exists never
//     has two writers, in whatever process they are.
package hook
