#!/usr/bin/env bash
# Uses the project as others do: Go fetches the last commit from a Git URL. The installed command plays the README. In another module, the
# office and the van run three times, the second time with the office down. Then the README's program runs, and must fit its budget.
set -euo pipefail
source=$(cd "$(dirname "$0")/.." && pwd)
module=$(go -C "$source" list -m)
budget=63000000 # bytes, with the tables for debuggers

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export CGO_ENABLED=0 GOPRIVATE=$module
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$source.insteadOf" GIT_CONFIG_VALUE_0="https://$module"
commit=$(git -C "$source" rev-parse HEAD)

GOBIN=$work/bin go install "$module/cmd/aergo@$commit"
mkdir home
(cd home && HOME=$PWD PATH=$work/bin:$PATH "$source/packaging/play.sh" "$source/README.md")

cp "$source"/examples/van/{main.go,shop.sql} .
mkdir minimal
sed -n '/^```go$/,/^```$/p' "$source/README.md" | grep -v '^```' >minimal/main.go
go mod init example.org/van
go get "$module@$commit"
go mod tidy

go build -o van.bin .
(./van.bin && ./van.bin -office=false && ./van.bin) | tee output.txt
diff output.txt "$source/examples/van/expected.txt"

go build -o minimal.bin ./minimal
[ "$(./minimal.bin)" = 2 ]
size=$(wc -c <minimal.bin)
echo "The README's program has $size bytes. The budget is $budget."
[ "$size" -le "$budget" ]
