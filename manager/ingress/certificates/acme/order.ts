/**
 * Takes one name from any stored state to its certificate. Everything is stored before the authority learns of it, so
 * that another leader continues the same order.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { messageOf, sleep } from '#lib';
import type { Ms } from '#lib';
import { AcmeCredentials, AcmeOrder, PlacedOrder } from '#proto';
import type { AcmeSpec, Certificate, Issuer } from '#proto';
import type { Store, WriteTransaction } from '../../../store/types.ts';
import { challengeProblem, changeChallenge } from './zone-challenges.ts';
import { zoneOf } from '../../dns/zones.ts';
import { acmeOf, credentialsId, hasOwnDns, usesDns } from '../names.ts';
import { attemptAtMs, hourMs, isOrdered, lifeOf, recentOrders } from '../plan.ts';
import type { CertificateOptions, DnsChange } from '../port.ts';
import { AcmeError, base64Url } from './client.ts';
import type { AcmeClient, Answer, Authorization, Order, Problem } from './client.ts';

/** After this, the order gives its turn to other names, and is continued later. */
const pollingMaxMs: Ms = 60_000;

export interface OrderContext extends CertificateOptions {
  readonly host: string;
  readonly acme: AcmeSpec;
  readonly account: Issuer;
  readonly client: AcmeClient;
  readonly signal: AbortSignal;
}

/** Does nothing if the name has no record any more. */
export async function changeRecord(
  store: Store,
  host: string,
  change: (record: Certificate, tx: WriteTransaction) => Partial<Certificate>,
): Promise<void> {
  await store.update((tx) => {
    const record = tx.get('certificate', host);
    if (record !== undefined) tx.update('certificate', { ...record, ...change(record, tx) });
  });
}

export const credentialsOf = (store: Store): AcmeCredentials =>
  store.view((tx) => tx.get('issuer', credentialsId)?.credentials) ?? AcmeCredentials.create();

const refusal = (problem: Problem | undefined, detail: string): AcmeError =>
  new AcmeError(problem ?? { detail }, 400);

/** Stores the key of a new order and counts it. Undefined if the order may no longer be placed. */
async function reserve(context: OrderContext): Promise<AcmeOrder | undefined> {
  const { store, port, clock, host, acme } = context;
  const order = AcmeOrder.create({
    ...(await port.makeRequest(host)),
    directoryUrl: acme.directoryUrl,
  });
  const { value } = await store.update((tx) => {
    const [record, account] = [tx.get('certificate', host), tx.get('issuer', acme.directoryUrl)];
    const atMs = clock.now();
    if (record === undefined || account === undefined) return undefined;
    if (acmeOf(tx)?.generation !== acme.generation || !isOrdered(record, acme)) return undefined;
    if (attemptAtMs(record, acme, account) > atMs) return undefined;
    if (record.order?.directoryUrl === acme.directoryUrl) return undefined;
    const isRenewal = record.fromAcme !== undefined;
    const placed = PlacedOrder.create({ atMs, stack: record.stack, isRenewal });
    tx.update('issuer', { ...account, orders: [...recentOrders(account, atMs), placed] });
    tx.update('certificate', { ...record, order });
    return order;
  });
  return value;
}

/** Reads `url` until `isDone`. */
async function poll<T>(
  { client, account, clock, signal }: OrderContext,
  url: string,
  isDone: (body: T) => boolean,
): Promise<T> {
  const untilMs = clock.now() + pollingMaxMs;
  for (let pauseMs = 250; ; pauseMs = Math.min(2 * pauseMs, 5_000)) {
    const { body, retryAtMs } = await client.post<T>(account, url);
    if (isDone(body)) return body;
    const nextMs = Math.max(retryAtMs, clock.now() + pauseMs);
    if (nextMs > untilMs)
      throw new AcmeError(
        { detail: 'the authority is still working on the order' },
        202,
        retryAtMs,
      );
    await sleep(clock, nextMs - clock.now(), signal);
  }
}

/** Through the name's zone. The server or hook of the ACME settings serves where that fails, or where there is none. */
async function writeChallenge(
  { store, port, clock, acme, host, signal }: OrderContext,
  change: Pick<DnsChange, 'action' | 'name' | 'value'>,
): Promise<void> {
  const tx = store.readSnapshot();
  const zone = zoneOf(tx.list('dnsZone'), host);
  const bySettings = (): Promise<void> =>
    port.changeDns(
      { ...change, acme, credentials: credentialsOf(store), nowMs: clock.now() },
      signal,
    );
  try {
    const problem = challengeProblem(tx, tx.get('certificate', host) ?? { id: host, stack: '' });
    if (zone?.spec === undefined || problem !== undefined)
      throw new Error(problem ?? `no DNS zone covers ${host}`);
    await changeChallenge(await port.openZone(tx, zone.spec, signal), change);
  } catch (error) {
    if (!hasOwnDns(acme)) throw error;
    return bySettings();
  }
  // Either may have set the record.
  if (change.action === 'cleanup' && hasOwnDns(acme)) await bySettings().catch(() => undefined);
}

async function authorize(context: OrderContext, url: string): Promise<void> {
  const { clock, log, client, account, acme, host, signal } = context;
  const type = usesDns(host, acme) ? 'dns-01' : 'http-01';
  let authorization = (await client.post<Authorization>(account, url)).body;
  const challenge = authorization.challenges?.find((one) => one.type === type);
  const changeDns = async (action: DnsChange['action']): Promise<void> => {
    if (type !== 'dns-01' || challenge === undefined) return;
    const name = `_acme-challenge.${host.replace('*.', '')}`;
    const value = base64Url(
      sha256(new TextEncoder().encode(`${challenge.token}.${account.thumbprint}`)),
    );
    await writeChallenge(context, { action, name, value });
    if (action === 'present') await sleep(clock, acme.dnsWaitMs, signal);
  };
  if (authorization.status === 'pending') {
    if (challenge === undefined) throw refusal(undefined, `the authority does not offer ${type}`);
    if (challenge.status === 'pending') {
      await changeDns('present');
      await client.post(account, challenge.url, {});
    }
    authorization = await poll<Authorization>(context, url, ({ status }) => status !== 'pending');
  }
  // Also if an earlier leader has set the record.
  await changeDns('cleanup').catch((error: unknown) =>
    log.warn('cannot remove the DNS record of a challenge', { host, reason: messageOf(error) }),
  );
  if (authorization.status === 'valid') return;
  const problem = authorization.challenges?.find(({ error }) => error !== undefined)?.error;
  throw refusal(problem, `the authorization is ${authorization.status}`);
}

async function place(
  context: OrderContext,
  order: AcmeOrder,
  record: Certificate,
): Promise<Answer<Order>> {
  const { store, client, account, acme, host } = context;
  if (order.url !== '')
    return { ...(await client.post<Order>(account, order.url)), location: order.url };
  const replaced = record.fromAcme?.origin === acme.directoryUrl ? record.fromAcme.renewalId : '';
  const placed =
    (order === record.order ? await client.findOrder(account, host) : undefined) ??
    (await client.newOrder(account, host, replaced));
  await changeRecord(store, host, () => ({ order: { ...order, url: placed.location } }));
  return placed;
}

/** False if there was nothing to do after all. After an AcmeError that is final, the stored order is useless. */
export async function completeOrder(context: OrderContext, record: Certificate): Promise<boolean> {
  const { store, port, clock, client, account, acme, host } = context;
  const order =
    record.order?.directoryUrl === acme.directoryUrl ? record.order : await reserve(context);
  if (order === undefined) return false;
  const { location, body: placed } = await place(context, order, record);
  for (const url of placed.authorizations?.slice(0, 4) ?? []) await authorize(context, url);
  let remote = await poll<Order>(context, location, ({ status }) => status !== 'pending');
  if (remote.status === 'ready')
    await client
      .post(account, remote.finalize, { csr: base64Url(order.csrDer) })
      .catch((error: unknown) => {
        // The request of an earlier leader, with the same key, has arrived first.
        if (!(error instanceof AcmeError && error.type === 'orderNotReady')) throw error;
      });
  if (remote.status !== 'valid')
    remote = await poll<Order>(context, location, ({ status }) =>
      ['valid', 'invalid'].includes(status),
    );
  if (remote.certificate === undefined)
    throw refusal(remote.error, `the order is ${remote.status}`);
  const chain = await client.download(account, remote.certificate);
  const pem = new TextEncoder().encode(`${new TextDecoder().decode(order.keyPem)}\n${chain}`);
  const nowMs = clock.now();
  const read = port.readCertificate(pem, host, nowMs);
  if (typeof read === 'string')
    throw refusal(undefined, `the new certificate is unusable: ${read}`);
  const fromAcme = {
    ...read,
    origin: acme.directoryUrl,
    renewalId: await port.renewalIdOf(read.chainPem),
    // Neither a backdated certificate nor a renewal window in the past causes an order right after this one.
    renewAtMs: Math.max(read.renewAtMs, Math.round((nowMs + read.notAfterMs) / 2)),
    askAtMs: nowMs + Math.round(Math.min(hourMs, lifeOf(read) / 10)),
  };
  const done = { order: undefined, attempts: undefined, isRenewalForced: false };
  await changeRecord(store, host, () => ({ ...done, fromAcme }));
  return true;
}
