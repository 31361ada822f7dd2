/** What a service is asked to be: the main settings, then the whole spec. */
import type { ComponentChildren, JSX } from 'preact';
import {
  FailureActionNames,
  MountKind,
  ServiceSpec,
  UpdateOrder,
  mainContainer,
  toJson,
  reservationsOf,
} from '#proto';
import type { Resources, Service } from '#proto';
import { imageWithDigest } from '#spec/service/image-digest';
import { publishedPorts } from '#spec/service/published-ports';
import { routeUrl } from '#spec/service/route-url';
import { live } from '../../api/index.ts';
import { cpuText, memoryText } from '../../model/format.ts';
import { nameOf, portText } from '../../model/objects.ts';
import { paths } from '../../model/paths.ts';
import { Facts, Section } from '../../ui/page.tsx';
import { CopyButton, Labels } from '../../ui/text.tsx';
import { networksOf } from './service-table.tsx';

const lines = (items: readonly ComponentChildren[] = []): ComponentChildren =>
  items.length > 0 && items.map((item) => <div>{item}</div>);

function resourcesText(resources: Resources | undefined): string {
  const { cpuNano = 0, memoryBytes = 0 } = resources ?? {};
  return [cpuNano > 0 && `${cpuText(cpuNano)} CPU`, memoryBytes > 0 && memoryText(memoryBytes)]
    .filter(Boolean)
    .join(', ');
}

function Container({ service }: { readonly service: Service }): JSX.Element {
  const { task } = service.spec ?? {};
  const {
    image = '',
    command = [],
    args = [],
    env = [],
    mounts = [],
    secrets = [],
    configs = [],
  } = mainContainer(nameOf(service), task) ?? {};
  const file = ({ name }: { name: string }): JSX.Element => (
    <a href={paths.list('secrets', name)}>{name}</a>
  );
  return (
    <Facts
      facts={{
        Image: <code>{imageWithDigest(image, service.imageDigests)}</code>,
        Command: command.length + args.length > 0 && <pre>{[...command, ...args].join(' ')}</pre>,
        Variables: env.length > 0 && <pre>{env.join('\n')}</pre>,
        Mounts: lines(
          mounts.map(({ kind, source, target }) => (
            <>
              {kind === MountKind.CLUSTER ? (
                <a href={paths.list('volumes', source)}>{source}</a>
              ) : (
                source || 'temporary'
              )}{' '}
              <span class="muted">at {target}</span>
            </>
          )),
        ),
        Secrets: lines(secrets.map(file)),
        Configs: lines(configs.map(file)),
        Reserves: resourcesText(reservationsOf(task)),
        Limits: resourcesText(task?.resources?.limits),
      }}
    />
  );
}

function Placing({
  service,
  spec,
}: {
  readonly service: Service;
  readonly spec: ServiceSpec;
}): JSX.Element {
  const { parallelism = 1, order = 0, failureAction = 0 } = spec.update ?? {};
  const { updateOrder, failureAction: isRolledBack } = spec.automaticUpdate ?? {};
  const otherOrder = updateOrder === true ? 'start first where possible' : 'stop first';
  const action =
    isRolledBack === true && failureAction === 0
      ? 'rollback'
      : FailureActionNames[failureAction]?.toLowerCase();
  const dependencies = spec.dependsOn.map(
    ({ service: ref }) => live.services.value.get(ref)?.spec?.name ?? ref,
  );
  return (
    <Facts
      facts={{
        ID: <code>{service.id}</code>,
        Routes: lines(
          spec.routes.map((route) => (
            <a href={paths.list('routes', route.host)}>{routeUrl(route)}</a>
          )),
        ),
        Ports: lines(
          publishedPorts(service).map((port) => `${portText(port)} to ${port.targetPort}`),
        ),
        Networks: networksOf(service).join(', '),
        'Depends on': lines(dependencies.map((name) => <a href={paths.service(name)}>{name}</a>)),
        Constraints: lines(spec.task?.placement?.constraints.map((text) => <code>{text}</code>)),
        Schedule: spec.job?.schedule && <code>{spec.job.schedule.cron}</code>,
        Updates: `${parallelism === 0 ? 'all at once' : `${parallelism} at a time`}, ${order === UpdateOrder.START_FIRST ? 'start first' : otherOrder}; on failure: ${action}`,
        Labels: Object.keys(spec.labels).length > 0 && <Labels labels={spec.labels} />,
      }}
    />
  );
}

export function Spec({ service }: { readonly service: Service }): JSX.Element {
  const spec = service.spec ?? ServiceSpec.create();
  const json = JSON.stringify(toJson(ServiceSpec, spec), undefined, 2);
  return (
    <>
      <div class="split">
        <Section title="Container">
          <div class="card padded">
            <Container service={service} />
          </div>
        </Section>
        <Section title="Service">
          <div class="card padded">
            <Placing service={service} spec={spec} />
          </div>
        </Section>
      </div>
      <Section title="The whole spec" actions={<CopyButton text={json} label="Copy the spec" />}>
        <pre class="card padded">{json}</pre>
      </Section>
    </>
  );
}
