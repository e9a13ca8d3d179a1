# Tries to sign values that a ledger cannot store exactly. inexact.mjs does the same.
import decimal
import sys
import unittest

sys.path.insert(0, ".")
import aergo


def refused(naming):
    return unittest.TestCase().assertRaisesRegex((TypeError, ValueError), naming)


shop = aergo.connect(sys.argv[1], aergo.Key.load(sys.argv[2]))
for stock in (12.5, 12.0, float("nan"), 2**63, -2**63 - 1, 2**64, decimal.Decimal("12.5"), "half \ud83c", [1]):
    with refused("argument stock"):
        shop.call("shop.add_item", {"sku": "tea", "stock": stock})
for value in (float("nan"), 2**64, "\udf75"):
    with refused(r"parameter \?2"):
        shop.query("SELECT ?1, ?2", 1, value)
with refused("gas_limit"):
    shop.sign("shop.sell", gas_limit=20.5)
with refused("idempotency_key"):
    shop.sign("shop.sell", idempotency_key=1.5)
for sku in ("🍵", "tea"):
    shop.call("shop.add_item", {"sku": sku, "stock": 2**63 - 1}, idempotency_key=None)
sys.stdout.reconfigure(encoding="utf-8")
for row in shop.query("SELECT sku, stock, ?1 AS x FROM shop.item ORDER BY sku", 0.5):
    print(row["sku"], row["stock"], row["x"])
