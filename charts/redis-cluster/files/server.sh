# Runs one server of the cluster. The first servers create the cluster; later ones join it as replicas. A server is
# healthy once it has all its data, and only then does a rolling update move on to the next one.

ask() { # HOST COMMAND...
  (timeout 3 redis-cli -h "$@" | tr -d '\r') 2>/dev/null
}

# The names of all other servers. Only healthy ones have an address.
others() {
  for slot in $(seq "$COUNT"); do
    [ "$slot" = "$SLOT" ] || echo "$slot.$SERVICE"
  done
}

# The fields of 'cluster nodes': id, address, flags, master, ..., slots from the ninth on.
members() { ask 127.0.0.1 cluster nodes; }

in_cluster() { members | awk '/myself/ && ($3 ~ /slave/ || NF > 8) { found = 1 } END { exit !found }'; }
is_master() { members | awk '$3 ~ /myself,master/ && NF > 8 { found = 1 } END { exit !found }'; }
has_all_data() { ask 127.0.0.1 info replication | grep -qx -e role:master -e master_link_status:up; }

# Prints HOST ADDRESS:PORT of all servers, if none of them is in a cluster yet.
all_alone() {
  for name in 127.0.0.1 $(others); do
    ask "$name" cluster nodes |
      awk '{ split($2, at, /[@,]/) } END { if (NR != 1 || NF > 8) exit 1; print at[3], at[1] }' || return 1
  done
}

create() {
  found=$(all_alone) || return
  # redis-cli picks masters from the start of the list and their replicas from the end. Interleaving the hosts puts a
  # master and its replica on different hosts.
  list=$(echo "$found" | awk '{ print turn[$1]++, $1, $2 }' | sort -k1n -k2 | awk '{ print $3 }')
  echo "creating the cluster: $(echo $list)"
  redis-cli --cluster create $list --cluster-replicas "$REPLICAS" --cluster-yes
}

# The master with the fewest replicas, preferably on another host. Prints nothing while a failover is pending.
poorest_master() {
  awk -v own="$NODE" '
    { split($2, at, ","); host[$1] = at[2] }
    $3 ~ /fail/ && NF > 8 { lost = 1 }
    $3 ~ /master/ && $3 !~ /fail|handshake|noaddr/ && NF > 8 { masters[$1] = 1 }
    $3 ~ /slave/ && $3 !~ /fail|handshake|noaddr/ { replicas[$4]++ }
    END {
      for (id in masters) {
        cost = 2 * replicas[id] + (host[id] == own)
        if (best == "" || cost < least) { best = id; least = cost }
      }
      if (!lost) print best
    }'
}

# Becomes a replica. Fails if there is no cluster to join; one that is incomplete may recover.
join() {
  # The server that creates the cluster has added this one, and is about to give it a master.
  if [ -z "$met" ] && [ "$(members | wc -l)" -gt 1 ] && [ "$((waits += 1))" -lt 60 ]; then return 0; fi
  found=1
  for name in $(others); do
    seen=$(ask "$name" cluster nodes)
    [ "$(echo "$seen" | wc -l)" -gt 1 ] || continue
    found=0
    ask "$name" cluster info | grep -q cluster_state:ok || continue
    master=$(echo "$seen" | poorest_master)
    [ -n "$master" ] || continue
    if ! members | grep -q "^$master"; then
      echo "joining the cluster of $name"
      at=$(echo "$seen" | awk '/myself/ { split($2, at, ":"); print at[1] }')
      ask 127.0.0.1 cluster meet "$at" 6379 >/dev/null
      met=1
      sleep 1
    fi
    ask 127.0.0.1 cluster replicate "$master" >/dev/null
    return 0
  done
  return $found
}

# Every master needs a replica before it can stop. If a master has two more replicas than another, one of them moves
# over, preferably one that is not on its new master's host.
balance() {
  master=$(members | awk '
    { split($2, at, ","); host[$1] = at[2] }
    $3 ~ /fail|handshake|noaddr/ { next }
    $3 ~ /master/ && NF > 8 { masters[$1] = 1 }
    $3 ~ /slave/ { count[$4]++; own[$1] = $4 }
    $3 ~ /myself,slave/ { id = $1 }
    END {
      for (one in masters) if (best == "" || count[one] + 0 < count[best] + 0) best = one
      if (id == "" || !(own[id] in masters) || count[own[id]] < count[best] + 2) exit
      for (one in own) {
        if (own[one] != own[id]) continue
        key = (host[one] == host[best]) one
        if (least == "" || key < least) { least = key; mover = one }
      }
      if (mover == id) print best
    }')
  [ -z "$master" ] || ask 127.0.0.1 cluster replicate "$master" >/dev/null
}

# Servers that have failed and have no slots are not coming back: their replacements are new servers.
forget_lost() {
  members | awk '$3 ~ /(^|,)(fail|noaddr)(,|$)/ && NF < 9 { print $1 }' | while read -r id; do
    ask 127.0.0.1 cluster forget "$id" >/dev/null
  done
}

keep_joined() {
  pause=0.5
  while sleep "$pause"; do
    if in_cluster; then
      has_all_data && touch /tmp/healthy && pause=2
      forget_lost
      balance
    elif ! join; then
      # All servers need an address before one of them can create the cluster.
      touch /tmp/healthy
      [ "$SLOT" != 1 ] || create
    fi
  done
}

# Makes the others forget this server immediately, so that its replacement does not count it as a master's replica.
forget_this() {
  id=$(members | awk '/myself/ { print $1 }')
  for at in $(members | awk '!/myself/ && $3 !~ /fail|noaddr|handshake/ { split($2, at, ":"); print at[1] }'); do
    ask "$at" cluster forget "$id" >/dev/null
  done
}

# A master stops after a replica has taken over. If no other server responds, the whole service is being removed.
leave() {
  while is_master && [ -n "$(for name in $(others); do ask "$name" ping; done)" ]; do
    id=$(members | awk '/myself/ { print $1 }')
    replica=$(members | awk -v id="$id" '$4 == id && $3 !~ /fail/ { split($2, at, ":"); print at[1]; exit }')
    [ -z "$replica" ] || ask "$replica" cluster failover
    sleep 0.5
  done
  forget_this
  kill "$server"
}

address=$(hostname -i | awk '{ print $1 }')
redis-server /srv/redis.conf --cluster-announce-ip "$address" --cluster-announce-hostname "$NODE" &
server=$!
trap leave TERM
keep_joined &
wait "$server"
wait "$server"
