const hostsMax = 3;

/** `errors`: by host name. One line for all nodes with the same problem. */
export const nodeErrorLines = (errors: Readonly<Record<string, string>>): readonly string[] =>
  [...Map.groupBy(Object.keys(errors).toSorted(), (host) => errors[host])].map(
    ([error, hosts]) =>
      `${hosts.length > hostsMax ? `${hosts.length} nodes` : hosts.join(', ')}: ${error}`,
  );
