/** The DNS messages that set and remove a TXT record (RFC 2136), signed with TSIG (RFC 8945). */
import { concatBytes } from '@noble/hashes/utils.js';
import type { Ms } from '#lib';
import { classes, counted, nameBytes, parseTsigKey, record } from '../../dns/wire.ts';
import { signed, wordAt, words } from '../../dns/wire.ts';
import type { TsigKey } from '../../dns/wire.ts';
import type { DnsChange } from '../port.ts';

const types = { soa: 6, txt: 16 } as const;
const updateFlags = 5 << 11;
const authoritativeFlag = 1 << 10;
const ttlSeconds = 60;
const refusals: Readonly<Record<number, string>> = {
  2: 'SERVFAIL',
  5: 'REFUSED: allow the key to update TXT records',
  9: "NOTAUTH: check --acme-dns-key, the server's permissions for it, and the clocks",
};

/** A query for the SOA of `zone`, or with `update` an update of that zone. */
function message(key: TsigKey, nowMs: Ms, zone: string, update?: Uint8Array): Uint8Array {
  const body = concatBytes(nameBytes(zone), words(types.soa, classes.internet), update ?? words());
  return signed(key, nowMs, [update ? updateFlags : 0, 1, 0, update ? 1 : 0], body).bytes;
}

function isSoaAnswer(answer: Uint8Array, zone: string): boolean {
  if ((wordAt(answer, 2) & authoritativeFlag) === 0 || wordAt(answer, 6) === 0) return false;
  const at = 12 + nameBytes(zone).length + 4;
  const isCompressed = (answer[at] ?? 0) >= 0xc0;
  return wordAt(answer, at + (isCompressed ? 2 : nameBytes(zone).length)) === types.soa;
}

/** The signatures of answers are not verified: a forged one can only make the validation fail. */
export async function updateTxtRecord(
  { action, name, value, acme, credentials, nowMs }: DnsChange,
  exchange: (message: Uint8Array) => Promise<Uint8Array>,
): Promise<void> {
  const key = parseTsigKey(credentials.tsigKey);
  if (key === undefined) throw new Error('--acme-dns-server needs --acme-dns-key');
  const codeOf = (answer: Uint8Array): number => (answer.length < 12 ? 2 : wordAt(answer, 2) & 15);
  const refusal = (code: number): Error =>
    new Error(`DNS server ${acme.dnsServer} answers ${refusals[code] ?? `with code ${code}`}`);
  for (let zone = name; zone.includes('.'); zone = zone.slice(zone.indexOf('.') + 1)) {
    const answer = await exchange(message(key, nowMs, zone));
    if (codeOf(answer) === 9) throw refusal(9);
    if (!isSoaAnswer(answer, zone)) continue;
    const update =
      action === 'present'
        ? record(name, types.txt, classes.internet, ttlSeconds, counted(value))
        : record(name, types.txt, classes.none, 0, counted(value));
    const code = codeOf(await exchange(message(key, nowMs, zone, update)));
    if (code !== 0) throw refusal(code);
    return;
  }
  throw new Error(`DNS server ${acme.dnsServer} has no zone for ${name}`);
}
