/**
 * What every manager keeps on its own disk, outside the replicated state: past events, and the last output of failed
 * tasks (docs/guides/events.md). Nothing here delays or fails a commit. Writes nothing to the store.
 */
export { History } from './history.ts';
export { OutputCollector } from './output-collector.ts';
export type { HistoryPeer } from './peers.ts';
export { readEventPage } from './event-pages.ts';
