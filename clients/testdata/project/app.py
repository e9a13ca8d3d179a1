# A user's program with the installed wheel.
import sys
import unittest

import aergo

address, file, replica = sys.argv[1:]
key = aergo.Key.load(file)
shop: aergo.Ledger = aergo.connect(address, key, timeout=60)
assert aergo.__version__ == "1.2.0rc3"
before: str = shop.get("blocks/main")["block"]
assert shop.call("shop.put", {"id": 1, "data": b"\1"}, gas_limit=50_000)["rows"] == [{"id": 1}]
assert shop.query("SELECT data FROM shop.note WHERE id = ?1", 1, binary=True) == [{"data": b"\1"}]
assert next(shop.follow(before))["events"][0]["name"] == "noted"
with unittest.TestCase().assertRaises(aergo.Waiting):
    aergo.connect(replica, key).call("shop.put", {"id": 2})


def mistakes() -> None:
    """With --strict, mypy fails unless each of these is an error."""
    shop.query("SELECT ?1", [1])  # type: ignore[arg-type]
    print(shop.call("shop.put")["row"])  # type: ignore[typeddict-item]
