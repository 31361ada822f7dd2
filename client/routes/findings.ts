/** Why a route does not answer, from what the cluster knows and what the probes have found. Pure. */
import { formatIpAddress, parseIpAddress } from '#lib';
import { CertificateSource, CertificateState, DnsEntryState, PortState } from '#proto';
import type { IngressNode, RouteProbe, RouteStatus } from '#proto';
import { isInPrivateDomain } from '#spec/service/private-domains';

export interface Finding {
  /** Stable: ingress, proxy, dns, port, forward-auth, tasks, target-port or certificate. */
  readonly check: string;
  /** False: it may be intended, or cannot be judged from here. */
  readonly isProblem: boolean;
  readonly what: string;
  readonly remedy: string;
}

/** No addresses and no error: DNS says that the name has none. */
export interface Lookup {
  readonly addresses: readonly string[];
  readonly error?: string;
}

/** A connection attempt from this machine. */
export interface Attempt {
  readonly address: string;
  readonly port: number;
  readonly state: PortState;
}

export interface Evidence {
  readonly status: RouteStatus;
  /** The name that was looked up. A wildcard is not. */
  readonly host: string;
  readonly lookup: Lookup | undefined;
  readonly attempts: readonly Attempt[];
  readonly nodes: readonly IngressNode[];
  readonly nodeLabel: string;
  readonly probes: readonly RouteProbe[];
}

const problem = (check: string, what: string, remedy: string): Finding => ({
  check,
  isProblem: true,
  what,
  remedy,
});
const note = (check: string, what: string, remedy: string): Finding => ({
  check,
  isProblem: false,
  what,
  remedy,
});

export function listed(names: readonly string[]): string {
  const all = [...new Set(names)];
  return all.length > 4
    ? `${all.slice(0, 3).join(', ')} and ${all.length - 3} more`
    : all.join(', ');
}

function canonical(address: string): string {
  const parsed = parseIpAddress(address);
  return parsed === undefined ? address : formatIpAddress(parsed);
}

export const nodeAt = (nodes: readonly IngressNode[], address: string): IngressNode | undefined => {
  const found = nodes.filter(({ addresses }) =>
    addresses.some((one) => canonical(one) === canonical(address)),
  );
  // Nodes behind NAT may share an address.
  return found.find(isInService) ?? found[0];
};

export const isInService = ({ isIngress, isReady }: IngressNode): boolean => isIngress && isReady;

const hostnames = (
  nodes: readonly IngressNode[],
  ids: readonly { readonly nodeId: string }[],
): string =>
  listed(ids.map(({ nodeId }) => nodes.find((node) => node.nodeId === nodeId)?.hostname ?? nodeId));

const ownPort = ({ probes }: Evidence, nodeId: string, port: number): PortState =>
  probes.find((one) => one.nodeId === nodeId && one.serviceId === '' && one.port === port)?.state ??
  PortState.UNKNOWN;

function ofNodes({ nodes, nodeLabel }: Evidence): readonly Finding[] {
  const ingress = nodes.filter(({ isIngress }) => isIngress);
  if (ingress.some(isInService)) return [];
  if (ingress.length > 0)
    return [
      problem(
        'ingress',
        `no ingress node is ready: ${hostnames(nodes, ingress)}`,
        "see 'tsctl node ls'",
      ),
    ];
  if (nodeLabel === '')
    return [
      problem(
        'ingress',
        'no node has a version of tesserad that serves routes',
        "update the nodes with 'tsctl upgrade'",
      ),
    ];
  const what = `there is no ingress node: no node that can serve routes has the label ${nodeLabel}`;
  return [problem('ingress', what, `run 'tsctl node update --label-add ${nodeLabel} NODE'`)];
}

function ofProxies(evidence: Evidence): readonly Finding[] {
  const { nodes, status } = evidence;
  const serving = nodes.filter(isInService);
  const reported = [
    ...serving.flatMap(({ nodeId, problems }) => problems.map((one) => ({ nodeId, problem: one }))),
    ...status.problems.filter(({ nodeId }) => nodeId !== ''),
  ];
  const findings = [...Map.groupBy(reported, (one) => one.problem?.what ?? '')].map(
    ([what, same]) =>
      problem('proxy', `${hostnames(nodes, same)}: ${what}`, same[0]?.problem?.remedy ?? ''),
  );
  const port = status.route?.isPlainHttp === true ? 80 : 443;
  const stopped = serving.filter(
    ({ nodeId, problems }) =>
      problems.length === 0 && ownPort(evidence, nodeId, port) === PortState.REFUSED,
  );
  if (stopped.length === 0) return findings;
  const what = `the proxy is not running on ${hostnames(nodes, stopped)}: nothing listens on port ${port}`;
  return [
    ...findings,
    problem('proxy', what, "see 'journalctl -u tessera-proxy -u tesserad' there"),
  ];
}

function ofDns({ host, lookup, nodes }: Evidence): readonly Finding[] {
  if (lookup === undefined)
    return [
      note(
        'dns',
        `DNS was not checked for ${host}`,
        `ask about one name, e.g. 'tsctl why ${host.replace('*', 'www')}'`,
      ),
    ];
  if (lookup.error !== undefined)
    return [
      note(
        'dns',
        `this machine could not look up ${host}: ${lookup.error}`,
        `try again, or ask another server with 'tsctl why --dns ADDRESS ${host}'`,
      ),
    ];
  const wanted = listed(
    nodes.filter(isInService).flatMap(({ addresses }) => addresses.slice(0, 1)),
  );
  const target = `the ingress nodes${wanted && ` (${wanted})`}, or to the public address or load balancer in front of them`;
  if (lookup.addresses.length === 0)
    return [
      problem(
        'dns',
        `${host} has no address in DNS`,
        `add an A or AAAA record that points to ${target}`,
      ),
    ];
  const findings: Finding[] = [];
  const others: string[] = [];
  for (const address of lookup.addresses) {
    const node = nodeAt(nodes, address);
    if (node === undefined) others.push(address);
    else if (!isInService(node)) {
      const what = `${host} points to ${address}, node ${node.hostname}, which is ${node.isIngress ? 'not ready' : 'not an ingress node'}`;
      findings.push(problem('dns', what, `point the record to ${target}`));
    }
  }
  if (others.length === 0) return findings;
  const what =
    `${host} points to ${listed(others)}, which the cluster does not know as a node's address. That is right for NAT,` +
    ' a load balancer or another interface of a node; it was not checked';
  return [
    ...findings,
    note(
      'dns',
      what,
      `make sure that it passes ports 80 and 443 on, or else point the record to ${target}`,
    ),
  ];
}

/** For a name in one of the cluster's DNS zones, nobody is told to edit records by hand. */
function ofZone(evidence: Evidence): readonly Finding[] {
  const { status, lookup } = evidence;
  if (status.dns === undefined) return ofDns(evidence);
  const { name, zone, state, addresses, message, remedy } = status.dns;
  const seen = lookup?.error === undefined ? lookup?.addresses.map(canonical) : undefined;
  const more = `see 'tsctl dns-zone inspect --pretty ${zone}'`;
  if (state === DnsEntryState.PENDING)
    return [note('dns', `the records of ${name} in zone ${zone} are not written yet`, more)];
  if (state !== DnsEntryState.PUBLISHED) {
    const what = `zone ${zone} does not keep the records of ${name}: ${message}`;
    if (seen?.length === 0) return [problem('dns', what, remedy)];
    const isChosen = state === DnsEntryState.FOREIGN || state === DnsEntryState.DENIED;
    return [(isChosen ? note : problem)('dns', what, remedy), ...ofDns(evidence)];
  }
  const kept = `zone ${zone} points ${name} to ${listed(addresses)}`;
  if (seen === undefined) return [note('dns', kept, more), ...ofDns(evidence)];
  if (seen.length > 0 && seen.every((one) => addresses.includes(one)))
    return [note('dns', kept, more)];
  return [
    (seen.length === 0 ? problem : note)(
      'dns',
      `${kept}, but this machine gets ${listed(seen) || 'no address'}`,
      "wait until resolvers have forgotten the old answer; if it stays, check that the domain is delegated to the zone's provider",
    ),
  ];
}

function ofPorts(evidence: Evidence): readonly Finding[] {
  const { attempts, nodes, status } = evidence;
  const closed = attempts.flatMap(({ address, port, state }) => {
    const node = nodeAt(nodes, address);
    if (node === undefined || state === PortState.OPEN || node.problems.length > 0) return [];
    // A proxy that is not running has its own finding.
    return ownPort(evidence, node.nodeId, port) === PortState.REFUSED
      ? []
      : [{ port, name: `${node.hostname} (${address})` }];
  });
  return [...Map.groupBy(closed, ({ port }) => port)].map(([port, same]) => {
    const what = `this machine cannot connect to port ${port} of ${listed(same.map(({ name }) => name))}`;
    const remedy = `open TCP port ${port} in the firewalls on the way; if this machine is not meant to reach the nodes, ask from one that is`;
    return port === 80 && status.route?.isPlainHttp !== true
      ? note('port', `${what}, which redirects to HTTPS and answers ACME challenges`, remedy)
      : problem('port', what, remedy);
  });
}

/** Those that concern all nodes. */
export const routeProblems = ({ problems }: RouteStatus): readonly Finding[] =>
  problems.flatMap(({ nodeId, problem: one }) =>
    nodeId === '' && one !== undefined ? problem(one.code, one.what, one.remedy) : [],
  );

const ofRoute = ({ status }: Evidence): readonly Finding[] => routeProblems(status);

/** Whether the service has stopped for lack of requests, and the next one starts it. */
export const isIdle = ({ holdsRequests, readyTasks, desiredTasks }: RouteStatus): boolean =>
  holdsRequests && readyTasks + desiredTasks === 0;

function ofTasks({ status, probes, nodes }: Evidence): readonly Finding[] {
  const { route, serviceId, serviceName: name, readyTasks, desiredTasks } = status;
  if (route === undefined || route.redirect !== undefined || serviceId === '') return [];
  if (isIdle(status))
    return [
      note(
        'tasks',
        `service ${name} is idle and has no tasks: the next request starts one, and waits for it`,
        `to keep a task running, run 'tsctl service update --autoscale min=1 ${name}'`,
      ),
    ];
  const effect = status.holdsRequests
    ? 'requests wait for one, and get 503 after a minute'
    : 'the route answers 503';
  if (readyTasks === 0)
    return desiredTasks === 0
      ? [
          problem(
            'tasks',
            `service ${name} has no tasks, so the route answers 503`,
            `see 'tsctl why ${name}', or run 'tsctl service scale ${name}=1'`,
          ),
        ]
      : [
          problem(
            'tasks',
            `no task of service ${name} is ready, so ${effect}`,
            `see 'tsctl why ${name}' and 'tsctl service logs ${name}'`,
          ),
        ];
  const port = route.targetPort;
  const own = probes.filter((one) => one.serviceId === serviceId && one.port === port);
  const [refused = [], silent = []] = [PortState.REFUSED, PortState.UNREACHABLE].map((state) =>
    own.filter((one) => one.state === state),
  );
  const tasks = (some: readonly RouteProbe[]): string =>
    listed(some.map(({ taskName }) => taskName));
  const findings: Finding[] = [];
  if (refused.length > 0) {
    const remedy =
      'give the route the port of the application, and have that listen on 0.0.0.0, not on localhost';
    findings.push(
      problem('target-port', `nothing listens on port ${port} in ${tasks(refused)}`, remedy),
    );
  }
  if (silent.length > 0) {
    const what = `${hostnames(nodes, silent)} cannot reach port ${port} of ${tasks(silent)}`;
    findings.push(problem('target-port', what, "run 'tsctl doctor network --network ingress'"));
  }
  if (nodes.some(isInService) && own.every(({ state }) => state === PortState.UNKNOWN))
    findings.push(
      note(
        'target-port',
        `no ingress node has tried port ${port} of the tasks`,
        "try again, and see 'tsctl node ls'",
      ),
    );
  return findings;
}

function ofCertificate({ status: { certificate } }: Evidence): readonly Finding[] {
  if (certificate === undefined) return [];
  const { host, state, source, warning, message } = certificate;
  const more = "see 'tsctl certificate ls'";
  if (state === CertificateState.EXPIRED || state === CertificateState.FAILING) {
    const remedy =
      source === CertificateSource.SECRET
        ? "give the route's secret a valid certificate with 'tsctl secret rotate'"
        : `remove the cause, then run 'tsctl certificate renew ${host}'`;
    return [problem('certificate', warning, remedy)];
  }
  if (warning !== '') return [note('certificate', warning, more)];
  if (state === CertificateState.PENDING)
    return [note('certificate', `the certificate of ${host} is pending: ${message}`, more)];
  if (source !== CertificateSource.CLUSTER) return [];
  return [
    note(
      'certificate',
      `the certificate of ${host} is ${message}`,
      isInPrivateDomain(host)
        ? "clients must trust the root that 'tsctl certificate ca --private' prints"
        : "give the roots that 'tsctl certificate ca' prints only to single programs, such as curl: they can vouch for any name",
    ),
  ];
}

/** In the order in which a request meets them. */
export const findingsOf = (evidence: Evidence): readonly Finding[] =>
  [ofZone, ofNodes, ofPorts, ofProxies, ofCertificate, ofRoute, ofTasks].flatMap((check) =>
    check(evidence),
  );
