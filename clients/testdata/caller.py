# Calls a ledger that it may not read. caller.mjs does the same.
import sys

sys.path.insert(0, ".")
import aergo

shop = aergo.connect(sys.argv[1], aergo.Key.load(sys.argv[2]))
receipt = shop.call("shop.sell", {"sku": "tea", "n": 1})
print(receipt["rows"][0]["stock"], len(receipt["changes"]))
try:
    shop.query("SELECT * FROM shop.item")
except aergo.Refused as e:
    print(e.code)
