/** Scripts for busybox that exhaust a host's processors, memory and disk bandwidth, by service name. They end by themselves. */
export function hogScripts(seconds: number): Readonly<Record<string, string>> {
  const repeat = (command: string, count = 1): string =>
    `for n in $(seq ${count}); do while :; do ${command}; done & done 2>/dev/null; sleep ${seconds}`;
  return {
    // `tail` keeps its endless line until the kernel kills it.
    'memory-hog': repeat('tail /dev/zero'),
    'disk-hog': repeat('dd if=/dev/zero of=/file$n bs=1M count=128 conv=fsync', 2),
    'cpu-hog': repeat(':', 50),
  };
}
