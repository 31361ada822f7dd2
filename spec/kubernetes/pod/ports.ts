/** The ports that a container declares. */
import { PortConfig, Protocol, PublishMode } from '#proto';
import { portMax } from '../../limits.ts';
import type { ContainerPort } from '../context.ts';
import type { Field } from '../read/field.ts';

function portOf(field: Field): ContainerPort {
  field.get('containerPort').required();
  return {
    name: field.get('name').text() ?? '',
    port: field.get('containerPort').integer(1, portMax) ?? 0,
    protocol: Protocol[field.get('protocol').choice(['TCP', 'UDP', 'SCTP']) ?? 'TCP'],
  };
}

export const portsOf = (container: Field): readonly ContainerPort[] =>
  container.get('ports').items().map(portOf);

/** Those with a `hostPort`. */
export const hostPortsOf = (container: Field): readonly PortConfig[] =>
  container
    .get('ports')
    .items()
    .flatMap((field) => {
      const { name, port: targetPort, protocol } = portOf(field);
      const publishedPort = field.get('hostPort').integer(0, portMax) ?? 0;
      const hostIp = field.get('hostIP').text() ?? '';
      const port = { name, protocol, targetPort, publishedPort, hostIp, mode: PublishMode.HOST };
      return publishedPort === 0 ? [] : [PortConfig.create(port)];
    });

/** A port that is given by its number, or by its name in the container. */
export function portNumberOf(container: Field, field: Field): number {
  const name = field.required();
  if (typeof field.integerOrText() === 'number') return field.integer(1, portMax) ?? 0;
  const found = portsOf(container).find((one) => one.name === name);
  if (found !== undefined) return found.port;
  throw field.problem(`the container has no port named '${name}': add it, or use a number`);
}
