#!/bin/bash
# The WireGuard tunnel for the data of volumes. Arguments: an action, the device, and what the action needs.
set -eu
action=$1 device=$2
shift 2

case $action in
# Prints the public key, then the peers. Arguments: port, network, the address of a peer, and the own addresses.
up)
  port=$1 network=$2 peer=$3
  shift 3
  # DRBD and NFS believe whoever reaches their ports. Only the kernel's own sockets have no user, so no program, and no
  # container in the host's network, can send into the tunnel; and nothing but the tunnel leads to its addresses.
  nft list table ip6 tessera_volumes >/dev/null 2>&1 || nft -f - <<END
table ip6 tessera_volumes {
  chain prerouting {
    type filter hook prerouting priority raw - 10
    iifname "tsdisk*" notrack accept
    iifname != "lo" ip6 daddr $network drop
    iifname != "lo" ip6 saddr $network drop
  }
  chain forward {
    type filter hook forward priority filter - 10
    iifname "tsdisk*" drop
    oifname "tsdisk*" drop
  }
  chain shares {
    comment "filled when the host mounts a volume of another"
  }
  chain output {
    type filter hook output priority raw - 10
    ip6 daddr != $network accept
    meta l4proto ipv6-icmp meta skuid 0 accept
    meta skuid 0 tcp dport 2049 jump shares
    meta skuid >= 0 drop
    oifname != { "$device", "lo" } drop
    notrack
  }
}
END
  [ -e "/sys/class/net/$device" ] || ip link add name "$device" type wireguard
  # The private key exists only in the kernel, and ends with the boot.
  [ "$(wg show "$device" public-key)" != '(none)' ] ||
    wg genkey | wg set "$device" private-key /dev/stdin listen-port "$port"
  mtu=1500
  if [[ $(ip -o route get "$peer" 2>/dev/null) =~ \ dev\ ([^ ]+) && ${BASH_REMATCH[1]} != lo ]]; then
    mtu=$(<"/sys/class/net/${BASH_REMATCH[1]}/mtu")
  fi
  echo 0 >"/proc/sys/net/ipv6/conf/$device/disable_ipv6"
  present=" $(ip -6 -brief address show dev "$device") "
  {
    echo "link set dev $device mtu $((mtu - 80 < 1280 ? 1280 : mtu - 80)) up"
    for address in $present; do
      [[ $address != */128 || " $* " == *" ${address%/128} "* ]] || echo "address delete $address dev $device"
    done
    # Deprecated, so that it is never the source of other traffic.
    for address; do
      [[ $present == *" $address/128 "* ]] || echo "address add $address/128 dev $device nodad preferred_lft 0"
    done
    echo "route replace $network dev $device proto kernel"
  } | ip -6 -batch -
  wg show "$device" public-key
  wg show "$device" allowed-ips
  ;;
down)
  [ ! -e "/sys/class/net/$device" ] || ip link delete dev "$device"
  nft delete table ip6 tessera_volumes 2>/dev/null || :
  ;;
esac
