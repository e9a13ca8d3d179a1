#!/usr/bin/env bash
# Runs the programs in dist/ for other systems on Linux on amd64: Windows under Wine, and arm64 under QEMU. Each plays
# the demo and the tutorial on contracts, and then exchanges ledgers with the program for this machine, which must get the same results.
#
#   TARGETS  runs only these, such as windows/amd64
set -euo pipefail
cd "$(dirname "$0")/.."
umask 077 # the program for Windows sets no modes, and the one for Linux refuses a key that others can read
source=$PWD
work=$(mktemp -d)
export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml=' LANG=C.UTF-8
end() {
  jobs -p | xargs -r kill -9 || true
  [ ! -d "$WINEPREFIX" ] || wineserver -k -w || true
  rm -rf "$work"
}
trap end EXIT
cd "$work"
mkdir bin
PATH=$work/bin:$PATH
tar -xzf "$source"/dist/*_linux_amd64.tar.gz
ln -s "$work"/*_linux_amd64/aergo bin/native

for target in ${TARGETS:-windows/amd64 linux/arm64}; do
  printf '\n== %s\n' "$target"
  cd "$work"
  if [ "$target" = windows/amd64 ]; then
    unzip -q "$source"/dist/*_windows_amd64.zip
    wine --version 2>/dev/null | grep -E '^wine-[1-9][0-9]' || { echo "This needs Wine 10, which Debian 13 has. Wine 8 lacks calls that Go makes." >&2; exit 1; }
    mkdir "$WINEPREFIX" && wineserver -p && wine wineboot >/dev/null 2>&1
    tests=(env GOOS=windows go -C "$source" test -count=1 -trimpath -vet=off -exec wine) # of the code that only Windows runs
    "${tests[@]}" ./internal/server/control ./internal/base/atomicfile
    "${tests[@]}" -run OnWindows ./internal/server/hook ./internal/cli
    run=(wine "$work"/*_windows_amd64/aergo.exe)
  else
    tar -xzf "$source"/dist/*_linux_arm64.tar.gz
    run=(qemu-aarch64 "$work"/*_linux_arm64/aergo)
  fi
  printf '#!/bin/sh\nexec %s "$@"\n' "${run[*]@Q}" >bin/aergo && chmod +x bin/aergo
  mkdir -p "$target" && cd "$target"
  export XDG_CONFIG_HOME=$PWD/settings XDG_CACHE_HOME=$PWD/cache AERGO_KEYS=$PWD/keys

  aergo version | grep "$target"
  aergo demo </dev/null
  "$source/packaging/play.sh" "$source/docs/tutorial/your-first-contract.md"
  native -C shop verify --full

  # Each program clones from the other one and pushes a call, which the other one runs.
  for pair in native:aergo aergo:native; do
    server=${pair%:*} client=${pair#*:}
    if [ "$target" = windows/amd64 ]; then # the two systems identify files differently, so each takes the other's folder for a copy
      $server -C shop branch restore --all --yes
    fi
    $server -C shop serve --appoint --yes --listen 127.0.0.1:0 >"$server.out" &
    until grep -q 'aergo clone' "$server.out"; do kill -0 $!; sleep 0.3; done
    $client clone "$(grep -oP 'aergo clone \K\S+' "$server.out")" "of-$server"
    $client -C "of-$server" call shop.add_item sku="from-$client" price=1 stock=1
    $client -C "of-$server" push
    $client -C "of-$server" verify --full
    $server -C shop call shop.add_item sku="beside-$server" price=1 stock=1 # the server has the ledger open, so it runs this command
    kill -9 $!
    wait $! || true
    $server -C shop query "SELECT sku FROM shop.item" >skus # both calls have outlived the crash
    grep "from-$client" skus
    grep "beside-$server" skus
    $server -C shop verify --full
    [ "$server" = aergo ] || rm shop/.aergo/socket # Wine cannot remove a socket of Linux
  done

  # The server starts again after its crash, and Ctrl-C ends it in order.
  env --default-signal=INT aergo -C shop serve --listen off >again.out &
  until grep -q Serving again.out; do kill -0 $!; sleep 0.3; done
  kill -INT $!
  wait $!
  [ ! -e shop/.aergo/socket ]
done
printf '\n== All green\n'
