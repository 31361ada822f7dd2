import { findCapability } from '#lib';
import { MountKind, MountKindNames } from '#proto';
import type { ContainerSpec, Mount } from '#proto';
import { parseImageReference } from '../image-reference.ts';
import { invalid, quoted, requireCount } from '../invalid.ts';
import { requireEnum, requireRange, byteLength } from '../invalid.ts';
import { validateChecks } from './validate-health.ts';
import { validateHooks } from './validate-hooks.ts';
import { validateLabels } from '../validate-labels.ts';
import { requireEach, requirePath, requireText, validateProcess } from './validate-process.ts';
import { validateRuntimeOptions } from './validate-runtime-options.ts';
import { validateScratch, validateSubpath } from './validate-task-mounts.ts';
import { validateFiles } from '../validate-files.ts';
import { limits } from '../../limits.ts';
import { validateStorage, volumeNamePattern } from '../validate-volume.ts';

const containerNamePattern = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/;
const capabilityPattern = /^(?:CAP_)?[A-Z][A-Z_]{1,40}$|^ALL$/;
const sysctlPattern = /^[a-z0-9_-]+(?:[./][a-zA-Z0-9_-]+)+$/;

/** `image` as given to `service create` or `image pull`. */
export function validateImage(field: string, image: string): void {
  if (image === '') throw invalid(field, 'no image specified: use one such as registry/path:tag');
  if (image.length > limits.imageLengthMax)
    throw invalid(field, `image is longer than ${limits.imageLengthMax} characters`);
  const parsed = parseImageReference(image);
  if (typeof parsed === 'string')
    throw invalid(field, `invalid image reference ${quoted(image)}: ${parsed}`);
}

const isVolume = ({ kind }: Mount): boolean =>
  kind === MountKind.VOLUME || kind === MountKind.CLUSTER;

function validateMount(at: string, mount: Mount): void {
  const target = quoted(mount.target);
  requireEnum(`${at}.kind`, '--mount type', mount.kind, MountKindNames);
  if (mount.target === '') throw invalid(`${at}.target`, '--mount has no target: add target=/path');
  requirePath(`${at}.target`, '--mount target', mount.target);
  if (/^\/+$/.test(mount.target))
    throw invalid(`${at}.target`, "--mount target '/' would hide the image: use a directory in it");
  if (mount.kind === MountKind.BIND) {
    if (mount.source === '')
      throw invalid(`${at}.source`, `--mount ${target} has no source: add source=/path`);
    requirePath(`${at}.source`, '--mount source', mount.source);
  }
  const isNamed = isVolume(mount) && mount.source !== '';
  if (mount.kind === MountKind.CLUSTER && !isNamed)
    throw invalid(`${at}.source`, `--mount ${target} has no source: add source=NAME`);
  if (isNamed)
    if (!volumeNamePattern.test(mount.source))
      throw invalid(
        `${at}.source`,
        `invalid volume name ${quoted(mount.source)} in --mount: use letters, digits, _ . -` +
          ', at most 128 characters, or type=bind for a path',
      );
  if (mount.storage !== undefined) {
    if (mount.kind !== MountKind.CLUSTER)
      throw invalid(at, `--mount ${target}: volume-size requires type=cluster`);
    validateStorage(`${at}.storage`, mount.storage);
  }
  if (mount.isExisting && !isNamed)
    throw invalid(at, `--mount ${target}: existing requires a named volume`);
  if (mount.isCopyDisabled && !isVolume(mount))
    throw invalid(at, `--mount ${target}: volume-nocopy requires type=volume`);
  if (`${mount.content}${mount.file}` !== '' && !(isVolume(mount) && mount.isCopyDisabled))
    throw invalid(at, `--mount ${target}: content and file require type=volume and volume-nocopy`);
  if (!/^(?:\w[\w.-]{0,254})?$/.test(mount.file))
    throw invalid(`${at}.file`, `--mount ${target}: use a file name without a directory`);
  validateSubpath(at, mount);
  validateScratch(at, mount);
  if (mount.kind === MountKind.SCRATCH) return;
  if (mount.kind === MountKind.TMPFS) {
    if (mount.source !== '')
      throw invalid(`${at}.source`, `--mount ${target}: type=tmpfs takes no source`);
    requireRange(`${at}.tmpfs_mode`, '--mount tmpfs-mode', mount.tmpfsMode, 0, 0o7777);
    return;
  }
  if (mount.tmpfsSizeBytes !== 0 || mount.tmpfsMode !== 0)
    throw invalid(at, `--mount ${target}: tmpfs-size and tmpfs-mode require type=tmpfs`);
}

function validateMounts(at: string, { mounts, secrets }: ContainerSpec): void {
  requireCount(`${at}.mounts`, '--mount', mounts, limits.mountsMax);
  const targets = new Set<string>();
  for (const [index, mount] of mounts.entries()) {
    validateMount(`${at}.mounts[${index}]`, mount);
    const target = mount.target.replace(/\/+/g, '/').replace(/\/$/, '');
    if (targets.has(target))
      throw invalid(`${at}.mounts[${index}].target`, `duplicate --mount target ${quoted(target)}`);
    targets.add(target);
    if (mount.content !== '' && !secrets.some((secret) => secret.target === mount.content))
      throw invalid(
        `${at}.mounts[${index}].content`,
        `--mount ${quoted(target)} gets its files from secret ${quoted(mount.content)}: keep the secret, or remove the mount too`,
      );
  }
}

function validateConfinement(at: string, container: ContainerSpec): void {
  const capabilities = [
    ['capability_add', '--cap-add', container.capabilityAdd],
    ['capability_drop', '--cap-drop', container.capabilityDrop],
  ] as const;
  // A privileged container has all of them, so its lists have no effect.
  const known = container.isPrivileged
    ? capabilityPattern
    : { test: (name: string) => findCapability(name) !== undefined };
  for (const [field, flag, list] of capabilities)
    requireEach(
      `${at}.${field}`,
      flag,
      list,
      limits.capabilitiesMax,
      known,
      'use a capability such as CAP_NET_ADMIN, or ALL',
    );
  const names = Object.keys(container.sysctls);
  requireEach(
    `${at}.sysctls`,
    '--sysctl',
    names,
    limits.sysctlsMax,
    sysctlPattern,
    'use a name such as net.ipv4.ip_forward',
  );
  for (const [name, value] of Object.entries(container.sysctls))
    requireText(`${at}.sysctls`, `--sysctl ${name}`, value, limits.labelValueLengthMax);
  const auth = container.registryAuth;
  if (
    auth !== undefined &&
    `${auth.username}${auth.password}${auth.identityToken}`.length > limits.authLengthMax
  )
    throw invalid(
      `${at}.registry_auth`,
      `the registry credentials are longer than ${limits.authLengthMax} characters`,
    );
}

/** These labels are set on containerd's container objects, and containerd itself acts on its own prefix. */
function validateContainerLabels(field: string, labels: Readonly<Record<string, string>>): void {
  const flag = '--container-label';
  validateLabels(field, flag, labels);
  for (const [key, value] of Object.entries(labels)) {
    if (key.startsWith('containerd.io/'))
      throw invalid(
        field,
        `${flag} ${quoted(key)}: labels that start with containerd.io/ are reserved: choose another name`,
      );
    if (byteLength(key) + byteLength(value) > limits.containerLabelBytesMax)
      throw invalid(
        field,
        `${flag} ${quoted(key)}: name and value are longer than ${limits.containerLabelBytesMax} bytes: shorten them`,
      );
  }
}

/** One container of a task; `at` is its path in the spec. INVALID_SPEC for the first invalid field. */
export function validateContainer(at: string, container: ContainerSpec): void {
  if (!containerNamePattern.test(container.name))
    throw invalid(
      `${at}.name`,
      `invalid container name ${quoted(container.name)}: use lowercase letters, digits` +
        ' and -, at most 63 characters',
    );
  validateImage(`${at}.image`, container.image);
  validateContainerLabels(`${at}.labels`, container.labels);
  validateProcess(at, container);
  validateMounts(at, container);
  validateConfinement(at, container);
  validateRuntimeOptions(at, container);
  validateFiles(at, container);
  validateChecks(at, container);
  validateHooks(at, container);
}
