# Sends each sample with a key and with a token, and reads it back. roundtrip.mjs does the same.
import json
import sys
import unittest
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from uuid import UUID

sys.path.insert(0, ".")
import aergo


def moment(text):
    return datetime.strptime(text + ("Z" if "." in text else ".0Z"), "%Y-%m-%d %H:%M:%S.%f%z")


def interval(text):
    days, _, clock = text.replace("-", "").split()
    length = timedelta(int(days)) + (moment("2000-01-01 " + clock) - moment("2000-01-01 00:00:00"))
    return -length if text.startswith("-") else length


RETURNED = {"NULL": lambda _: None, "INTEGER": int, "REAL": float, "BOOLEAN": json.loads}
SENT = {
    **RETURNED, "DECIMAL": Decimal, "DATE": date.fromisoformat, "INTERVAL": interval, "UUID": UUID,
    "BLOB": lambda text: bytes.fromhex(text[2:]),
    "TIME": lambda text: moment("2000-01-01 " + text).time(),
    "TIMESTAMP": lambda text: moment(text).replace(tzinfo=None),
    "TIMESTAMPTZ": lambda text: moment(text[:-3]),
}

address, file, samples = sys.argv[1:]
shop, till = aergo.connect(address, aergo.Key.load(file)), aergo.connect(address, token="till:secret")
for i, s in enumerate(json.loads(Path(samples).read_bytes()), 1):
    action, kind = "shop.put_" + s["table"], s["kind"]
    v, want = SENT.get(kind, str)(s["text"]), RETURNED.get(kind, str)(s["text"])
    if s["refused"]:
        for send in (shop.sign, till.call):
            with unittest.TestCase().assertRaisesRegex((ValueError, aergo.Refused), "argument v", msg=s):
                send(action, {"id": i, "v": v})
        continue
    for receipt in (shop.call(action, {"id": i, "v": v}), till.call(action, {"id": -i, "v": v})):
        for row in (receipt["rows"][0], receipt["events"][0]["fields"], receipt["changes"][0]["new"]):
            assert row["v"] == want, (s, row)
    match = {"NULL": "v IS NULL AND ?2 IS NULL", "JSON": "CAST(v AS TEXT) = ?2"}.get(kind, "v = ?2")
    rows = shop.query(f"SELECT v FROM shop.{s['table']} WHERE id = ?1 AND {match}", i, v, binary=True)
    assert rows == [{"v": v if kind == "BLOB" else want}], (s, rows)
