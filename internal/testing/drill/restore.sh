#!/usr/bin/env bash
# Restores an older backup of a running host with two organisations into a new folder, under clients that went on working.
# It plays two stories, checks the results, and prints the commands that were needed and the writes that were lost.
#
#   AERGO=bin/aergo internal/testing/drill/restore.sh [waiting|continued]
#
# waiting:   the clients return before the operator lets the host make blocks.
# continued: the operator lets it make blocks at once, and it gets other changes before the clients return.
set -euo pipefail
AERGO=$(realpath "${AERGO:?set AERGO to the program}")
if [ $# = 0 ]; then
  bash "$0" waiting
  exec bash "$0" continued
fi
STORY=$1

WORK=$(mktemp -d)
SERVER=
trap '[ -z "$SERVER" ] || stop; rm -rf "$WORK"' EXIT
cd "$WORK"
export NO_COLOR=1
unset AERGO_KEY AERGO_KEYS XDG_CONFIG_HOME XDG_STATE_HOME

fail() {
  cat "$WORK/out"
  echo "FAILED: $*"
  exit 1
}

# try USER[/FOLDER] ARGS runs aergo in the home of a user, and leaves its output in the file "out".
try() {
  local home=$WORK/${1%%/*}
  mkdir -p "$home"
  (cd "$WORK/$1" && HOME=$home "$AERGO" "${@:2}") </dev/null >"$WORK/out" 2>&1
}
as() { try "$@" || fail "$*"; }
refused() { ! try "$@" || fail "this must be refused: $*"; }
says() { grep -q -- "$1" out || fail "the output lacks: $1"; }

# step runs a command of the recovery, and shows it with its output. step_fails expects a command that names a way forward or a loss.
COMMANDS=0
show() {
  COMMANDS=$((COMMANDS + 1))
  echo "$1\$ aergo ${*:2}"
  sed 's/^/    /' out
}
step() { as "$@" && show "$@"; }
step_fails() { refused "$@" && show "$@"; }

start() {
  : >banner
  HOME=$WORK/operator "$AERGO" serve --root "$WORK/operator/$1" --listen "localhost:$2" >banner 2>>log &
  SERVER=$!
  until grep -q 'aergo clone' banner; do
    kill -0 "$SERVER" || fail "the host does not start: $(tail -3 log)"
    sleep 0.05
  done
  HOST=$(sed -n 's|.*aergo clone \(.*\)/OWNER.*|\1|p' banner)
}
stop() {
  kill "$SERVER"
  wait "$SERVER" || true
  SERVER=
}

link() { grep -o 'http://[^ ]*/-/join/[^ ]*' "$1" | head -1; }
secret() { sed -n 's/.*only now: //p' out; }

# ledger OWNER NAME publishes a ledger of boss.
ledger() {
  as boss init "$2"
  as "boss/$2" deploy ../../notes.sql --yes
  as "boss/$2" publish "$HOST/$1/$2"
}

# member USER OWNER NAME ROLE invites a user, who clones the ledger.
member() {
  as "boss/$3" invite "$1" --role "$4"
  as "$1" join "$(link out)"
  as "$1" clone "$HOST/$2/$3"
}

# Each acknowledged write is a note, and the file "written" has their ledgers and texts.
write() {
  as "$1" call notes.put "id=$RANDOM$RANDOM" "body=$2"
  echo "${1#*/} $2" >>written
}
http() { curl -sf -u "$1" "$HOST/api/v1/boss/shop/$2" "${@:3}" >out; }
write_with_token() {
  http "$1" calls -d "{\"contract\": \"notes\", \"action\": \"put\", \"args\": {\"id\": 1$RANDOM, \"body\": \"$2\"}}" || fail "the token cannot write"
  echo "shop $2" >>written
}

cat >notes.sql <<'SQL'
DIALECT 2;
CREATE TABLE note (id BIGINT PRIMARY KEY, body TEXT);
CREATE ACTION put(:id BIGINT, :body TEXT) PUBLIC AS BEGIN INSERT INTO note VALUES (:id, :body); END;
SQL

before_the_backup() {
  mkdir operator
  start root 0
  as boss join "$(link banner)" --name boss
  as boss org create lab
  ledger boss shop
  ledger lab assays
  member ann boss shop writer
  member cat boss shop producer
  member dan lab assays writer
  member leaver boss shop writer
  as boss/shop branch protect main
  as boss/shop token new till --call notes.put
  TILL=till:$(secret)
  as boss/shop token new old --call notes.put
  OLD=old:$(secret)
  as boss/shop invite late --role reader
  LATE=$(link out)
  write boss/shop before-the-backup
  write_with_token "$TILL" token-before-the-backup
  as operator/root bundle create ../backup.bundle
}

after_the_backup() {
  write ann/shop by-ann
  write_with_token "$TILL" by-token
  as ann/shop switch -c proposal
  as ann/shop call notes.put id=1 body=proposed
  as ann/shop request open --title 'A proposal'
  as ann/shop switch main
  as cat/shop request approve 1
  as boss/shop remove leaver
  as boss/shop token revoke old
  member newcomer boss shop writer
  write newcomer/shop by-newcomer
  write dan/assays by-dan
  ledger lab later
  write boss/later in-a-later-ledger
  as boss/shop pull
  as boss/shop team
  write_with_token "$TILL" seen-by-no-clone
}

restore() {
  stop
  rm -rf operator/root
  step operator clone backup.bundle new
  start new "${HOST##*:}"
}
confirm() { step operator/new branch restore --all; }

waiting() {
  step newcomer/shop pull
  step boss/shop rejoin
  step dan/assays pull
  step cat/shop pull
  confirm
  step_fails boss/later pull
  says 'aergo publish origin'
  step boss/later publish origin
}

continued() {
  confirm
  write_with_token "$TILL" after-the-restore
  as late join "$LATE"

  step_fails boss/shop pull
  says 'aergo rejoin'
  refused boss/shop rejoin
  step boss/shop rejoin --yes
  step newcomer/shop rejoin --yes
  step ann/shop rejoin --yes
  step cat/shop rejoin --yes
  step cat/shop request approve 1 # the proposal builds on lost blocks, so its merge differs from the one that was approved
  step dan/assays pull
  step boss/later publish origin
}

check() {
  refused leaver/shop pull
  ! http "$OLD" status || fail "the revoked token works"
  write_with_token "$TILL" token-after-the-recovery
  write newcomer/shop after-the-recovery
  as boss/shop team
  says newcomer
  ! grep -q leaver out || fail "the leaver is in the organisation"
  as boss/shop branch protect main --approvals 1 # only here, because it ends direct writes
  as boss/shop request merge 1
  echo "shop proposed" >>written
  for clone in boss/shop ann/shop cat/shop newcomer/shop dan/assays boss/later; do
    as "$clone" pull
    as "$clone" verify
  done
}

# report compares the acknowledged writes with new clones. Only the write that no clone had seen may be missing.
report() {
  local place name body lost=()
  for place in boss/shop lab/assays lab/later; do
    name=${place#*/}
    as boss clone "$HOST/$place" "new-$name"
    as "boss/new-$name" verify --full
    as "boss/new-$name" query 'SELECT body FROM notes.note'
    for body in $(sed -n "s/^$name //p" written); do
      grep -qE "(^|[^a-z-])$body([^a-z-]|\$)" out || lost+=("$body")
    done
  done
  echo "$STORY: $COMMANDS commands; ${#lost[@]} of $(wc -l <written) acknowledged writes lost: ${lost[*]}"
  [ "${lost[*]}" = seen-by-no-clone ] || fail "other writes are lost than the one that no clone had seen"
}

echo "== $STORY"
before_the_backup
after_the_backup
restore
"$STORY"
check
report
