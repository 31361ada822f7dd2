import { createReadStream } from 'node:fs';
import { text } from 'node:stream/consumers';
import { runCommand } from '../../host/command-io.ts';
import { routesOf, withoutCounters } from './host-routes.ts';

const deadlineMs = 5_000;
/** Kernel route listings larger than this are not compared. */
const listingBytesMax = 1 << 20;

let last = { listing: '', routes: [] as readonly string[] };

/**
 * See `routesOf`. Empty when the routes cannot be read. Starts `ip` only when the kernel's routes have changed, because
 * forking the daemon takes milliseconds.
 */
export async function hostRoutes(): Promise<readonly string[]> {
  const listing = await kernelListing();
  if (listing !== '' && listing === last.listing) return last.routes;
  const shown = await Promise.all(
    ['-4', '-6'].map((family) =>
      runCommand(['ip', '-json', family, 'route', 'show', 'table', 'main'], { deadlineMs }),
    ),
  );
  const routes = routesOf(...shown.map(({ stdout, exitCode }) => (exitCode === 0 ? stdout : '')));
  if (shown.every(({ exitCode }) => exitCode === 0)) last = { listing, routes };
  return routes;
}

/** Differs when a route has changed; empty when it is unknown. */
async function kernelListing(): Promise<string> {
  // The second file does not exist on a host without IPv6.
  const files = ['/proc/net/route', '/proc/net/ipv6_route'].map((path) =>
    text(createReadStream(path, { end: listingBytesMax - 1 })).catch(() => ''),
  );
  const listings = await Promise.all(files);
  const isWhole = listings.every((listing) => listing.length < listingBytesMax);
  return isWhole ? withoutCounters(listings.join('\n')) : '';
}
