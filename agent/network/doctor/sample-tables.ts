/** Tessera's nftables tables with sample contents, to find out whether a host accepts them. Pure. */
import { fullTable } from '../bridge/rules.ts';
import { parseSubnet } from '../bridge/subnet.ts';
import { tableText as fastPathTable } from '../fast-path/rules.ts';
import { basePolicyParts } from '../load-balancer/policy-parts.ts';
import {
  affinityParts,
  choicePart,
  drawPart,
  families,
  frontendKinds,
  guardParts,
  loadBalancerTable,
  portMapPart,
  skeleton,
} from '../load-balancer/structure.ts';
import { tableText as overlayTable } from '../overlay/rules.ts';

/** The tables that tasks need, as input for `nft -f`. */
export function sampleTables(): string {
  const parts = families.flatMap((family) => [
    ...frontendKinds.flatMap((kind) => [
      choicePart(kind, family, 2),
      drawPart(kind, family, 2),
      ...affinityParts(kind, family, 'sample', 60),
    ]),
    portMapPart(family),
    choicePart('vip', family, 2, true),
    ...guardParts(family, 'sample', [family === 4 ? '192.0.2.0/24' : '2001:db8::/64']),
  ]);
  return [
    fullTable('tessera0', parseSubnet('192.0.2.0/24'), []),
    overlayTable(),
    `table inet ${loadBalancerTable} {`,
    skeleton,
    ...[...parts, ...basePolicyParts].flatMap(({ kind, name, lines }) => [
      `${kind} ${name} {`,
      ...lines,
      '}',
    ]),
    '}\n',
  ].join('\n');
}

/** The table of the fast path, which only loads if both devices exist. */
export const sampleFastPath = (link: string, wire: string): string =>
  fastPathTable([{ link, wire, address: '192.0.2.2', addressV6: '2001:db8::2' }]);
