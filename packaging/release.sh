#!/usr/bin/env bash
# Builds a release of the current commit into dist/. README.md in this folder says how to use it.
#
#   VERSION  such as 1.0.0 or 1.0.0-rc.1
#   KEY      the SSH key that signs SHA256SUMS: its file, or the .pub file of a key in ssh-agent
#   TARGETS  builds only these, such as "linux/amd64 evm"
set -euo pipefail
cd "$(dirname "$0")/.."
fail() { echo "$*" >&2; exit 1; }

[[ ${VERSION:-} =~ ^[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.]+)?$ ]] || fail "Name the release: make release VERSION=1.0.0 KEY=FILE"
[[ -z ${KEY:-} || -r $KEY ]] || fail "The key $KEY cannot be read."
git diff --quiet HEAD || fail "A release is built from a commit, but some files have changed. Commit them first."
for tool in go tar gzip zip jq dpkg-deb sha256sum ssh-keygen; do
  command -v $tool >/dev/null || fail "A release needs the program $tool. Install it."
done
roots=/usr/share/ca-certificates/mozilla # without the authorities that were added on this machine
[ -d $roots ] || fail "A release needs Debian's package ca-certificates. Install it."
: "${TARGETS:=linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64 evm clients}"

# The commit decides all bytes. No setting of this machine may count, and an empty variable would let go env -w count.
export GOTOOLCHAIN=go1.27.5 CGO_ENABLED=0 GOFLAGS=-mod=readonly GOWORK=off GOEXPERIMENT=, GOFIPS140=off GOAMD64=v1 GOARM64=v8.0 LC_ALL=C TZ=UTC
unset GOOS GOARCH GZIP TAR_OPTIONS ZIP ZIPOPT
umask 022
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
export SOURCE_DATE_EPOCH
maintainer=$(git log -1 --no-show-signature --format='%cn <%ce>')
commit=$(git rev-parse HEAD)
dist=$PWD/dist
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/source" "$work/dist"
git -c core.autocrlf=false -c tar.umask=022 archive HEAD | tar -xC "$work/source"
cd "$work/source"

# linked DIR prints a line for each foreign package that the program in DIR links: its module, the version, and the
# folders of the module and of the package.
linked() {
  printf 'stdlib\t%s\t%s\t%s\n' "v${GOTOOLCHAIN#go}" "$(go env GOROOT)" "$(go env GOROOT)"
  go -C "$1" list -deps -f $'{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}\t{{$.Dir}}{{end}}{{end}}'
}

# notices turns the lines of linked into the licence texts of those packages.
notices() {
  local module version root dir file
  echo "This program contains the following software of others. To get the source of a Go module: go mod download MODULE@VERSION"
  while IFS=$'\t' read -r module version root dir; do
    { # A module without a licence file may name its licence at the top of its source.
      find "$root/" "$dir/" -maxdepth 1 -type f -regextype egrep -iregex '.*/[^/]*(licen[cs]e|copying|notice|patents)[^/]*' ! -name '*.go' | grep . ||
        grep -liE '^//.* licen[cs]e' "$dir"/*.go | sed -n 1p || fail "The module $module names no licence."
    } | while read -r file; do printf '%s\t%s\n' "$module@$version ${file#"$root/"}" "$file"; done
  done | sort -u | while IFS=$'\t' read -r title file; do
    printf '\n======== %s\n\n' "$title"
    if [[ $file = *.go ]]; then sed '/^package /Q' "$file"; else cat "$file"; fi
  done
}

# sbom NAME FILE turns lines of a type, a name and a version into a CycloneDX document for the program in FILE.
sbom() {
  sort -u | jq -Rn --arg name "$1" --arg version "v$VERSION" --arg commit "$commit" --arg hash "$(sha256sum <"$2" | cut -c1-64)" '
    def purl: "pkg:\(.[0])/\(.[1] | sub("@"; "%40"))@\(.[2] | @uri)";
    [inputs | split(" ") | {type: "library", "bom-ref": purl, name: .[1], version: .[2], purl: purl}] as $parts | {
      bomFormat: "CycloneDX", specVersion: "1.6", version: 1,
      metadata: {timestamp: (env.SOURCE_DATE_EPOCH | tonumber | todate), component: {
        type: "application", "bom-ref": $name, name: $name, version: $version,
        hashes: [{alg: "SHA-256", content: $hash}], properties: [{name: "commit", value: $commit}]}},
      components: $parts, dependencies: [{ref: $name, dependsOn: [$parts[]."bom-ref"]}]}'
}

# settle DIR gives all files the time of the commit, and the same modes everywhere.
settle() {
  chmod -R u=rwX,go=rX,a-s "$1"
  find "$1" -exec touch -hd "@$SOURCE_DATE_EPOCH" {} +
}

# archive is tar with the same bytes on every machine.
archive() { tar --format=gnu --sort=name --owner=0 --group=0 --numeric-owner "$@"; }

# pack NAME tar.gz|zip makes an archive of the folder $work/NAME.
pack() (
  cd "$work"
  settle "$1"
  case $2 in
    zip) find "$1" | sort | zip -qX -@ "dist/$1.zip" ;;
    *) archive -c "$1" | gzip -n >"dist/$1.tar.gz" ;;
  esac
)

# program builds the command for GOOS and GOARCH.
program() {
  local name=aergo-git_${VERSION}_${GOOS}_$GOARCH cli scripts=internal/server/web/webui/static/libraries.js
  local bundled=(internal/server/web/webui/static/lib/*.LICENSE.txt)
  local to=$work/$name file=aergo kind=tar.gz
  [ "$GOOS" != windows ] || file=aergo.exe kind=zip
  cli=$(go list ./internal/cli/command)
  go build -trimpath -buildvcs=false -ldflags "-s -w -X $cli.releaseVersion=v$VERSION -X $cli.releaseRevision=${commit:0:7}" -o "$to/$file" ./cmd/aergo
  cp -r LICENSE ./*.md docs examples internal/cli/completion "$to"
  cp --parents clients/aergo.* bench/RESULTS.md evm/README.md packaging/README.md "$to" # the docs link to them

  # The command also embeds the interpreter of scripts, and JavaScript for the browser, whose first comment names its parts.
  { linked cmd/aergo; GOOS=wasip1 GOARCH=wasm linked internal/engine/function/starlark; } >"$work/linked"
  { notices <"$work/linked"; printf '\n======== JavaScript of the pages\n\n'; sed -n '2,/\*\//p' $scripts; cat "${bundled[@]}"; } >"$to/THIRD-PARTY-NOTICES"
  {
    awk '{print "golang", $1, $2}' "$work/linked"
    sed -n 2p $scripts | grep -oE '[^ ]+ [0-9]+\.[0-9.]+' | sed 's/^/npm /'
    sed -n 's/^======== /npm /p' "${bundled[@]}"
    grep -rhoP '^const SQLITE_VERSION = "\K[0-9.]+' "$(go list -f '{{.Dir}}' modernc.org/sqlite/lib)" | sed 's/^/generic sqlite /'
  } | sbom aergo-git "$to/$file" >"$work/dist/$name.cdx.json"

  pack "$name" $kind
  if [ "$GOOS" = linux ]; then
    deb "$to"
    image "$to"
  fi
}

# blob DIR TYPE stores standard input in the OCI layout DIR, and prints its descriptor.
blob() {
  local hash
  hash=$(tee "$1/new" | sha256sum | cut -c1-64)
  jq -nc --arg type "application/vnd.oci.image.$2" --arg digest "sha256:$hash" --argjson size "$(wc -c <"$1/new")" '{mediaType: $type, $digest, $size}'
  mv "$1/new" "$1/blobs/sha256/$hash"
}

# image DIR makes the OCI image from the folder of an archive. It has no shell, and all that it writes is in the volume.
image() {
  local root=$work/root-$GOARCH to=$work/oci-$GOARCH user=65532 layer config
  install -D "$1/aergo" "$root/usr/bin/aergo"
  install -Dm644 -t "$root/usr/share/doc/aergo-git" "$1"/{LICENSE,THIRD-PARTY-NOTICES}
  install -Dm644 /usr/share/doc/ca-certificates/copyright "$root/usr/share/doc/ca-certificates/copyright"
  mkdir -p "$root"/{etc/ssl/certs,data} "$to/blobs/sha256"
  awk 1 "$roots"/*.crt >"$root/etc/ssl/certs/ca-certificates.crt"
  echo "aergo:x:$user:$user::/data:/sbin/nologin" >"$root/etc/passwd"
  echo "aergo:x:$user:" >"$root/etc/group"
  settle "$root"
  archive -C "$root" -cf "$root.tar" etc usr
  archive -C "$root" -rf "$root.tar" --owner=$user --group=$user --mode=700 data

  layer=$(gzip -n <"$root.tar" | blob "$to" layer.v1.tar+gzip)
  config=$(jq -nc --arg layer "sha256:$(sha256sum <"$root.tar" | cut -c1-64)" --arg user "$user:$user" --arg version "$VERSION" --arg commit "$commit" '{
    created: (env.SOURCE_DATE_EPOCH | tonumber | todate), os: "linux", architecture: env.GOARCH, rootfs: {type: "layers", diff_ids: [$layer]},
    config: {
      User: $user, Entrypoint: ["/usr/bin/aergo"], Cmd: ["serve", "--root", "/data/ledgers"], WorkingDir: "/data",
      Env: ["PATH=/usr/bin", "HOME=/data", "USER=aergo", "TMPDIR=/data"], Volumes: {"/data": {}}, ExposedPorts: {"7070/tcp": {}},
      Labels: {"org.opencontainers.image.version": $version, "org.opencontainers.image.revision": $commit}}}' | blob "$to" config.v1+json)
  jq -nc "{schemaVersion: 2, mediaType: \"application/vnd.oci.image.manifest.v1+json\", config: $config, layers: [$layer]}" | blob "$to" manifest.v1+json |
    jq -c --arg name "aergo-git:$VERSION" '{schemaVersion: 2, manifests: [. + {annotations: {"org.opencontainers.image.ref.name": $name}}]}' >"$to/index.json"
  echo '{"imageLayoutVersion":"1.0.0"}' >"$to/oci-layout"
  # docker load reads this list instead of the index.
  jq -nc --arg name "aergo-git:$VERSION" --argjson config "$config" --argjson layer "$layer" '
    def file: "blobs/" + (.digest | sub(":"; "/")); [{RepoTags: [$name], Config: ($config | file), Layers: [$layer | file]}]' >"$to/manifest.json"
  settle "$to"
  archive -C "$to" -cf "$work/dist/aergo-git_${VERSION}_$GOARCH.oci.tar" oci-layout index.json manifest.json blobs
}

# deb DIR makes the Debian package from the folder of an archive.
deb() {
  local to=$work/deb-$GOARCH version=${VERSION/-/\~}
  local doc=$to/usr/share/doc/aergo-git
  install -D "$1/aergo" "$to/usr/bin/aergo"
  ln -s aergo "$to/usr/bin/aergo-git"
  while read -r from path; do install -Dm644 "$from" "$to/$path"; done <<END
internal/cli/completion/bash usr/share/bash-completion/completions/aergo
internal/cli/completion/zsh usr/share/zsh/vendor-completions/_aergo
internal/cli/completion/fish usr/share/fish/vendor_completions.d/aergo.fish
packaging/debian/aergo.service usr/lib/systemd/system/aergo.service
packaging/debian/default etc/default/aergo
packaging/debian/lintian-overrides usr/share/lintian/overrides/aergo-git
packaging/debian/copyright usr/share/doc/aergo-git/copyright
END
  cp -r "$1"/{*.md,docs,examples,clients,bench,evm,packaging,THIRD-PARTY-NOTICES} "$doc"
  printf 'aergo-git (%s) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' "$version" "$maintainer" "$(date -Rd "@$SOURCE_DATE_EPOCH")" |
    gzip -9n >"$doc/changelog.gz"

  install -Dt "$to/DEBIAN" packaging/debian/{postinst,prerm,postrm}
  echo /etc/default/aergo >"$to/DEBIAN/conffiles"
  (cd "$to" && find usr -type f | sort | xargs -d '\n' md5sum >DEBIAN/md5sums)
  {
    cat packaging/debian/control
    printf 'Version: %s\nArchitecture: %s\nMaintainer: %s\n' "$version" "$GOARCH" "$maintainer"
    find "$to/usr" -type f -printf '%s\n' | awk '{kb += int(($1 + 1023) / 1024)} END {print "Installed-Size:", kb}'
  } >"$to/DEBIAN/control"
  settle "$to"
  dpkg-deb --root-owner-group -Zgzip -z6 --build "$to" "$work/dist/aergo-git_${VERSION}_$GOARCH.deb" >/dev/null
}

# evm builds the EVM modules. The LGPL asks for their source, so the archive has the source of all that they link.
evm() {
  local name=aergo-git-evm_$VERSION toolchain
  local to=$work/$name
  AERGO_EVM=$to go -C evm run ./install >/dev/null
  cp evm/COPYING* "$to"
  cp -r evm "$to/source"
  go -C "$to/source" mod vendor
  toolchain=$(sed -n 's/^const toolchain = "\(.*\)"$/\1/p' evm/install/main.go) # the modules have their own version of Go
  GOTOOLCHAIN=$toolchain GOOS=wasip1 GOARCH=wasm linked evm >"$work/linked"
  notices <"$work/linked" >"$to/THIRD-PARTY-NOTICES"
  awk '{print "golang", $1, $2}' "$work/linked" | sbom aergo-git-evm "$to/$(cat evm/SHA256).wasm" >"$work/dist/$name.cdx.json"
  pack "$name" tar.gz
}

for target in $TARGETS; do
  echo "Building $target"
  case $target in
    evm) evm ;;
    clients) packaging/clients.sh "$VERSION" "$work/dist" ;;
    *) GOOS=${target%/*} GOARCH=${target#*/} program ;;
  esac
done

(cd "$work/dist" && sha256sum aergo[-_]git* >SHA256SUMS)
rm -rf "$dist"
mv "$work/dist" "$dist"
cd "$dist/.."
if [ -n "${KEY:-}" ]; then
  ssh-keygen -Y sign -n aergo-git-release -f "$KEY" dist/SHA256SUMS
  echo "Release $VERSION of commit ${commit:0:7} is in dist/."
else
  echo "Release $VERSION of commit ${commit:0:7} is in dist/, NOT SIGNED. To sign it: ssh-keygen -Y sign -n aergo-git-release -f KEY dist/SHA256SUMS"
fi
