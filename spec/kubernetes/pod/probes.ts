/** Probes, with Kubernetes' defaults. */
import { GrpcHealthTest, HealthCheck, HealthCommand, HttpHealthTest } from '#proto';
import type { ContainerSpec } from '#proto';
import type { Field } from '../read/field.ts';
import type { Environment } from './environment.ts';
import { portNumberOf } from './ports.ts';
import { millisecondsOf } from './scope.ts';

/** Servers recognise probes by it, to leave them out of their logs or redirects. */
const userAgent = 'User-Agent: kube-probe/1.36';

const loopbackNames = ['localhost', '127.0.0.1', '::1'];

function httpOf(container: Field, get: Field): HttpHealthTest {
  const path = (get.get('path').text() ?? '').toWellFormed().replace(/[^!-~]+/g, encodeURI);
  const headers = get
    .get('httpHeaders')
    .items()
    .map((header) => `${header.get('name').required()}: ${header.get('value').text() ?? ''}`);
  return HttpHealthTest.create({
    port: portNumberOf(container, get.get('port')),
    path: path.startsWith('/') ? path : `/${path}`,
    isHttps: get.get('scheme').choice(['HTTP', 'HTTPS']) === 'HTTPS',
    headers: headers.some((line) => /^user-agent:/i.test(line)) ? headers : [userAgent, ...headers],
    followsRedirects: true,
  });
}

function testOf(container: Field, probe: Field, environment: Environment): HealthCheck['test'] {
  const [kind, other] = ['exec', 'httpGet', 'tcpSocket', 'grpc'].filter(
    (key) => probe.get(key).isSet,
  );
  if (kind === undefined || other !== undefined)
    throw probe.problem('needs exactly one of exec, httpGet, tcpSocket and grpc');
  const field = probe.get(kind);
  if (kind === 'exec') {
    const args = environment.probeCommand(field.get('command'));
    return { kind: 'command', command: HealthCommand.create({ args }) };
  }
  const host = field.get('host');
  if (!['', ...loopbackNames].includes(host.text() ?? ''))
    host.note('is ignored: a check connects to the task itself');
  if (kind === 'httpGet') return { kind: 'http', http: httpOf(container, field) };
  const port = portNumberOf(container, field.get('port'));
  if (kind === 'tcpSocket') return { kind: 'tcpPort', tcpPort: port };
  const service = field.get('service').text() ?? '';
  return { kind: 'grpc', grpc: GrpcHealthTest.create({ port, service }) };
}

export function probesOf(
  container: Field,
  environment: Environment,
): Pick<ContainerSpec, 'health' | 'readiness' | 'startup'> {
  const checkOf = (key: string): HealthCheck | undefined => {
    const probe = container.get(key).as('probe');
    if (probe.isEmpty) return undefined;
    const successes = probe.get('successThreshold').integer() ?? 0;
    // As in Kubernetes, 0 stands for the default.
    return HealthCheck.create({
      test: testOf(container, probe, environment),
      usesTaskAddress: ['httpGet', 'tcpSocket', 'grpc'].some(
        (kind) =>
          probe.get(kind).isSet && !loopbackNames.includes(probe.get(kind, 'host').text() ?? ''),
      ),
      intervalMs: millisecondsOf(probe.get('periodSeconds')) || 10_000,
      timeoutMs: millisecondsOf(probe.get('timeoutSeconds')) || 1_000,
      retries: probe.get('failureThreshold').integer() || 3,
      initialDelayMs: millisecondsOf(probe.get('initialDelaySeconds')) || undefined,
      successes: successes > 1 && key === 'readinessProbe' ? successes : undefined,
    });
  };
  // Kubernetes never runs the check of the image.
  const disabled = HealthCheck.create({ test: { kind: 'isDisabled', isDisabled: true } });
  return {
    health: checkOf('livenessProbe') ?? disabled,
    readiness: checkOf('readinessProbe'),
    startup: checkOf('startupProbe'),
  };
}
