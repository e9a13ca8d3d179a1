# Prints the account of each key file, or why it is refused. keyfile.mjs does the same.
import sys

sys.path.insert(0, ".")
import aergo

for file in sys.argv[1:]:
    try:
        print(aergo.Key.load(file).account)
    except aergo.Refused as e:
        print(e.what)
