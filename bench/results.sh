#!/usr/bin/env bash
# Runs each command that RESULTS.md shows after a prompt, and replaces the output below it. The page changes only if all of them succeed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
page=bench/RESULTS.md
failed=0 in_output=false

while IFS= read -r line; do
  [ "$line" != '```' ] || in_output=false
  [[ $line != '$ '* ]] || in_output=false
  $in_output || echo "$line"
  [[ $line = '$ '* ]] || continue

  in_output=true
  echo "At $SECONDS s: ${line#$ }" >&2
  if ! bash -c "${line#$ }" </dev/null | sed '1{/^$/d}; s/ *$//'; then
    echo "That has failed." >&2
    failed=$((failed + 1))
  fi
done <$page >$page.new

[ $failed = 0 ] || { echo "$failed commands have failed. $page.new has the output of this run." >&2; exit 1; }
mv $page.new $page
