/** Validates a service's network policies, which nodes turn into rules. */
import { parseCidr } from '#lib';
import { ProtocolNames } from '#proto';
import type { PolicyPeer, PolicyRule, ServiceSpec } from '#proto';
import { limits, portMax } from '../../limits.ts';
import { invalid, quoted, requireCount, requireEnum, requireRange } from '../invalid.ts';
import { validateExpressions } from '../placement/validate-expressions.ts';

const field = 'spec.network_policies';
const what = 'network policy';

function validatePeer({ cidr, except, labels }: PolicyPeer): void {
  validateExpressions(field, what, labels);
  requireCount(field, `${what} exceptions`, except, limits.expressionsMax);
  if (cidr === '' && except.length === 0) return;
  if (labels.length > 0)
    throw invalid(field, `a peer of a ${what} has both a range and labels: use two peers`);
  const family = parseCidr(cidr)?.family;
  for (const text of [cidr, ...except])
    if (family === undefined || parseCidr(text)?.family !== family)
      throw invalid(
        field,
        `invalid range ${quoted(text)} in a ${what}: use one such as 10.0.0.0/8`,
      );
}

const sizeOf = ({ peers, ports }: PolicyRule): number => (peers.length || 1) * (ports.length || 1);

export function validatePolicies({ networkPolicies }: ServiceSpec): void {
  requireCount(field, 'network policies', networkPolicies, limits.policiesMax);
  for (const { tasks } of networkPolicies) validateExpressions(field, what, tasks);
  const rules = networkPolicies.flatMap(({ ingress, egress }) => [
    ...(ingress?.rules ?? []),
    ...(egress?.rules ?? []),
  ]);
  if (rules.reduce((sum, rule) => sum + sizeOf(rule), 0) > limits.policyRulesMax)
    throw invalid(
      field,
      `its network policies have more than ${limits.policyRulesMax} pairs of a peer and a port: use ranges`,
    );
  for (const { peers, ports } of rules) {
    for (const peer of peers) validatePeer(peer);
    for (const { protocol, port, endPort } of ports) {
      requireEnum(field, `${what} protocol`, protocol, ProtocolNames);
      requireRange(field, `${what} port`, port, endPort === 0 ? 0 : 1, portMax);
      if (endPort !== 0) requireRange(field, `${what} end port`, endPort, port, portMax);
    }
  }
}
