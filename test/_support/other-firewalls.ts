/**
 * Firewall rules of other programs, as shell scripts that run inside a host. Chains, their order and policies are those of
 * the packages in Debian 12, without parts that are irrelevant for the tests.
 */

/** `policy`: the FORWARD chain's policy, as set by dockerd. There are no other rules. */
export const forwardPolicy = (policy: 'DROP' | 'ACCEPT'): string =>
  ['iptables', 'ip6tables'].map((tool) => `${tool} -P FORWARD ${policy}`).join('\n');

/** A port that must be open for the cluster according to the documentation. */
const control = 7377;

function ufwTable(family: 4 | 6): string {
  const p = family === 4 ? 'ufw' : 'ufw6';
  const parts = ['before-logging', 'before', 'after', 'after-logging', 'reject', 'track'];
  const chains = ['input', 'forward', 'output'].flatMap((hook) => [
    ...parts.map((part) => `${p}-${part}-${hook}`),
    `${p}-user-${hook}`,
  ]);
  const icmp = family === 4 ? ['icmp --icmp-type 3', 'icmp --icmp-type 8'] : ['ipv6-icmp'];
  const established = '-m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT';
  const refused = `-m limit --limit 3/min --limit-burst 10 -j LOG --log-prefix "[UFW BLOCK] "`;
  return [
    '*filter',
    ...chains.map((name) => `:${name} - [0:0]`),
    ...['input', 'forward', 'output'].flatMap((hook) => [
      `-A ${p}-before-${hook} ${established}`,
      ...icmp.map((type) => `-A ${p}-before-${hook} -p ${type} -j ACCEPT`),
      `-A ${p}-before-${hook} -j ${p}-user-${hook}`,
      `-A ${p}-after-logging-${hook} ${refused}`,
    ]),
    `-I ${p}-before-input -i lo -j ACCEPT`,
    `-I ${p}-before-output -o lo -j ACCEPT`,
    `-A ${p}-user-input -p tcp --dport ${control} -j ACCEPT`,
    `-A ${p}-user-output -p tcp --dport ${control} -j ACCEPT`,
    'COMMIT',
  ].join('\n');
}

const ufwJumps = (family: 4 | 6, change: '-A' | '-D'): string =>
  [...ufwTable(family).matchAll(/^:(\S+-(input|forward|output)) /gm)]
    .filter(([, name = '']) => !name.includes('-user-'))
    .map(
      ([, name, hook = '']) =>
        `${family === 4 ? 'iptables' : 'ip6tables'} ${change} ${hook.toUpperCase()} -j ${name}`,
    )
    .join('\n');

const ufwPolicies = (policy: 'DROP' | 'ACCEPT'): string =>
  ['iptables', 'ip6tables']
    .flatMap((tool) =>
      ['INPUT', 'FORWARD', 'OUTPUT'].map((chain) => `${tool} -P ${chain} ${policy}`),
    )
    .join('\n');

const restore = `iptables-restore -n <<'END'\n${ufwTable(4)}\nEND\nip6tables-restore -n <<'END'\n${ufwTable(6)}\nEND`;

/** `ufw enable` after `ufw default deny outgoing`, with one allowed port. */
export const ufwStart = [restore, ufwJumps(4, '-A'), ufwJumps(6, '-A'), ufwPolicies('DROP')].join(
  '\n',
);
/** `ufw reload`: accepts everything for a moment, then refills its chains. */
export const ufwReload = [ufwPolicies('ACCEPT'), restore, ufwPolicies('DROP')].join('\n');
/** `ufw disable`. */
export const ufwStop = [ufwPolicies('ACCEPT'), ufwJumps(4, '-D'), ufwJumps(6, '-D')].join('\n');

const firewalldTable = `table inet firewalld {
  chain filter_PREROUTING {
    type filter hook prerouting priority filter + 10; policy accept;
    icmpv6 type { nd-router-advert, nd-neighbor-solicit } accept
    meta nfproto ipv6 fib saddr . mark . iif oif missing drop
  }
  chain filter_IN_public {
    tcp dport { 22, ${control} } accept
    meta l4proto { icmp, ipv6-icmp } accept
    reject with icmpx admin-prohibited
  }
  chain filter_INPUT_ZONES {
    iifname "eth0" goto filter_IN_public
    goto filter_IN_public
  }
  chain filter_INPUT {
    type filter hook input priority filter + 10; policy accept;
    ct state { established, related } accept
    ct status dnat accept
    iifname "lo" accept
    ct state invalid drop
    jump filter_INPUT_ZONES
    reject with icmpx admin-prohibited
  }
  chain filter_FWD_public {
    reject with icmpx admin-prohibited
  }
  chain filter_FORWARD_ZONES {
    iifname "eth0" goto filter_FWD_public
    goto filter_FWD_public
  }
  chain filter_FORWARD {
    type filter hook forward priority filter + 10; policy accept;
    ct state { established, related } accept
    ct status dnat accept
    iifname "lo" accept
    ct state invalid drop
    jump filter_FORWARD_ZONES
    reject with icmpx admin-prohibited
  }
}`;

const nft = (text: string): string => `nft -f - <<'END'\n${text}\nEND`;

export const firewalldStart = nft(firewalldTable);
/** `firewall-cmd --reload`: deletes and recreates its table. */
export const firewalldReload = nft(`delete table inet firewalld\n${firewalldTable}`);
export const firewalldStop = nft('delete table inet firewalld');

/**
 * Starts a dockerd in the host, separate from its containerd, and waits until it responds. It sets the forward policy to drop
 * if forwarding was off before.
 */
export const dockerdStart = `sysctl -q -w net.ipv4.ip_forward=0
mkdir -p /run/docker-data
setsid dockerd --data-root /run/docker-data --exec-root /run/docker --pidfile /run/docker.pid \\
  --containerd /run/containerd/containerd.sock -H unix:///run/docker.sock >/run/dockerd.log 2>&1 </dev/null &
tries=0
until [ -S /run/docker.sock ] && iptables -S FORWARD | grep -q 'o docker0 -j DOCKER'; do
  tries=$((tries + 1))
  [ $tries -lt 600 ] || { tail /run/dockerd.log; exit 1; }
  sleep 0.1
done`;

/** Kills the daemon and deletes all rules of Tessera. */
export const removeTessera = `kill -9 $(cat /run/lab/tesserad.pid)
nft list tables | grep ' tessera' | while read -r _ family name; do nft delete table $family $name; done
for tool in iptables ip6tables; do
  $tool -D FORWARD -j TESSERA-FORWARD && $tool -F TESSERA-FORWARD && $tool -X TESSERA-FORWARD
done 2>/dev/null
:`;

export const guestAddress = '172.30.0.2';
/** A container of another program on its own bridge. */
export const guestStart = `ip netns add guest
ip link add guests0 type bridge
ip address add 172.30.0.1/24 dev guests0
ip link set guests0 up
ip link add guest0 type veth peer name eth0 netns guest
ip link set guest0 master guests0 up
ip -n guest address add ${guestAddress}/24 dev eth0
ip -n guest link set eth0 up
ip -n guest route add default via 172.30.0.1`;
