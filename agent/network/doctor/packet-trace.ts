/**
 * Builds nft trace rules for packets and parses the trace. The table is owned by the `nft` process that creates it and
 * disappears with that process. Pure.
 */
import { FirewallRule } from '#proto';

/** For lost packets of this node, and for probes sent by other nodes. */
export type TraceTable = 'inet tessera_doctor' | 'inet tessera_doctor_in';

/** Packets of one probe and their replies. */
export interface Flow {
  readonly protocol: 'icmp' | 'tcp' | 'udp';
  /** IPv4; empty = any. */
  readonly from: string;
  readonly to: string;
  /** 0 for icmp. */
  readonly port: number;
}

/** Limit per flow, because user traffic may match the same rules. */
const packetsPerSecond = 20;
/** Before all other chains: earlier ones would not be traced. */
const priorityFirst = -2_147_483_648;
const protocolNumbers = { icmp: 1, tcp: 6, udp: 17 } as const;
/** Offsets in bits from the outer UDP header to fields of the inner IPv4 header: 8 bytes UDP, 8 VXLAN, 14 Ethernet. */
const inner = { protocol: 312, source: 336, destination: 368 } as const;

/** An nft condition for packets to trace. */
export interface Match {
  readonly text: string;
  /** Matches VXLAN packets that contain a packet of the flow. */
  readonly isWrapped: boolean;
}

function matchesOf({ protocol, from, to, port }: Flow, vxlanPort: number): readonly Match[] {
  const request = protocol === 'icmp' ? 'icmp type echo-request' : `${protocol} dport ${port}`;
  const answered = protocol === 'icmp' ? 'icmp type echo-reply' : `${protocol} sport ${port}`;
  const source = from === '' ? '' : `ip saddr ${from} `;
  const plain = [
    `${source}ip daddr ${to} ${request}`,
    // The reply goes to the host's address if the packet was masqueraded.
    `ip saddr ${to} ${answered}`,
  ];
  const bare = (text: string): Match => ({ text, isWrapped: false });
  if (from === '') return plain.map(bare);
  const wrapped = `udp dport ${vxlanPort} @th,${inner.protocol},8 ${protocolNumbers[protocol]}`;
  const number = addressNumber(from);
  return [
    ...plain.map(bare),
    // The reply may come from the task behind a virtual address.
    bare(`ip daddr ${from} ${answered}`),
    { text: `${wrapped} @th,${inner.source},32 ${number}`, isWrapped: true },
    { text: `${wrapped} @th,${inner.destination},32 ${number}`, isWrapped: true },
  ];
}

const addressNumber = (address: string): number =>
  address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0);

export function traceLines(flows: readonly Flow[], vxlanPort: number): readonly string[] {
  return markingLines(
    'inet tessera_doctor',
    flows.map((flow) => matchesOf(flow, vxlanPort)),
  );
}

/** Input for `nft -i`, which then prints the trace. Rule comments contain the index of the flow. */
export function markingLines(
  traceTable: TraceTable,
  flows: readonly (readonly Match[])[],
): readonly string[] {
  const chains = ['prerouting', 'output'];
  return [
    `add table ${traceTable} { flags owner; }`,
    ...chains.map(
      (hook) =>
        `add chain ${traceTable} ${hook} { type filter hook ${hook} priority ${priorityFirst}; }`,
    ),
    ...chains.flatMap((hook) =>
      flows.flatMap((flow, i) =>
        flow.map(
          ({ text, isWrapped }) =>
            `add rule ${traceTable} ${hook} ${text} limit rate ${packetsPerSecond}/second meta nftrace set 1 comment "${isWrapped ? 'wrapped' : 'plain'} ${i}"`,
        ),
      ),
    ),
    'monitor trace',
  ];
}

const linePattern = /^trace id (\S+) (\S+ \S+) (\S+) (.*)$/;
/** Comments of our own rules. */
const markPattern = /comment "(plain|wrapped) (\d+)" \(verdict /;
const rulePattern = /^rule (.*) \(verdict drop\)$/;

/** Indexes of the flows with at least one traced packet. */
export function flowsIn(text: string, traceTable: TraceTable): ReadonlySet<number> {
  const own = text.split('\n').filter((line) => linePattern.exec(line)?.[2] === traceTable);
  return new Set(own.flatMap((line) => markPattern.exec(line)?.[2] ?? []).map(Number));
}

/** By flow index: the first rule or policy that dropped one of its packets. */
export function dropsIn(
  text: string,
  traceTable: TraceTable = 'inet tessera_doctor',
): ReadonlyMap<number, FirewallRule> {
  const seen = new Map<string, { readonly flow: number; readonly isOverlayPacket: boolean }>();
  const devices = new Map<string, { readonly inDevice: string; readonly outDevice: string }>();
  const drops = new Map<number, FirewallRule>();
  for (const line of text.split('\n')) {
    const [, id = '', table = '', chain = '', event = ''] = linePattern.exec(line) ?? [];
    if (table === traceTable) {
      const [, kind, flow] = markPattern.exec(event) ?? [];
      if (flow !== undefined && !seen.has(id))
        seen.set(id, { flow: Number(flow), isOverlayPacket: kind === 'wrapped' });
      continue;
    }
    if (event.startsWith('packet: ')) {
      const [, inDevice = ''] = / iif "([^"]*)"/.exec(event) ?? [];
      const [, outDevice = ''] = / oif "([^"]*)"/.exec(event) ?? [];
      devices.set(id, { inDevice, outDevice });
      continue;
    }
    const packet = seen.get(id);
    const rule = event.startsWith('policy drop') ? 'policy drop' : rulePattern.exec(event)?.[1];
    if (packet === undefined || rule === undefined || drops.has(packet.flow)) continue;
    const shown = rule.replaceAll(/counter packets \d+ bytes \d+/g, 'counter');
    const { flow, isOverlayPacket } = packet;
    drops.set(
      flow,
      FirewallRule.create({
        ...devices.get(id),
        table,
        chain,
        rule: shown,
        isTraced: true,
        isOverlayPacket,
      }),
    );
  }
  return drops;
}
