/** Routes and their diagnoses as text. */
import type { Command } from 'commander';
import {
  CertificateSourceNames,
  CertificateState,
  CertificateStateNames,
  RouteStatus,
  toJson,
} from '#proto';
import type { IngressNode } from '#proto';
import type { Diagnosis } from '#client/routes/diagnose-routes';
import { urlOf } from '#client/routes/find-routes';
import { isIdle, isInService } from '#client/routes/findings';
import type { Finding } from '#client/routes/findings';
import { word } from '../output/pretty-sections.ts';
import { printable } from '../output/safe-terminal.ts';

export const addDnsFlag = (command: Command): Command =>
  command.option('--dns <address>', "look names up at this DNS server instead of this machine's");

export function targetText({ route, serviceId, serviceName }: RouteStatus): string {
  if (route?.redirect !== undefined) return `redirect to ${route.redirect.location}`;
  return `${serviceId === '' ? 'managers' : serviceName}:${route?.targetPort ?? 0}`;
}

export function readyText(status: RouteStatus): string {
  if (status.route?.redirect !== undefined) return '';
  return `${status.readyTasks}/${status.desiredTasks}${isIdle(status) ? ' (idle)' : ''}`;
}

export function certificateText({ certificate }: RouteStatus): string {
  if (certificate === undefined) return '';
  const state = word(CertificateStateNames, certificate.state);
  return certificate.state === CertificateState.PENDING
    ? state
    : `${state} (${word(CertificateSourceNames, certificate.source)})`;
}

export interface NodeOfRoute {
  readonly hostname: string;
  /** Empty if it serves the route. */
  readonly problems: readonly string[];
}

/** The ingress nodes. */
export const nodesOf = (
  status: RouteStatus,
  nodes: readonly IngressNode[],
): readonly NodeOfRoute[] =>
  nodes
    .filter(({ isIngress }) => isIngress)
    .map((node) => {
      const own = status.problems.flatMap(
        ({ nodeId, problem }) => ([node.nodeId, ''].includes(nodeId) && problem) || [],
      );
      const problems = isInService(node)
        ? [...node.problems, ...own].map(({ what }) => what)
        : ['the node is not ready'];
      return { hostname: node.hostname, problems };
    });

export const routeJson = (status: RouteStatus, nodes: readonly IngressNode[]): object => ({
  url: urlOf(status),
  readyTasks: 0,
  desiredTasks: 0,
  ...(toJson(RouteStatus, { ...status, problems: [] }) as object),
  nodes: nodesOf(status, nodes),
});

export const diagnosisJson = ({ status, findings }: Diagnosis): object => ({
  url: urlOf(status),
  serviceName: status.serviceName,
  findings,
});

export const findingText = ({ check, isProblem, what, remedy }: Finding): string =>
  `${isProblem ? 'Problem' : 'Note'} (${check}): ${printable(what)}\n  ${isProblem ? 'fix' : 'hint'}: ${printable(remedy)}\n`;

/** For `why`. */
export function diagnosisText({ status, findings }: Diagnosis): string {
  const ready = readyText(status);
  const tasks = ready && (isIdle(status) ? ', idle' : `, ${ready} ready`);
  const head = `${urlOf(status)} -> ${targetText(status)}${tasks}`;
  const isFine = findings.every(({ isProblem }) => !isProblem);
  return `${head}${isFine ? ': no problem found' : ''}.\n${findings.map(findingText).join('')}`;
}
