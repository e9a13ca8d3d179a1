#!/usr/bin/env bash
# Tests the OCI image in dist/ without a container engine. skopeo reads it in both formats, umoci unpacks it, and its command runs there as its user.
set -euo pipefail
cd "$(dirname "$0")/.."
fail() { echo "$*" >&2; exit 1; }

image=$(echo dist/aergo-git_*_"$(dpkg --print-architecture)".oci.tar)
work=$(mktemp -d)
server=
trap '[ -z "$server" ] || kill "$server"; wait; rm -rf "$work"' EXIT
skopeo copy -q "docker-archive:$image" "dir:$work/docker"
skopeo copy -q "oci-archive:$image" "oci:$work/layout:image"
umoci unpack --image "$work/layout:image" "$work/bundle"

root=$work/bundle/rootfs
setting() { skopeo inspect --config "oci:$work/layout:image" | jq -r ".config | $1"; }
mapfile -t environment < <(setting '.Env[]')
mapfile -t command < <(setting '.Entrypoint[], .Cmd[]')
inside=(env -i "${environment[@]}" "$(command -v chroot)" "--userspec=$(setting .User)" "$root")

"${inside[@]}" aergo demo >/dev/null
for start in first second; do
  "${inside[@]}" "${command[@]}" --listen 127.0.0.1:0 >"$work/$start" 2>&1 &
  server=$!
  until address=$(grep -om1 'http://[a-z0-9.]*:[0-9]*' "$work/$start"); do
    kill -0 "$server" || fail "The server does not start: $(cat "$work/$start")"
    sleep 0.1
  done
  curl -fsS "$address/healthz" >/dev/null
  [ "$(awk '/^Uid/ {print $2}' "/proc/$server/status")" != 0 ] || fail "The server runs as root."
  kill "$server"
  wait "$server"
  server=
done
[ -z "$(find "$root" -path "$root$(setting '.Volumes | keys[]')" -prune -o ! -user root -print)" ] || fail "The server owns files outside its volume."
echo "$image serves as user $(setting .User), and writes only to its volume."
