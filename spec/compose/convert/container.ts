import { ContainerSpec, SecurityOptions, HealthCheck, LifecycleHook } from '#proto';
import type { DeviceMapping, Ulimit } from '#proto';
import { health } from '../../catalogue/checks.ts';
import { container } from '../../catalogue/container.ts';
import { parseSecurityOption } from '../../service/syntax/security-option.ts';
import { variablesOf } from './container-env.ts';
import { refused, sorted, stackLabels } from './context.ts';
import type { ServiceContext } from './context.ts';
import { referencesOf } from './files.ts';
import { mountsOf } from './mounts.ts';
import { plainOf } from './plain.ts';
import type { ComposeHealthcheck } from '../model.ts';

/** A container's post-start and pre-stop hooks. */
function hooksOf(context: ServiceContext): Pick<ContainerSpec, 'postStart' | 'preStop'> {
  const read = (field: 'post_start' | 'pre_stop'): LifecycleHook[] =>
    (context.service[field] ?? []).map((hook, at) => {
      if (hook.privileged === true && context.service.privileged !== true)
        throw refused(
          context,
          `${field}[${at}].privileged: not supported: make the service privileged`,
        );
      return LifecycleHook.create({
        command: hook.command ?? [],
        user: hook.user ?? '',
        workingDirectory: hook.working_dir ?? '',
        env: variablesOf(hook.environment),
      });
    });
  return { postStart: read('post_start'), preStop: read('pre_stop') };
}

function testOf(context: ServiceContext, check: ComposeHealthcheck): HealthCheck['test'] {
  const [kind, ...args] = check.test ?? [];
  if (check.disable === true || kind === 'NONE') return { kind: 'isDisabled', isDisabled: true };
  if (kind === undefined) return undefined;
  const isShell = kind === 'CMD-SHELL';
  if (!isShell && kind !== 'CMD')
    throw refused(context, `healthcheck.test: '${kind}': use CMD, CMD-SHELL or NONE`);
  return { kind: 'command', command: { args: isShell ? [args.join(' ')] : args, isShell } };
}

function healthOf(context: ServiceContext): HealthCheck | undefined {
  const check = context.service.healthcheck;
  return check && HealthCheck.create({ test: testOf(context, check), ...plainOf(context, health) });
}

/** Labels that tools inside containers look for. */
const composeLabels = ({ project, key }: ServiceContext): Readonly<Record<string, string>> => ({
  'com.docker.compose.project': project.name,
  'com.docker.compose.service': key,
});

function securityOf({ key, service }: ServiceContext): SecurityOptions | undefined {
  const options = (service.security_opt ?? []).map((text, at) =>
    parseSecurityOption(`services.${key}.security_opt[${at}]`, text),
  );
  return options.length === 0 ? undefined : SecurityOptions.create(Object.assign({}, ...options));
}

const ulimitsOf = ({ service }: ServiceContext): readonly Ulimit[] =>
  Object.entries(service.ulimits ?? {}).map(([name, limit]) =>
    typeof limit === 'number'
      ? { name, soft: limit, hard: limit }
      : { name, soft: limit.soft, hard: limit.hard },
  );

const devicesOf = ({ service }: ServiceContext): readonly DeviceMapping[] =>
  (service.devices ?? []).map(({ source, target = '', permissions = '' }) => ({
    source,
    target: target === source ? '' : target,
    access: permissions === 'rwm' ? '' : permissions,
  }));

function imageOf(context: ServiceContext): string {
  const { image, build } = context.service;
  if (image !== undefined) return image;
  throw build === undefined
    ? refused(context, 'image: missing')
    : refused(context, 'build: add an image name, then build and push it');
}

/** An empty list means "use the image's" in a container spec, but "none" in a Compose file. */
function programOf({
  key,
  service: { entrypoint, command },
  warnings,
}: ServiceContext): Pick<ContainerSpec, 'command' | 'args'> {
  if (entrypoint?.length === 0 && command !== null && command.length > 0)
    return { command, args: [] };
  const emptied = entrypoint === null ? 'command' : 'entrypoint';
  if ((entrypoint ?? command)?.length === 0)
    warnings.add(`services.${key}.${emptied}: an empty value cannot override the image's`);
  return { command: entrypoint ?? [], args: command ?? [] };
}

/** The main container of a service. */
export function containerOf(context: ServiceContext): ContainerSpec {
  const { service } = context;
  const { mounts, configs, secrets } = mountsOf(context);
  const signal = service.stop_signal?.toUpperCase() ?? '';
  return ContainerSpec.create({
    name: 'main',
    image: imageOf(context),
    ...plainOf(context, container),
    ...programOf(context),
    env: variablesOf(service.environment),
    labels: stackLabels(context, {
      ...service.annotations,
      ...service.labels,
      ...composeLabels(context),
    }),
    groups: service.group_add ?? [],
    mounts,
    capabilityAdd: (service.cap_add ?? []).map((name) => name.toUpperCase()),
    capabilityDrop: (service.cap_drop ?? []).map((name) => name.toUpperCase()),
    stopSignal: /^[A-Z]/.test(signal) && !signal.startsWith('SIG') ? `SIG${signal}` : signal,
    sysctls: sorted(service.sysctls ?? {}),
    ulimits: ulimitsOf(context),
    security: securityOf(context),
    devices: devicesOf(context),
    secrets: [...referencesOf(context, 'secrets'), ...secrets],
    configs: [...referencesOf(context, 'configs'), ...configs],
    health: healthOf(context),
    ...hooksOf(context),
  });
}
