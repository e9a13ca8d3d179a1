#!/usr/bin/env bash
# play.sh PAGE follows a page of the manual in the current folder, with the aergo that the PATH has. It needs nothing but bash.
#
# It saves the files of the page, and runs the commands of its console blocks. It stops at a command that fails although the page shows
# neither an error nor a conflict, or the other way round. A person with a prompt such as ben$ gets a folder and keys of their own.
# An invitation in a command stands for the last one that a command has printed.
set -uo pipefail
page=$(realpath "$1")
people=$PWD/people
output=$(mktemp)
invitation='http://[^ ]+/-/join/[^ ]+'
last_link='' commands=0

end() {
  local job
  for job in $(jobs -p); do kill "$job"; done
  wait
  rm -f "$output"
}
trap end EXIT
fail() { echo "$*" >&2; exit 1; }

# as_other PERSON COMMAND runs a command in the folder where that person's last one has ended.
as_other() (
  home=$people/$1
  mkdir -p "$home"
  [ -f "$home/.folder" ] || echo "$home" >"$home/.folder"
  cd "$(<"$home/.folder")" || exit
  export AERGO_KEYS=$home/keys
  eval "$2" || exit
  pwd >"$home/.folder"
)

# start COMMAND runs a server in the background, and waits for its invitation.
start() {
  eval "exec $1" >"$output" 2>/dev/null &
  until grep -qE "$invitation" "$output"; do
    kill -0 $! || return
    sleep 0.2
  done
}

# play PERSON COMMAND SHOWN runs a command, below which the page shows that output.
play() {
  local person=$1 command=$2 shown=$3 status=0 expected=success
  [[ ! $command =~ $invitation ]] || command=${command/"${BASH_REMATCH[0]}"/"$last_link"}
  [[ ! $shown =~ ✗|CONFLICT ]] || expected=failure
  echo "$person\$ $command"

  if [ -n "$person" ]; then
    as_other "$person" "$command" >"$output" 2>&1 || status=$?
  elif [[ $command = *' &' ]]; then
    start "${command% &}" || status=$?
  else
    eval "$command" >"$output" 2>&1 || status=$?
  fi
  cat "$output"
  last_link=$(grep -oE "$invitation" "$output" || echo "$last_link")
  commands=$((commands + 1))

  # The status of a pipe or a list is that of its last command, which need not be the one that has failed.
  [[ $expected = failure && $command =~ [|\;] ]] && return
  [[ $expected = success && $status = 0 || $expected = failure && $status != 0 ]] || fail "The page does not expect the status $status."
}

# console plays the lines of a console block.
console() {
  local line person command='' shown
  for line in "$@" '$ '; do
    if [[ ! $line =~ ^([a-z]*)\$\ (.*) ]]; then
      shown+=$line
      continue
    fi
    local next=("${BASH_REMATCH[@]}")
    [ -z "$command" ] || play "$person" "$command" "$shown" </dev/null
    person=${next[1]} command=${next[2]} shown=''
  done
}

mapfile -t lines <"$page"
fence='' block=()
for line in "${lines[@]}"; do
  if [[ $line != '```'* ]]; then
    block+=("$line")
  elif [ -z "$fence" ]; then
    fence=$line block=()
  else
    [ "$fence" != '```console' ] || console "${block[@]}"
    [[ $fence != *' '* ]] || printf '%s\n' "${block[@]}" >"${fence#* }"
    fence=''
  fi
done

[ $commands -gt 0 ] || fail "The page has no commands."
echo "$commands commands did what the page says."
