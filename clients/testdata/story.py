# Works on a private ledger whose server loses answers. story.mjs does the same.
import json
import sys

sys.path.insert(0, ".")
import aergo

address, file = sys.argv[1:]


def say(what, *answer):
    print(what, json.dumps(answer, separators=(",", ":")))


def refused(what, do):
    try:
        say(what, do())
    except aergo.Refused as e:
        say(what, e.code, e.receipt is not None and e.receipt["status"])


refused("without a key", lambda: aergo.connect(address))
key = aergo.Key.load(file)
shop = aergo.connect(address, key)
sold = shop.call("shop.sell", {"sku": "tea", "n": 2}, idempotency_key="order 1", message="Thé pour deux")
say("sold", sold["rows"], sold["repeated"])
say("message", shop.get("transactions/" + sold["transaction"])["message"] == "Thé pour deux")
again = shop.call("shop.sell", {"sku": "tea", "n": 2}, idempotency_key="order 1")
say("again", again["rows"], again["transaction"] == sold["transaction"])
refused("another order", lambda: shop.call("shop.sell", {"sku": "tea", "n": 3}, idempotency_key="order 1"))
refused("too much", lambda: shop.call("shop.sell", {"sku": "tea", "n": 1000}))
many = shop.submit([shop.sign("shop.sell", {"sku": "tea", "n": n}) for n in (1, 1000, 3)])
say("many", [r["status"] for r in many])
say("left", shop.query("SELECT stock, ?2 AS big FROM shop.item WHERE sku = ?1", "tea", 2**62))
say("before", shop.query("SELECT stock FROM shop.item", at="main~1"))
events = []
for block in shop.follow("0"):
    events += [e["fields"]["n"] for e in block["events"]]
    if len(events) == 3:
        break
say("events", events)
early, = shop.submit([shop.sign("shop.sell", {"sku": "tea", "n": 1})], until="ordered")
say("early", early["status"], early["promise"][:17])
with open(file + ".pdf", "w") as f:
    f.write("the paper")
receipt = shop.call("shop.attach", {"file": shop.store(file + ".pdf")})
say("paper", [dict(sorted(r.items())) for r in receipt["rows"]])
