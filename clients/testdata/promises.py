# Checks the promises of docs/reference/clients.md. promises.mjs does the same.
import pickle
import sys
import unittest

sys.path.insert(0, ".")
import aergo

raises = unittest.TestCase().assertRaisesRegex
address, file, replica = sys.argv[1:]
key = aergo.Key.load(file)
shop, till = aergo.connect(address, key), aergo.connect(address, token="till:secret")

# The address pins the server and the ledger.
with raises(aergo.Refused, "AG0802"):
    aergo.connect(address[:-32] + "0" * 32, key)
with raises(aergo.Refused, "AG0802"):
    aergo.connect(address.replace("https:", "http:"), key)
with raises(aergo.Refused, "AG0601"):
    aergo.connect(address.replace("#", "#0"), key)
with raises(aergo.Refused, "AG0202"):
    aergo.connect(address, key, "draft")

# The answer to the token's first call is cut off, and the call runs once.
first = till.call("shop.put", {"id": 1, "data": b"\0\xfe"}, message="first")
assert first["repeated"] and till.get("transactions/" + first["transaction"])["message"] == "first"
with raises(aergo.Refused, "AG0501"):
    aergo.connect(address, token="till:wrong")
with raises(TypeError, "argument text"):
    till.call("shop.put", {"id": 9, "text": b"\1"})
with raises(TypeError, "needs a key"):
    till.sign("shop.put", {"id": 9})

# A BLOB that was read as a text is an argument again, and no column or value is lost.
row, = shop.query("SELECT data FROM shop.note")
shop.call("shop.put", {"id": 2, "data": row["data"], "text": row["data"]})
assert shop.query("SELECT text, data FROM shop.note WHERE id = 2", binary=True) == [{"text": "0x00fe", "data": b"\0\xfe"}]
assert shop.query("SELECT a.id, b.id FROM shop.note a JOIN shop.note b ON a.id < b.id") == [{"id:1": 1, "id": 2}]
assert repr(shop.query("SELECT 3e18 AS x")[0]["x"]) == "3e+18"
assert next(till.follow(first["block"], rows=True))["rows"][0]["key"] == {"id": 2}

# A refusal says what is wrong, and can cross to another process.
with raises(aergo.Refused, r"put\(id INTEGER, text TEXT, data BLOB\)") as refused:
    shop.call("shop.put", {"id": "nine"})
assert vars(pickle.loads(pickle.dumps(refused.exception))) == vars(refused.exception)
assert shop.submit([shop.sign("none.put", {"id": 9})])[0]["code"] == "AG0401"
with raises(aergo.Refused, "16 MiB"):
    shop.sign("shop.put", {"id": 9, "data": bytes(2**24 + 1)})
for ledger in (shop, till):
    with raises(aergo.Refused, "AG0420"):
        ledger.call("shop.put", {"id": 9}, gas_limit=1)

for path in ("silent", "unfinished"):
    with raises(TimeoutError, "may still run"):
        aergo.connect(address, key, timeout=0.3).get(path)

# Without its producer, a call waits. Its idempotency key gets the outcome later.
order = ("shop.put", {"id": 3}, "note 3")
for credentials in ({"key": key}, {"token": "till:secret"}):
    with raises(aergo.Waiting, "AG0808") as waiting:
        aergo.connect(replica, **credentials).call(*order)
    assert pickle.loads(pickle.dumps(waiting.exception)).receipt["status"] == "waiting"
assert aergo.connect(replica, key, allow_waiting=True).call(*order)["status"] == "waiting"
assert shop.call(*order)["rows"] == [{"id": 3}]
