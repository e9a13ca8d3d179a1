#!/usr/bin/env python3
"""Fetches an exchange rate and prints a call of feed.report. See docs/how-to/report-exchange-rates.md.

Usage: rate.py PAIR URL KEY...
The KEYs lead to the rate in the JSON response: "rates USD" reads {"rates": {"USD": 1.0834}}.
"""

import json
import sys
import time
import urllib.request

pair, url, *names = sys.argv[1:]
now = time.time_ns() // 1_000_000
value = json.load(urllib.request.urlopen(url, timeout=30))
for name in names:
    value = value[name]
print(json.dumps({"call": "feed.report", "args": {"pair": pair, "rate": round(float(value) * 1_000_000), "at": now}}))
