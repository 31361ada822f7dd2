/** A zone on a server that takes updates (RFC 2136). It reads by queries, so it needs no zone transfer. */
import { bytesToHex, concatBytes, hexToBytes } from '@noble/hashes/utils.js';
import { formatIpAddress, mapBounded, parseIpAddress } from '#lib';
import type { Ms } from '#lib';
import type { DnsZoneSpec } from '#proto';
import { classes, counted, nameBytes, parseTsigKey } from './wire.ts';
import { record, signed, words } from './wire.ts';
import { isSignedBy, parseAnswer } from './dns-answer.ts';
import type { Answer, WireRecord } from './dns-answer.ts';
import { ChangeRefused } from './provider.ts';
import type { DnsRecord, ZoneClient } from './provider.ts';

const types: Readonly<Record<string, number>> = { A: 1, NS: 2, CNAME: 5, TXT: 16, AAAA: 28 };
const [soaType, anyType] = [6, 255];
const codes = { ok: 0, noName: 3, refused: 5, notAuthorized: 9 } as const;
const concurrentNamesMax = 4;

function dataOf({ type, value }: DnsRecord): Uint8Array {
  const address = type === 'TXT' ? undefined : parseIpAddress(value);
  if (address === undefined) return counted(value);
  return hexToBytes(address.value.toString(16).padStart(address.family === 4 ? 8 : 32, '0'));
}

function recordOf({ name, type: code, ttlSeconds, data, target }: WireRecord): DnsRecord[] {
  const type = Object.keys(types).find((one) => types[one] === code);
  if (type === undefined) return [];
  let value = target;
  // Only the first string of a text: those of the cluster have one.
  if (type === 'TXT') value = new TextDecoder().decode(data.subarray(1, 1 + (data[0] ?? 0)));
  else if (type === 'A' || type === 'AAAA')
    value = formatIpAddress({
      family: type === 'A' ? 4 : 6,
      value: BigInt(`0x0${bytesToHex(data)}`),
    });
  return [{ name, type, value, ttlSeconds }];
}

export function rfc2136Client(
  { name: zone, server, secret }: DnsZoneSpec,
  keyText: string,
  port: { now(): Ms; exchange(message: Uint8Array): Promise<Uint8Array> },
): ZoneClient {
  const key = parseTsigKey(keyText);
  if (key === undefined)
    throw new Error(
      `secret ${secret} is no TSIG key: it needs hmac-sha256:NAME:SECRET, or the output of tsig-keygen`,
    );
  const send = async (counts: readonly number[], body: Uint8Array): Promise<Answer> => {
    const { bytes, mac } = signed(key, port.now(), counts, body);
    const answer = parseAnswer(await port.exchange(bytes));
    if (answer?.code === codes.notAuthorized)
      throw new Error(
        `DNS server ${server} answers NOTAUTH: check the key in secret ${secret}, and the clocks`,
      );
    // Records are removed because of what answers say.
    if (answer === undefined || !isSignedBy(answer, key, mac))
      throw new Error(`the answer of DNS server ${server} is not signed with the zone's key`);
    return answer;
  };
  const query = (name: string, type: number): Promise<Answer> =>
    send([0, 1, 0, 0], concatBytes(nameBytes(name), words(type, classes.internet)));
  const update = async (conditions: Uint8Array[], changes: Uint8Array[]): Promise<number> => {
    const head = concatBytes(nameBytes(zone), words(soaType, classes.internet));
    const counts = [5 << 11, 1, conditions.length, changes.length];
    return (await send(counts, concatBytes(head, ...conditions, ...changes))).code;
  };
  const refusal = (code: number, name: string): string =>
    code === codes.refused
      ? `DNS server ${server} answers REFUSED for ${name}: allow the key to update A, AAAA and TXT records`
      : `DNS server ${server} answers with code ${code} for ${name}`;

  /** An answer does not show that it comes from a wildcard, but the condition of an update without changes does. */
  const exists = async (name: string): Promise<boolean> => {
    const code = await update([record(name, anyType, classes.any, 0, words())], []);
    if (code !== codes.ok && code !== codes.noName) throw new Error(refusal(code, name));
    return code === codes.ok;
  };
  const readName = async (name: string): Promise<readonly DnsRecord[]> => {
    if (!(await exists(name))) return [];
    const found: DnsRecord[] = [];
    for (const type of name.startsWith('_') ? ['TXT'] : ['A', 'AAAA']) {
      const { code, isAuthoritative, answers } = await query(name, types[type] ?? 0);
      const own = answers.filter((one) => one.name === name).flatMap(recordOf);
      // The code is then about the name that it leads to.
      if (own[0]?.type === 'CNAME') return own;
      if (code !== codes.ok && code !== codes.noName) throw new Error(refusal(code, name));
      if (!isAuthoritative) return [{ name, type: 'NS', value: '', ttlSeconds: 0 }];
      found.push(...own);
    }
    return found;
  };

  return {
    batchMax: 1,
    async read(names) {
      const { isAuthoritative, answers } = await query(zone, soaType);
      if (!isAuthoritative || !answers.some(({ name, type }) => name === zone && type === soaType))
        throw new Error(
          `DNS server ${server} has no zone ${zone}: use the name of its SOA record, and the primary server`,
        );
      return (await mapBounded(names, concurrentNamesMax, readName)).flat();
    },
    async write({ add, remove }) {
      const wire = (one: DnsRecord, klass: number, ttl: number): Uint8Array =>
        record(one.name, types[one.type] ?? 0, klass, ttl, dataOf(one));
      const code = await update(
        [],
        [
          ...add.map((one) => wire(one, classes.internet, one.ttlSeconds)),
          ...remove.map((one) => wire(one, classes.none, 0)),
        ],
      );
      if (code !== codes.ok)
        throw new ChangeRefused(refusal(code, (add.at(-1) ?? remove[0])?.name ?? zone));
    },
  };
}
