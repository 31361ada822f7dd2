#!/bin/bash
# Carries one TCP connection at a time between the agent and a task's network namespace, where bash connects without
# further tools. Argument: the task's address, empty if it has none. Each line of standard input is a command.
trap '' PIPE
while read -r command first second; do
  case $command in
  # PORT MARK: prints MARK and + if connected, or MARK and - if not. `own` tries only the task's address.
  open | own)
    mark=$second result=- addresses=(127.0.0.1 "$1" ::1)
    [ "$command" = own ] && addresses=("$1")
    for address in "${addresses[@]}"; do
      [ -n "$address" ] && exec 3<>"/dev/tcp/$address/$first" && result=+ && break
    done
    printf %s "$mark$result"
    ;;
  # LENGTH: prints the first characters of a text answer, without starting a process.
  peek) IFS= read -r -N "$first" -u 3 bytes || bytes+=$mark; printf %s "$bytes" ;;
  # Prints what the server sends, and the mark once more when the server has closed.
  receive) cat - /dev/fd/4 <&3 4<<<"$mark" & ;;
  # LENGTH: the next characters are the bytes to send, escaped because a variable cannot hold NUL.
  send) read -r -N "$first" bytes && printf %b "$bytes" >&3 ;;
  close)
    kill -KILL %%
    wait
    exec 3<&-
    ;;
  esac
done
kill -KILL %%
