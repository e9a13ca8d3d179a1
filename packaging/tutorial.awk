# Turns a page of the documentation into a shell script. The script saves the files of the page and runs the commands
# of its console blocks. It stops at a command that fails although the page shows no error, or the other way round.
function quoted(s) { gsub(/'/, "'\\''", s); return "'" s "'" }
function play() {
  if (command == "") return
  print "printf '$ %s\\n' " quoted(command) "\n" command "\nstatus=$?"
  # The status of a pipe or a list is that of its last command.
  if (!refused || command !~ /[|;]/) print "[ $status " (refused ? "!=" : "=") " 0 ] || { echo \"The page does not expect the status $status.\"; exit 1; }"
  command = ""; commands++
}
/^```/ && block != "" { play(); if (block == "file") print "END-OF-FILE"; block = ""; next }
/^```/ { block = NF > 1 ? "file" : $0; if (NF > 1) print "cat > " $2 " <<'END-OF-FILE'"; next }
block == "file" { print }
block == "```console" && /^\$ / { play(); command = substr($0, 3); refused = 0 }
block == "```console" && /^✗/ { refused = 1 }
END { print commands ? "echo " commands " commands did what the page says." : "echo The page has no commands.; exit 1" }
