#!/usr/bin/env bash
# Builds the wheel and the npm package of the clients: packaging/clients.sh VERSION DIR
# Both are plain archives of one source file with its types, so the build needs neither Python nor Node.
set -euo pipefail
[[ $# = 2 && $1 =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$ ]] || { echo "Name the version and a folder: $0 1.0.0 dist" >&2; exit 1; }
mkdir -p "$2"
version=$1 dist=$(realpath "$2") root=$(realpath "$(dirname "$0")/..")
summary="Signs calls, runs queries and follows events on a ledger of aergo-git"
export LC_ALL=C TZ=UTC
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# files DIR... lists the files in order, and gives them the same time and mode on every machine.
files() { find "$@" -type f -exec chmod 644 {} + -exec touch -d "@${SOURCE_DATE_EPOCH:-315532800}" {} + -print | sort; }

wheel() {
  local pep440 info file hash # 1.0.0-rc.1 is 1.0.0rc1, and 1.0.0-test is 1.0.0.dev0+test
  pep440=$(sed -E 's/-((a)lpha|(b)eta|(rc))\.?([0-9]+)$/\2\3\4\5/; s/-/.dev0+/' <<<"${version,,}")
  info=aergo_git-$pep440.dist-info
  mkdir aergo "$info"
  sed "s/^__version__ = .*/__version__ = \"$pep440\"/" "$root/clients/aergo.py" >aergo/__init__.py
  cp "$root/clients/aergo.pyi" aergo/__init__.pyi
  touch aergo/py.typed
  cp "$root/LICENSE" "$info"
  cat >"$info/METADATA" <<END
Metadata-Version: 2.1
Name: aergo-git
Version: $pep440
Summary: $summary
License: Apache-2.0
Requires-Python: >=3.9
Requires-Dist: cryptography>=3.1
END
  printf 'Wheel-Version: 1.0\nGenerator: aergo-git\nRoot-Is-Purelib: true\nTag: py3-none-any\n' >"$info/WHEEL"
  for file in $(files aergo "$info"); do
    hash=$(sha256sum <"$file" | cut -c1-64 | tr a-f A-F | basenc -d --base16 | basenc --base64url)
    echo "$file,sha256=${hash%=},$(wc -c <"$file")" >>"$info/RECORD"
  done
  echo "$info/RECORD,," >>"$info/RECORD"
  files aergo "$info" | zip -qX -@ wheel.zip
  mv wheel.zip "$dist/aergo_git-$pep440-py3-none-any.whl"
}

# With module-sync, import and require share one copy of the classes. aergo.cjs is for loaders that cannot require an ES module.
npm_package() {
  mkdir package
  sed "s/^export const version = .*/export const version = '$version'/" "$root/clients/aergo.js" >package/aergo.mjs
  {
    echo "'use strict'"
    sed 's/^export //' package/aergo.mjs
    sed -nE 's/^export (async )?\w+ (\w+).*/exports.\2 = \2/p' package/aergo.mjs
  } >package/aergo.cjs
  cp "$root/clients/aergo.d.ts" package/aergo.d.mts
  cp "$root/clients/aergo.d.ts" package/aergo.d.cts
  cp "$root/LICENSE" package
  cat >package/package.json <<END
{
  "name": "aergo-git",
  "version": "$version",
  "description": "$summary",
  "license": "Apache-2.0",
  "engines": { "node": ">=26" },
  "main": "./aergo.cjs",
  "types": "./aergo.d.cts",
  "exports": {
    ".": { "module-sync": "./aergo.mjs", "import": "./aergo.mjs", "require": "./aergo.cjs" },
    "./package.json": "./package.json"
  },
  "browser": { $(grep -oE 'node:[a-z/]+' package/aergo.mjs | sort -u | sed 's/.*/"&": false/' | paste -sd,) }
}
END
  files package | tar --format=ustar --owner=0 --group=0 --numeric-owner -cT - | gzip -n >"$dist/aergo-git-$version.tgz"
}

wheel
npm_package
