/**
 * `make test-hosts`: the Debian package on two stock machines of each Debian release. Usage: run.ts [SUITE...]. With
 * SCENARIO=NAME it runs one of scenarios.ts instead. With KEEP=1 the machines of the last suite keep running, and the package stays installed.
 */
import { join } from 'node:path';
import { buildVersion } from '../../scripts/build-version.ts';
import { must, node, project, requireNode, secondsSince } from '../../scripts/steps.ts';
import { Machine, createNetwork, provideImage, stopMachines } from './machines.ts';
import { Report } from './report.ts';
import { testPackage } from './scenario.ts';
import { scenarios } from './scenarios.ts';

requireNode();
const startedAt = performance.now();
const suites = process.argv.length > 2 ? process.argv.slice(2) : ['trixie', 'bookworm'];
const isKept = process.env['KEEP'] === '1';
const name = process.env['SCENARIO'] ?? '';
const scenario = scenarios[name];
if (name !== '' && scenario === undefined)
  throw new Error(`unknown scenario '${name}': use ${Object.keys(scenarios).join(', ')}`);
const deb = join(project, `build/tessera_${buildVersion(project)}_amd64.deb`);
await must([node, 'scripts/make-image.ts']);
await must([node, 'scripts/build-deb.ts', 'amd64']);
// Without versions, which apt checks at the installation, and only the first of several alternatives.
const depends = (await must(['dpkg-deb', '--field', deb, 'Depends']))
  .split(',')
  .map((entry) => entry.trim().split(' ')[0] ?? '');
const report = new Report();

for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void stopMachines().finally(() => process.exit(1)));

for (const suite of suites) {
  console.log(`== Debian ${suite}`);
  const image = await provideImage(suite, [...depends, 'crun', 'postgresql']);
  const hosts = [new Machine(1, image), new Machine(2, image)] as const;
  const failedBefore = report.failed;
  await createNetwork();
  try {
    await (scenario?.({ report, image, deb }) ?? testPackage({ report, hosts, deb, isKept }));
    if (report.failed > failedBefore) await printWarnings(hosts);
  } finally {
    if (isKept) console.log(`To log in: ${hosts[0].login()}`);
    else await stopMachines();
  }
}
console.log(`${report.passed} passed, ${report.failed} failed (${secondsSince(startedAt)})`);
process.exitCode = report.failed === 0 ? 0 : 1;

async function printWarnings(hosts: readonly Machine[]): Promise<void> {
  const script = `journalctl --output cat --unit tesserad --unit containerd --unit tessera-proxy --unit tessera-addresses |
    grep -iE 'warn|error|panic|fail|alert' | cut -c-300 | tail -n 30`;
  for (const host of hosts) {
    const text = await host.run(script).catch(() => host.console().slice(-3000));
    console.log(`-- log of ${host.name}\n${text}`);
  }
}
