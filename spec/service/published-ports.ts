/** The ports at which a service is reached. */
import { PublishMode } from '#proto';
import type { PortConfig, Service } from '#proto';

/** Ingress ports as allocated by the cluster, if they have been. */
export function publishedPorts(service: Service): readonly PortConfig[] {
  const given = service.endpoint?.ports ?? [];
  const requested = service.spec?.endpoint?.ports ?? [];
  const isGiven = ({ mode }: PortConfig): boolean =>
    mode === PublishMode.INGRESS && given.length > 0;
  return [...given, ...requested.filter((port) => !isGiven(port))];
}
