#!/bin/bash
# Runs keepalived, and does what must work without tesserad. The agent copies this file into the directory that has:
#   lan          a line for each address that keepalived moves: ADDRESS DEVICE ROUTER-ID NUMBER-OF-PEERS
#   routed       a line for each address that a provider moves; these are on lo
#   ID.pulse     keepalived does not hold the address with this router id while it is 1
#   needs-proxy  1 if the node must not hold an address while its proxy is dead
PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
here=${0%/*}
table='inet tessera_addresses'

is_running() {
  local pid
  read -r pid 2>/dev/null <"$here/keepalived.pid" && grep -qsF "$here/keepalived.conf" "/proc/$pid/cmdline"
}

has() { [ -n "$(ip -o address show to "$1")" ]; }

# Starts no program, since it runs every second.
check_proxy() {
  local needed pid
  read -r needed <"$here/needs-proxy"
  [ "$needed" = 1 ] || return 0
  # Another program may have the port. The file is empty during a reload.
  [ -e "$here/../proxy/haproxy.pid" ] || return 1
  read -r pid <"$here/../proxy/haproxy.pid"
  [ -d "/proc/$pid" ] || return 1
  exec 3<>/dev/tcp/127.0.0.1/80 || return 1
  printf 'HEAD / HTTP/1.0\r\n\r\n' >&3
  # A proxy that expects the PROXY protocol closes the connection, which also shows that it is alive.
  read -r -t 3 _ <&3 || [ $? -le 128 ]
}

# An open connection breaks when its address moves. So new ones are held up first: their first packets are dropped, and
# clients repeat them after a second, when the next holder has the address.
pause() {
  local address family rules="table $table { chain pause { type filter hook prerouting priority -400; }; }"
  for family in 'ip ipv4_addr' 'ip6 ipv6_addr'; do
    rules+="
      add set $table paused_${family% *} { type ${family#* }; timeout 5s; }
      add rule $table pause ${family% *} daddr @paused_${family% *} tcp flags & (syn | ack) == syn drop"
  done
  for address; do
    [[ $address = *:* ]] && family=ip6 || family=ip
    rules+="
      add element $table paused_$family { $address }"
  done
  echo "$rules" | nft -f - && sleep 0.7
}

pulse() {
  local id
  for id in "${ids[@]}"; do echo "$1" >"$here/$id.pulse"; done
}

# hand_over [ADDRESS...]: by default all. If no other node takes an address, this one takes it back after two seconds.
hand_over() {
  local address id peers tries=0 held=()
  ids=()
  is_running || return 0
  while read -r address _ id peers; do
    if [[ $peers != 0 && ($# = 0 || " $* " = *" $address "*) ]] && has "$address"; then
      held+=("$address") ids+=("$id")
    fi
  done <"$here/lan"
  [ ${#held[@]} != 0 ] || return 0
  trap 'pulse 0; nft delete table $table' EXIT
  pause "${held[@]}"
  pulse 1
  for address in "${held[@]}"; do
    while has "$address" && ((tries++ < 40)); do sleep 0.05; done
  done
  # Until the next holder has announced itself.
  sleep 0.4
}

length_of() { [[ $1 = *:* ]] && echo 128 || echo 32; }

# A keepalived that was killed leaves its addresses behind.
release() {
  local address device id
  while read -r address device id _; do
    ip address delete "$address/$(length_of "$address")" dev "$device" 2>/dev/null
    echo 0 >"$here/$id.pulse"
  done <"$here/lan"
  rm -f "$here/keepalived.pid" "$here/vrrp.pid"
}

run() {
  release
  exec keepalived --dont-fork --vrrp --log-console --no-syslog --use-file "$here/keepalived.conf" \
    --pid "$here/keepalived.pid" --vrrp_pid "$here/vrrp.pid"
}

# Without systemd.
stop() {
  local tries=0
  (hand_over)
  ! is_running || kill "$(<"$here/keepalived.pid")"
  while is_running && ((tries++ < 50)); do sleep 0.1; done
  ! is_running || kill -KILL "$(<"$here/keepalived.pid")"
  release
}

# route [ADDRESS...]: afterwards lo has exactly these of the addresses that providers move.
route() {
  local address
  touch "$here/routed"
  while read -r address; do
    [[ " $* " = *" $address "* ]] || ip address delete "$address/$(length_of "$address")" dev lo 2>/dev/null
  done <"$here/routed"
  for address; do echo "$address"; done >"$here/routed"
  for address; do
    # A deprecated address does not become the source of the host's own connections.
    if [[ $address = *:* ]]; then
      ip address replace "$address/128" dev lo preferred_lft 0 || return
    else
      ip address replace "$address/32" dev lo || return
    fi
  done
}

verb=$1
shift
case $verb in
check-proxy) check_proxy 2>/dev/null ;;
hand-over) hand_over "$@" ;;
run) run ;;
detach) setsid --fork bash "$0" run </dev/null >"$here/keepalived.log" 2>&1 ;;
release) release ;;
stop) stop ;;
route) route "$@" ;;
*) exit 2 ;;
esac
