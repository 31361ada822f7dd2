/** Untrusted text cannot control the user's terminal. */
import test from 'ava';
import { ClusterError } from '#lib';
import {
  ControlService,
  GetServiceResponse,
  ListNodesResponse,
  ListServicesResponse,
} from '#proto';
import { ListNetworksResponse, LogChunk, Service, ServiceSpec } from '#proto';
import { redrawn } from '#cli/output/safe-terminal';
import { LogPrinter } from '#cli/service/logs/log-lines';
import { FakeDaemon, tsctl } from '../_support/fake-cli.ts';

/** Clears the screen: ESC [ 2 J, with the one-character CSI of 8-bit terminals too. */
const clear = 'x\u001b[2J\u009b2Jy';
const shown = 'x [2J 2Jy';

test('errors have no control characters, whoever caused them', async (t) => {
  const daemon = new FakeDaemon().on(ControlService.listServices, () => {
    throw new ClusterError('NOT_FOUND', `no node ${clear}`);
  });
  t.is((await tsctl(daemon, ['service', 'ls'])).err, `tsctl: no node ${shown}\n`);
  const { err } = await tsctl(daemon, ['service', 'ls', '--format', clear]);
  t.true(err.includes(shown), err);
  t.notRegex(err, /[^\P{Cc}\n]/u);
});

test('control characters of labels are escaped, except by a template in a pipe', async (t) => {
  const spec = ServiceSpec.create({ name: 'web', labels: { note: clear } });
  const service = Service.create({ id: 'a', spec });
  const daemon = new FakeDaemon()
    .on(ControlService.getService, () => GetServiceResponse.create({ service }))
    .on(ControlService.listServices, () => ListServicesResponse.create({ services: [service] }))
    .on(ControlService.listNodes, () => ListNodesResponse.create())
    .on(ControlService.listNetworks, () => ListNetworksResponse.create());
  const inspect = async (isTty: boolean, ...flags: string[]): Promise<string> =>
    (await tsctl(daemon, ['service', 'inspect', ...flags, 'web'], { isTty })).out;
  const escaped = String.raw`x\u001b[2J\u009b2Jy`;
  for (const isTty of [true, false]) {
    t.true((await inspect(isTty, '--pretty')).includes(`note=${escaped}\n`));
    const json = await inspect(isTty);
    t.notRegex(json, /[^\P{Cc}\n]/u);
    t.like(JSON.parse(json), [{ spec: { labels: { note: clear } } }]);
  }
  const template = ['--format', '{{.spec.labels.note}}'];
  t.is(await inspect(true, ...template), `${escaped}\n`);
  t.is(await inspect(false, ...template), `${clear}\n`);
});

test('node errors among log lines have no control characters', (t) => {
  const names = { hasNames: true, hasTaskIds: true, isTruncated: true, hasColour: true };
  const printer = new LogPrinter({ isRaw: true, hasTimes: false, ...names });
  const { err } = printer.print(LogChunk.create({ nodeId: 'n1', error: clear }));
  t.is(Buffer.from(err).toString(), `tsctl: n1: ${shown}\n`);
});

test("redrawn lines contain only tsctl's own escape sequences", (t) => {
  const text = Buffer.from(redrawn(2, [clear])).toString();
  t.is(text, `\u001b[2A${shown}\u001b[K\n\u001b[J`);
  t.is(Buffer.from(redrawn(0, [])).toString(), '\u001b[J');
});
