#!/usr/bin/env bash
# Runs the programs in dist/ for other systems on Linux on amd64: Windows under Wine, and arm64 under QEMU. Each plays
# the tutorial, and then exchanges ledgers with the program for this machine, which must get the same results.
#
#   TARGETS  runs only these, such as windows/amd64
set -euo pipefail
cd "$(dirname "$0")/.."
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
awk -f "$source/packaging/tutorial.awk" "${TUTORIAL:-$(echo "$source"/docs/tutorial/*.md)}" >tutorial.sh

for target in ${TARGETS:-windows/amd64 linux/arm64}; do
  printf '\n== %s\n' "$target"
  cd "$work"
  if [ "$target" = windows/amd64 ]; then
    unzip -q "$source"/dist/*_windows_amd64.zip
    mkdir "$WINEPREFIX" && wineserver -p && wineboot >/dev/null 2>&1
    # Wine 8 lacks the library from which Go gets random bytes. This one forwards to an older function.
    printf 'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >random.def
    library=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
    [ -e "$library" ] || ld -m i386pep --shared -e 0 -o "$library" random.def
    # It also lacks Unix sockets, which Windows 10 has and aergo serve needs. So here the program is only a client.
    pairs=native:aergo
    sed '/aergo serve/,$d' tutorial.sh >play.sh
    run=(wine "$work"/*_windows_amd64/aergo.exe)
  else
    tar -xzf "$source"/dist/*_linux_arm64.tar.gz
    pairs='aergo:native native:aergo'
    cp tutorial.sh play.sh
    run=(qemu-aarch64 "$work"/*_linux_arm64/aergo)
  fi
  printf '#!/bin/sh\nexec %s "$@"\n' "${run[*]@Q}" >bin/aergo && chmod +x bin/aergo
  mkdir -p "$target" && cd "$target"
  export XDG_CONFIG_HOME=$PWD/settings XDG_CACHE_HOME=$PWD/cache AERGO_KEYS=$PWD/keys

  aergo version | grep "$target"
  [ "$target" = windows/amd64 ] || aergo demo </dev/null # Wine 8 lacks the call with which Go removes a folder, and verify --full needs it
  bash "$work/play.sh" </dev/null
  chmod 600 keys/*
  native -C shop verify --full

  # Each program clones from the other one and pushes a call, which the other one runs.
  for pair in $pairs; do
    server=${pair%:*} client=${pair#*:}
    $server -C shop serve --appoint --yes --listen 127.0.0.1:0 >"$server.out" &
    until grep -q 'aergo clone' "$server.out"; do kill -0 $!; sleep 0.3; done
    $client clone "$(grep -oP 'aergo clone \K\S+' "$server.out")" "of-$server"
    $client -C "of-$server" call shop.add_item sku="from-$client" price=1 stock=1
    $client -C "of-$server" push
    native -C "of-$server" verify --full
    kill -9 $!
    wait $! || true
    $server -C shop query "SELECT sku FROM shop.item" | grep "from-$client" # it has outlived the crash
  done
done
printf '\n== All green\n'
