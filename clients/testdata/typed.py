# Sends a value of each type, and reads it back. typed.mjs does the same.
import sys
import unittest
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from json import dumps
from uuid import UUID

sys.path.insert(0, ".")
import aergo

shop = aergo.connect(sys.argv[1], aergo.Key.load(sys.argv[2]))
bill = {
    "total": Decimal("123456789012345678901234.5"), "paid": False, "weight": 0.1, "due": date(2026, 3, 1),
    "at": datetime(2026, 3, 1, 12, 0, 0, 500000, timezone(timedelta(hours=9))), "term": -timedelta(days=1, seconds=1),
    "id": UUID("a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"),
}
for name, value in (("total", 12.5), ("total", Decimal("NaN")), ("weight", float("inf")), ("due", bill["at"]), ("at", bill["at"].replace(tzinfo=None))):
    with unittest.TestCase().assertRaisesRegex((TypeError, ValueError), "argument " + name):
        shop.call("shop.add", {**bill, name: value})
shop.call("shop.add", bill)
where = "total = ?1 AND paid = ?2 AND weight = ?3 AND due = ?4 AND at = ?5 AND term = ?6 AND id = ?7"
for row in shop.query("SELECT * FROM shop.bill WHERE " + where, *bill.values()):
    print(dumps(row, separators=(",", ":")))
print(shop.call("shop.measure", {"text": "x" * 1_100_000})["rows"][0]["n"])
