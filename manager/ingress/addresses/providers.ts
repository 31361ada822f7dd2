/** The providers that move an address between their servers. Every failure is a ProviderError. */
import { cidrContains, parseCidr, parseIpAddress, sleep } from '#lib';
import type { Clock, Ms } from '#lib';
import { sendHttp } from '#lib/http-request-io';
import { AddressProvider } from '#proto';
import type { FloatingAddressSpec, Node } from '#proto';
import {
  ProviderError,
  callHook,
  objectIn,
  reasonText,
  sendToProvider,
} from '../../base/hooks/hook.ts';
import type { SendHttp } from '../../base/hooks/hook.ts';
import { nameOf } from './holders.ts';

export interface AddressMover {
  /** The machine that gets the address's traffic; empty = none. */
  read(): Promise<string>;
  /** Resolves once the machine gets it. */
  assign(machine: string, node: Node): Promise<void>;
}

export interface ProviderAccess {
  readonly spec: FloatingAddressSpec;
  readonly token: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly send?: SendHttp | undefined;
}

const hetznerUrl = 'https://api.hetzner.cloud/v1';
const pagesMax = 40;
/** The project's limit grows by one request a second. */
const pollMs: Ms = 1_500;
const actionDeadlineMs: Ms = 120_000;

/** The parts of the answers that are read: https://docs.hetzner.cloud/reference/cloud#floating-ips */
interface HetznerAnswer {
  readonly floating_ips?: readonly HetznerAddress[];
  readonly meta?: { readonly pagination?: { readonly next_page?: number | null } };
  readonly action?: { readonly id: number; readonly status: string; readonly error?: HetznerError };
  readonly error?: HetznerError;
}
interface HetznerAddress {
  readonly id: number;
  /** For IPv6, a /64. */
  readonly ip: string;
  readonly server: number | null;
}
type HetznerError = { readonly message?: string } | null;

function covers({ ip }: HetznerAddress, address: string): boolean {
  const [block, parsed] = [parseCidr(ip), parseIpAddress(address)];
  return block && parsed ? cidrContains(block, parsed) : ip === address;
}

function hetzner({ spec, token, clock, signal, send = sendHttp }: ProviderAccess): AddressMover {
  const call = async (path: string, body?: object): Promise<HetznerAnswer> => {
    const answer = await sendToProvider(send, 'Hetzner', {
      url: (spec.url || hetznerUrl).replace(/\/$/, '') + path,
      method: body === undefined ? 'GET' : 'POST',
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      body: body && JSON.stringify(body),
      signal,
    });
    const result: HetznerAnswer = objectIn(answer);
    if (answer.status >= 200 && answer.status < 300) return result;
    const reason = reasonText(result.error?.message, token);
    // RateLimit-Reset tells when the whole limit is back, which is up to an hour later than the next request may be.
    throw new ProviderError(
      `Hetzner answered with status ${answer.status}${reason && `: ${reason}`}`,
      answer.status === 429 ? 5_000 : 0,
    );
  };
  let found: HetznerAddress | undefined;
  const find = async (): Promise<HetznerAddress> => {
    for (let page = 1; page <= pagesMax; page++) {
      const { floating_ips: all, meta } = await call(`/floating_ips?per_page=50&page=${page}`);
      found = all?.find((one) => covers(one, spec.address));
      if (found !== undefined) return found;
      if (!meta?.pagination?.next_page) break;
    }
    throw new ProviderError(
      "the token's project has no such floating IP: create it in Hetzner's console first",
    );
  };
  return {
    read: async () => String((await find()).server ?? ''),
    async assign(machine) {
      if (!/^[1-9]\d{0,14}$/.test(machine))
        throw new ProviderError(
          `'${reasonText(machine, token)}' is not the id of a Hetzner server`,
        );
      const { id } = found ?? (await find());
      let { action } = await call(`/floating_ips/${id}/actions/assign`, {
        server: Number(machine),
      });
      const endMs = clock.monotonic() + actionDeadlineMs;
      while (action?.status === 'running' && clock.monotonic() < endMs) {
        await sleep(clock, pollMs, signal);
        ({ action } = await call(`/actions/${action.id}`));
      }
      if (action?.status === 'success') return;
      const reason = reasonText(action?.error?.message, token) || 'the action has not ended';
      throw new ProviderError(`Hetzner has not assigned it: ${reason}`);
    },
  };
}

function hook({ spec, token, signal, send = sendHttp }: ProviderAccess): AddressMover {
  const { address, url } = spec;
  return {
    async read() {
      const message = { type: 'address.read', address };
      const { machine } = await callHook(send, { url, token }, message, signal);
      if (typeof machine === 'string') return reasonText(machine, token);
      throw new ProviderError('the hook answered address.read without the text field "machine"');
    },
    async assign(machine, holder) {
      const node = { id: holder.id, hostname: nameOf(holder), address: holder.status?.address };
      const message = { type: 'address.assign', address, machine, node };
      await callHook(send, { url, token }, message, signal);
    },
  };
}

export const moverOf = (access: ProviderAccess): AddressMover =>
  access.spec.provider === AddressProvider.HETZNER ? hetzner(access) : hook(access);
