# Calls on a branch with a price. price.mjs does the same.
import sys

sys.path.insert(0, ".")
import aergo

shop = aergo.connect(sys.argv[1], aergo.Key.load(sys.argv[2]))
receipt = shop.call("shop.add_item", {"sku": "tea", "stock": 1})
print(shop.price, receipt["fee"] // receipt["gas"])
shop.price -= 1
print(shop.submit([shop.sign("shop.sell", {"sku": "tea", "n": 1})])[0]["code"])
