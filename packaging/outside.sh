#!/usr/bin/env bash
# Uses the library as another module does: Go fetches the last commit from a Git URL. The office and the van run three times, the second
# time with the office down. Then the size of a minimal program is compared with its budget.
set -euo pipefail
source=$(cd "$(dirname "$0")/.." && pwd)
module=$(go -C "$source" list -m)
budget=63000000 # bytes, with the tables for debuggers

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export CGO_ENABLED=0 GOPRIVATE=$module
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$source.insteadOf" GIT_CONFIG_VALUE_0="https://$module"

cp "$source"/examples/van/{main.go,shop.sql} .
mkdir minimal
sed -n '/^```go$/,/^```$/p' "$source/README.md" | grep -v '^```' >minimal/main.go
go mod init example.org/van
go get "$module@$(git -C "$source" rev-parse HEAD)"
go mod tidy

go build -o van.bin .
(./van.bin && ./van.bin -office=false && ./van.bin) | tee output.txt
diff output.txt "$source/examples/van/expected.txt"

go build -o minimal.bin ./minimal
size=$(wc -c <minimal.bin)
echo "The README's program has $size bytes. The budget is $budget."
[ "$size" -le "$budget" ]
