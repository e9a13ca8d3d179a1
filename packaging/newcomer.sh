#!/usr/bin/env bash
# A new user on two bare Debian machines without Go follows docs/how-to/install.md, the README and the tutorials, starts the
# service under systemd, and works with it from the second machine. The script reads the commands from those pages.
#
# Run it as root, after make release with a KEY. It needs mmdebstrap, systemd-nspawn and ip, and changes nothing outside
# a temporary folder. MIRROR and SUITE choose the Debian; by default they are those of this machine.
# shellcheck disable=SC2016 # the machines expand the commands that they get
set -euo pipefail
cd "$(dirname "$0")/.."
fail() { echo "$*" >&2; exit 1; }
step() { printf '\n== %s\n' "$*"; }

[ "$(id -u)" = 0 ] || fail "Only root can make the two machines: sudo make newcomer"
[ -f dist/SHA256SUMS.sig ] || fail "There is no signed release in dist/. Make one: make release VERSION=1.0.0 KEY=FILE"
[ -r "${KEY:-}" ] || fail "Name the public key that has signed the release: make newcomer KEY=FILE.pub"
[ -n "${INSIDE:-}" ] || INSIDE=1 exec unshare --mount packaging/newcomer.sh # its mounts and networks end with it

init=none # the process id of the server's systemd
work=$(mktemp -d -p /var/tmp)
cgroup=$(findmnt -nt cgroup2 -o TARGET | head -1)$(sed -n 's/^0:://p' /proc/self/cgroup)/aergo-newcomer-$$
end() {
  local status=$?
  if [ -d "$cgroup" ]; then
    [ $status = 0 ] || server 'sudo journalctl -u aergo -n 30 --no-pager' || cat "$work/boot"
    echo 1 >"$cgroup/cgroup.kill"
    until find "$cgroup" -depth -type d -delete 2>/dev/null; do sleep 0.2; done
  fi
  umount -q "$work/laptop" || true
  rm -rf --one-file-system "$work"
}
trap end EXIT

# server and laptop run a script as the user ann, in that user's home folder.
as_ann=(setpriv --reuid ann --regid ann --init-groups --reset-env env LANG=C.UTF-8 bash -euo pipefail -c)
server() { nsenter --all --target "$init" "${as_ann[@]}" "cd; $1" </dev/null; }
laptop() { ip netns exec laptop unshare --pid --fork --root "$work/laptop" --mount-proc "${as_ann[@]}" "cd; $1" </dev/null; }
# page HEADING prints the commands below a heading of the page on installing.
page() { awk -v want="$1" '/^```/ {code = !code; next} !code && sub(/^#+ /, "") {here = $0 == want} code && here' docs/how-to/install.md | grep . || echo false; }
await() { for _ in {1..120}; do "$@" >/dev/null 2>&1 && return; sleep 1; done; fail "This never became true: $*"; }
# address prints the address that the running service has logged.
address() { server 'sudo journalctl -o cat _SYSTEMD_INVOCATION_ID="$(systemctl show -P InvocationID aergo)"' | grep -oP 'aergo clone \K\S+'; }

step "Two machines"
read -r mirror suite < <(apt-get indextargets --format '$(REPO_URI) $(RELEASE)' 'Label: Debian' | grep -v -- '-[a-z]*$' | sort -u) || true
mmdebstrap --quiet --variant=minbase --include=systemd,dbus,sudo,openssh-client,bash-completion "${SUITE:-$suite}" "$work/server" "${MIRROR:-$mirror}"
useradd --root "$work/server" --create-home ann
echo 'ann ALL=(ALL) NOPASSWD: ALL' >"$work/server/etc/sudoers.d/ann"
echo 'APT::Get::Assume-Yes "true"; Dpkg::Use-Pty "false";' >"$work/server/etc/apt/apt.conf.d/yes"
printf '127.0.0.1 localhost %s\n10.0.0.1 server\n' "$(hostname)" >"$work/server/etc/hosts"
echo server >"$work/server/etc/hostname"
install -m644 -t "$work/server/home/ann" dist/SHA256SUMS*
install -m644 "${KEY%.pub}.pub" "$work/server/home/ann/release.pub"
cp -a "$work/server" "$work/laptop"
arch=$(dpkg --print-architecture)
install -m644 -t "$work/server/home/ann" dist/*_"$arch".deb dist/aergo-git-evm_*.tar.gz
install -m644 -t "$work/laptop/home/ann" dist/*_linux_"$arch".tar.gz
mount --bind "$work/laptop" "$work/laptop"

mount -t tmpfs none /run
ip netns add server
ip netns add laptop
ip -n server link add wire type veth peer name wire netns laptop
for machine in server:1 laptop:2; do
  printf 'address add 10.0.0.%s/24 dev wire\nlink set wire up\nlink set lo up\n' "${machine#*:}" | ip -n "${machine%:*}" -batch -
done

mkdir "$cgroup"
( # systemd gets a tree of cgroups of its own
  echo $BASHPID >"$cgroup/cgroup.procs"
  exec unshare --cgroup --pid --fork --mount-proc sh -c 'umount -R /sys/fs/cgroup && mount -t cgroup2 none /sys/fs/cgroup && exec "$@"' - \
    systemd-nspawn --boot --register=no --keep-unit --link-journal=no --console=pipe --network-namespace-path=/run/netns/server -D "$work/server"
) </dev/null >"$work/boot" 2>&1 &
disown
until init=$(grep -sm1 . "$cgroup/payload/init.scope/cgroup.procs"); do kill -0 $! && sleep 0.3 || fail "systemd has not started."; done
await server 'systemctl is-active multi-user.target'
server 'if command -v go git gcc python3; then exit 1; fi'

step "Check the files"
check=$(page 'Check the files')
server "$check"
laptop "$check"
for forgery in 'echo >> aergo-git_*.tar.gz' 'echo >> aergo-git_*.tar.gz; sha256sum aergo-git_*.tar.gz > SHA256SUMS'; do
  laptop "rm -rf /tmp/forged; cp -r ~ /tmp/forged; cd /tmp/forged; $forgery"
  if laptop "cd /tmp/forged; $check" 2>&1; then fail "The check accepts a forged file."; fi
done

step "Install"
version=$(basename dist/*_"$arch".deb | cut -d_ -f2)
server "$(page 'Debian and Ubuntu')" | grep -F "aergo-git v$version "
laptop "$(page 'Other Linux, and macOS')" | grep -F "aergo-git v$version "
server 'dpkg --verify aergo-git | (! grep .); test "$(systemctl is-enabled aergo) $(systemctl is-active aergo)" = "disabled inactive"'
server 'set +eu; . /usr/share/bash-completion/bash_completion; _completion_loader aergo
  COMP_LINE="aergo cherr" COMP_POINT=11 _aergo aergo; test "$COMPREPLY" = cherry-pick'

step "The README and the tutorials, as the package has installed them"
install -m755 packaging/play.sh "$work/server/usr/local/bin/play"
for story in README.md docs/tutorial/your-first-ledger.md; do
  server "export HOME=\$(mktemp -d); cd; play /usr/share/doc/aergo-git/$story"
done
server 'play /usr/share/doc/aergo-git/docs/tutorial/your-first-contract.md' # the next steps use its ledger

step "The service as a host"
server "$(page 'For many ledgers')"
await address
server 'sudo sed -i "/^\[accounts\]/a ann = \"$(aergo key show default --account)\"" /var/lib/aergo/ledgers/.aergo/config.toml'
await server 'sudo journalctl -u aergo | grep "settings have changed"'
hosted=$(address | sed 's|OWNER/NAME|ann/shop|')
laptop 'aergo key new default'
bob=$(laptop 'aergo key show default --account')
server "aergo -C shop push '$hosted'"
if laptop "aergo clone '$hosted' hosted" 2>&1; then fail "A stranger has cloned a private ledger."; fi
server "aergo -C shop grant writer --to $bob --branch main; aergo -C shop push"
laptop "aergo clone '$hosted' hosted; aergo -C hosted verify --full"

step "The service with one ledger"
cat >"$work/server/home/ann/rule.sql" <<'END'
DIALECT 2;
CREATE FUNCTION twice(:n INTEGER) RETURNS INTEGER LANGUAGE SCRIPT AS $$
def twice(n): return 2 * n
$$;
CREATE ACTION ask(:n INTEGER) PUBLIC RETURNS (answer INTEGER) AS BEGIN RETURN twice(:n); END;
END
server 'cd shop; aergo deploy ../rule.sql --yes; aergo config serve.gossip-key /var/lib/aergo/gossip.key'
server 'sudo systemctl stop aergo; aergo -C shop serve --appoint --yes --gossip-key= >appoint.out & until grep -q clone appoint.out; do kill -0 $!; sleep 0.3; done; kill $!; wait $!'
server "$(page 'For one ledger')"
await address
laptop "aergo clone '$(address)'; cd shop; aergo call shop.sell sku=tea n=1; aergo push; aergo verify --full"
rows='query "SELECT * FROM shop.item" --format csv'
sold=$(laptop "aergo -C shop $rows")
[ "$sold" != "$(laptop "aergo -C hosted $rows")" ] || fail "The call of the laptop has changed no row."
served() { [ "$(server "sudo -u aergo aergo -C /var/lib/aergo/shop $rows")" = "$sold" ] || fail "The server has other rows than the laptop."; }
served

step "The service's sandbox lets it compile WebAssembly and gossip, and keeps it in"
laptop 'cd shop; aergo call rule.ask n=21; aergo push' | grep '1 included'
server 'sudo test -s /var/lib/aergo/gossip.key; sudo ls /var/lib/aergo/.cache/aergo/wasm | grep .'
server 'systemd-analyze security aergo --threshold=20 | tail -1
  sudo nsenter --mount -t "$(systemctl show -P MainPID aergo)" sh -c "! touch /var/lib/escaped && ! test -e /home/ann"'

step "A crash, and a new version"
for event in 'systemctl kill --signal=KILL aergo' "dpkg -i aergo-git_*_$arch.deb"; do
  before=$(server 'systemctl show -P InvocationID aergo')
  server "sudo $event"
  await server "test \"\$(systemctl show -P InvocationID aergo)\" != $before"
  await address
  laptop 'aergo -C shop fetch'
  served
done

step "The EVM"
server "$(page 'Add the EVM'); cd ~/.config/aergo-git/evm; sha256sum * | grep -x '$(cat evm/SHA256)  $(cat evm/SHA256).wasm'"

step "Remove it"
server "$(page 'Replace or remove it')"
server 'test "$(systemctl is-active aergo)" = inactive; sudo test -d /var/lib/aergo/shop/.aergo/db
  sudo find /etc /usr /var/lib/systemd -name "*aergo*" | (! grep .)'

step "All green"
