/** Writes the contents of the Debian package to a folder for `dpkg-deb --build`. */
import { chmodSync, copyFileSync, cpSync, mkdirSync, readFileSync } from 'node:fs';
import { symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { bashScript, fishScript, zshScript } from '#cli/commands/completion/scripts';
import { helpText } from '#daemon/options/options';
import { configFile } from './config-file.ts';
import { controlFile } from './control-file.ts';
import type { Architecture } from './control-file.ts';
import { copyrightText } from './copyright.ts';
import { tsctlHelp } from './help-texts.ts';
import { manPage } from './man-page.ts';
import { copyPackages, licenseTexts } from './node-packages.ts';

export interface PackageOptions {
  readonly project: string;
  /** Folder with the bundles `tsctl` and `tesserad`. */
  readonly bundles: string;
  /** Node.js binary for the architecture, and its license. */
  readonly node: string;
  readonly nodeLicense: string;
  readonly version: string;
  readonly architecture: Architecture;
  /** Output folder; must not exist. */
  readonly root: string;
}

/** Loaded on first use: by tesserad for etcd, whose client cannot be bundled, and by tsctl for text beyond ASCII. */
const unbundledPackages = ['etcd3', '@grpc/grpc-js', 'string-width'];
const packaging = import.meta.dirname;

export async function writePackageFiles(options: PackageOptions): Promise<void> {
  const { project, bundles, version, root } = options;
  const write = (path: string, content: string | Uint8Array): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  };
  const copy = (from: string, path: string, mode = 0o644): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    copyFileSync(from, join(root, path));
    chmodSync(join(root, path), mode);
  };
  const home = 'usr/lib/tessera';
  copy(options.node, `${home}/node`, 0o755);
  write(
    `${home}/package.json`,
    `${JSON.stringify({ name: 'tessera', version, type: 'module' })}\n`,
  );
  copy(join(packaging, 'program.sh'), `${home}/bin/program.sh`);
  copy(join(packaging, 'save-sysctls'), `${home}/bin/save-sysctls`, 0o755);
  copy(join(packaging, 'stop-containers'), `${home}/bin/stop-containers`, 0o755);
  copy(join(packaging, 'release-copies'), `${home}/bin/release-copies`, 0o755);
  copy(join(packaging, 'release-shares'), `${home}/bin/release-shares`, 0o755);
  copy(join(project, 'bin/purge.sh'), `${home}/bin/purge.sh`);
  mkdirSync(join(root, 'usr/bin'));
  for (const name of ['tsctl', 'tesserad']) {
    cpSync(join(bundles, name), join(root, home, name), { recursive: true });
    copy(join(project, 'bin', name), `${home}/bin/${name}`, 0o755);
    symlinkSync(`../lib/tessera/bin/${name}`, join(root, 'usr/bin', name));
  }
  copyPackages(unbundledPackages, project, join(root, home));

  for (const unit of [
    'tesserad.service',
    'tessera-shutdown.service',
    'tessera-proxy.service',
    'tessera-addresses.service',
  ])
    copy(join(packaging, unit), `usr/lib/systemd/system/${unit}`);
  copy(
    join(packaging, 'containerd.conf'),
    'usr/lib/systemd/system/containerd.service.d/50-tessera.conf',
  );
  copy(
    join(packaging, 'system-slice.conf'),
    'usr/lib/systemd/system/system.slice.d/50-tessera.conf',
  );
  copy(join(packaging, 'networkd.network'), 'usr/lib/systemd/network/00-tessera.network');
  copy(join(packaging, 'network-manager.conf'), 'usr/lib/NetworkManager/conf.d/00-tessera.conf');
  copy(join(packaging, 'sysctl.conf'), 'usr/lib/sysctl.d/99-tessera.conf');
  write('etc/tessera/tesserad.yaml', configFile());
  write('usr/share/bash-completion/completions/tsctl', bashScript);
  write('usr/share/zsh/vendor-completions/_tsctl', zshScript);
  write('usr/share/fish/vendor_completions.d/tsctl.fish', fishScript);
  write('usr/share/man/man1/tsctl.1.gz', packed(await tsctlPage(version)));
  write('usr/share/man/man8/tesserad.8.gz', packed(tesseradPage(version)));
  write('usr/share/doc/tessera/copyright', copyrightText);
  write('usr/share/doc/tessera/licenses.gz', packed(licenseTexts(project)));
  copy(options.nodeLicense, 'usr/share/doc/tessera/LICENSE.node');

  write('DEBIAN/control', controlFile(options));
  write('DEBIAN/conffiles', '/etc/tessera/tesserad.yaml\n');
  for (const name of ['postinst', 'prerm', 'postrm'])
    copy(join(packaging, name), `DEBIAN/${name}`, 0o755);
  // Inlined, because dpkg runs postrm after the package's files are deleted.
  const purge = readFileSync(join(project, 'bin/purge.sh'), 'utf8');
  const script = readFileSync(join(packaging, 'postrm'), 'utf8');
  write(
    'DEBIAN/postrm',
    script.replace(/^# The build.*\n\. bin\/purge\.sh\n/m, () => purge),
  );
}

const packed = (text: string): Uint8Array => gzipSync(text, { level: 9 });

export async function tsctlPage(version: string): Promise<string> {
  return manPage({
    name: 'tsctl',
    section: 1,
    summary: 'manage a Tessera cluster',
    version,
    texts: await tsctlHelp(),
    files: { '~/.config/tessera': 'contexts' },
    seeAlso: 'tesserad(8)',
  });
}

export function tesseradPage(version: string): string {
  return manPage({
    name: 'tesserad',
    section: 8,
    summary: 'Tessera daemon: agent and manager',
    version,
    texts: [{ name: 'tesserad', text: helpText() }],
    files: {
      '/etc/tessera/tesserad.yaml': 'daemon configuration',
      '/var/lib/tessera': 'state and volumes',
      '/run/tessera/tessera.sock': 'socket for tsctl',
    },
    seeAlso: 'tsctl(1)',
  });
}
