# Sends the largest values, and reads them back. largest.mjs does the same.
import os
import sys

sys.path.insert(0, ".")
import aergo

shop, till = aergo.connect(sys.argv[1], aergo.Key.load(sys.argv[2])), aergo.connect(sys.argv[1], token="till:secret")
notes = [{"id": 1, "text": '🍵é"1' * 2**21, "data": None}, {"id": 2, "text": None, "data": os.urandom(2**24)}]
for receipt in shop.submit([shop.sign("shop.put", note, gas_limit=10**8) for note in notes]):
    assert receipt["status"] == "ok", receipt["reason"]
for note in notes:
    till.call("shop.put", {**note, "id": -note["id"]}, gas_limit=10**8)
    rows = shop.query("SELECT abs(id) AS id, text, data FROM shop.note WHERE text = ?1 OR data = ?2", note["text"], note["data"], binary=True)
    assert rows == [note, note]
