/** Checks and stores the ACME settings. Their credentials are kept apart, in a table that the API never returns. */
import { isSecureUrl } from '#lib/http-request-io';
import { AcmeCredentials, AcmeSpec, IngressSpec, Issuer } from '#proto';
import type { ClusterSpec } from '#proto';
import { invalid, quoted, requireDuration, requireRange } from '#spec/validation';
import type { WriteTransaction } from '../../../store/types.ts';
import { ingressSpecOf } from '../../routes.ts';
import { credentialsId, hasOwnDns } from '../names.ts';
import { parseDnsServer, parseTsigKey } from '../../dns/wire.ts';

const at = 'spec.ingress.acme';
const textLengthMax = 64 << 10;

/** Lines NAME=VALUE, comments and empty lines; undefined if there is another line. */
export function parseEnvironment(text: string): Readonly<Record<string, string>> | undefined {
  const lines = text.split(/\r?\n/).filter((line) => !/^\s*(?:#|$)/.test(line));
  if (!lines.every((line) => /^[a-z_]\w*=[^\0]*$/i.test(line))) return undefined;
  return Object.fromEntries(lines.map((line) => line.split(/=(.*)/s, 2) as [string, string]));
}

/** `hasZones`: DNS-01 is possible without a server or hook in these settings. */
function validateSpec(acme: AcmeSpec, hasZones: boolean): void {
  const { email, directoryUrl, caPem, eabKeyId, dnsServer, dnsHook } = acme;
  const checks = [
    [
      'email',
      '--acme-email',
      email,
      /^[\w.+'=-]{1,64}@[\w-]+(?:\.[\w-]+)+$/.test(email),
      'an email address',
    ],
    [
      'eab_key_id',
      '--acme-eab-id',
      eabKeyId,
      /^[!-~]+$/.test(eabKeyId),
      'the key ID from your authority',
    ],
    [
      'dns_server',
      '--acme-dns-server',
      dnsServer,
      parseDnsServer(dnsServer) !== undefined,
      'HOST or HOST:PORT',
    ],
    [
      'dns_hook',
      '--acme-dns-hook',
      dnsHook,
      /^\/[\w./+@-]+$/.test(dnsHook),
      'the absolute path of a program, without arguments',
    ],
  ] as const;
  for (const [field, flag, text, isValid, expected] of checks)
    if (text !== '' && (text.length > 512 || !isValid))
      throw invalid(`${at}.${field}`, `invalid ${flag} ${quoted(text)}: use ${expected}`);
  if (directoryUrl !== '' && (directoryUrl.length > 512 || !isSecureUrl(directoryUrl)))
    throw invalid(
      `${at}.directory_url`,
      'invalid --acme-directory: use an https:// URL without a password',
    );
  const isBundle = caPem.includes('-----BEGIN CERTIFICATE-----') && !caPem.includes('PRIVATE KEY');
  if (caPem !== '' && (caPem.length > textLengthMax || !isBundle))
    throw invalid(
      `${at}.ca_pem`,
      'invalid --acme-ca: use at most 64 KiB of certificates in PEM, without keys',
    );
  if (dnsServer !== '' && dnsHook !== '')
    throw invalid(`${at}.dns_hook`, '--acme-dns-server and --acme-dns-hook exclude each other');
  if (acme.prefersDns && !hasOwnDns(acme) && !hasZones)
    throw invalid(
      `${at}.prefers_dns`,
      '--acme-challenge dns needs --acme-dns-server or --acme-dns-hook, or a DNS zone',
    );
  requireDuration(`${at}.dns_wait_ms`, '--acme-dns-wait', acme.dnsWaitMs, 0, 1_800_000);
  requireRange(`${at}.order_count_max`, '--acme-order-limit', acme.orderCountMax, 0, 3_000);
}

/** Those that the settings use, so that a removed setting leaves none behind. No message quotes them. */
function nextCredentials(
  acme: AcmeSpec,
  given: AcmeCredentials,
  old: AcmeCredentials,
): AcmeCredentials {
  const next = (
    name: keyof AcmeCredentials,
    flag: string,
    needed: string,
    isUsed: boolean,
  ): string => {
    const text = String(given[name]);
    if (text.length > textLengthMax) throw invalid(at, `${flag} is larger than 64 KiB`);
    if (text !== '' && !isUsed) throw invalid(at, `${flag} needs ${needed}`);
    return isUsed ? text || String(old[name]) : '';
  };
  const eabKey = next('eabKey', '--acme-eab-key', '--acme-eab-id', acme.eabKeyId !== '').trim();
  const tsigKey = next('tsigKey', '--acme-dns-key', '--acme-dns-server', acme.dnsServer !== '');
  const hookEnvironment = next(
    'hookEnvironment',
    '--acme-dns-env',
    '--acme-dns-hook',
    acme.dnsHook !== '',
  );
  if (acme.eabKeyId !== '' && !/^[\w-]{16,}=*$/.test(eabKey))
    throw invalid(at, '--acme-eab-id needs --acme-eab-key: a file with the HMAC key in base64url');
  if (acme.dnsServer !== '' && parseTsigKey(tsigKey) === undefined)
    throw invalid(
      at,
      '--acme-dns-server needs --acme-dns-key: a file with hmac-sha256:NAME:SECRET, or with the output of tsig-keygen',
    );
  if (parseEnvironment(hookEnvironment) === undefined)
    throw invalid(at, 'invalid --acme-dns-env: use lines NAME=VALUE');
  return AcmeCredentials.create({ eabKey, tsigKey, hookEnvironment });
}

const isSame = (a: Uint8Array, b: Uint8Array): boolean =>
  a.length === b.length && a.every((byte, index) => byte === b[index]);

function updateAcme(
  tx: WriteTransaction,
  current: AcmeSpec | undefined,
  given: AcmeSpec | undefined,
  givenCredentials: AcmeCredentials = AcmeCredentials.create(),
): AcmeSpec | undefined {
  const acme = { ...(given ?? current ?? AcmeSpec.create()), generation: current?.generation ?? 0 };
  // The removal of the last zone must not make every later update of the cluster fail.
  const hadZones = current?.prefersDns === true && !hasOwnDns(current);
  validateSpec(acme, hadZones || tx.count('dnsZone') > 0);
  const isEmpty = AcmeSpec.encode({ ...acme, generation: 0 }).length === 0;
  if (acme.email === '' && !isEmpty) throw invalid(`${at}.email`, 'ACME needs --acme-email');
  const stored = tx.get('issuer', credentialsId);
  const old = stored?.credentials ?? AcmeCredentials.create();
  const credentials = nextCredentials(acme, givenCredentials, old);
  if (isSame(AcmeCredentials.encode(credentials), AcmeCredentials.encode(old))) {
    if (isSame(AcmeSpec.encode(acme), AcmeSpec.encode(current ?? AcmeSpec.create())))
      return current;
  } else if (stored === undefined)
    tx.create('issuer', Issuer.create({ id: credentialsId, credentials }));
  else tx.update('issuer', { ...stored, credentials });
  return { ...acme, generation: acme.generation + 1 };
}

/** `spec` with the ACME settings that follow from it; stores their credentials. INVALID_SPEC. */
export function withAcme(
  tx: WriteTransaction,
  spec: ClusterSpec,
  credentials: AcmeCredentials | undefined,
): ClusterSpec {
  const current = ingressSpecOf(tx);
  const acme = updateAcme(tx, current?.acme, spec.ingress?.acme, credentials);
  if (acme === undefined) return spec;
  return { ...spec, ingress: { ...(spec.ingress ?? current ?? IngressSpec.create()), acme } };
}
