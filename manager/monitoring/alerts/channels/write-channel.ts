/** Creates and lists channels. No error quotes an address, and no channel that is returned has one. */
import { ClusterError, newId } from '#lib';
import type { Random } from '#lib';
import {
  AlertChannel,
  AlertChannelSpec,
  AlertChannelType,
  AlertChannelTypeNames,
  AlertDelivery,
} from '#proto';
import { quoted, requireDuration, requireEnum, validateName } from '#spec/validation';
import type { ReadTransaction, WriteTransaction } from '../../../store/types.ts';
import { dayMs } from '../kinds.ts';
import { deliveryOf, getsAlerts, lastSequence, waitingFor } from './outbox.ts';
import { secretPrefix } from './webhook.ts';

const channelsMax = 20;
const addressLengthMax = 2_048;
const caLengthMax = 32 << 10;
const recipientsMax = 20;
/** A plain address: no display name, group or comment, and so nothing that could add a header. */
const mailAddress = /^[\w.!#$%&'*+/=?^`{|}~-]{1,64}@[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/i;

const { WEBHOOK, NTFY, SMTP, HEARTBEAT } = AlertChannelType;

function check(isValid: boolean, message: string): asserts isValid {
  if (!isValid) throw new ClusterError('INVALID_ARGUMENT', message);
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false;
  }
}

function checkAddress({ type, address }: AlertChannelSpec): void {
  check(
    address.length <= addressLengthMax,
    `the address is too long: use at most ${addressLengthMax} characters`,
  );
  const url = /[\s\p{C}]/u.test(address) ? null : URL.parse(address);
  const [plain, secure] = type === SMTP ? ['smtp:', 'smtps:'] : ['http:', 'https:'];
  check(
    url !== null && url.hostname !== '' && [plain, secure].includes(url.protocol),
    `the address is not a URL that begins with ${secure}// or ${plain}//`,
  );
  check(
    isDecodable(url.username) && isDecodable(url.password),
    'the user or password in the address has a stray %: write it as %25',
  );
  if (type === NTFY)
    check(
      /\/[\w-]{1,64}$/.test(url.pathname),
      'the address does not end with a topic: use e.g. https://ntfy.sh/TOPIC',
    );
  if (type === SMTP)
    check(
      url.pathname.length <= 1 && url.search === '' && url.hash === '',
      'the address has more than a server: use smtp://[USER:PASSWORD@]HOST[:PORT], and percent-encode the password',
    );
}

function checkSpec(spec: AlertChannelSpec): void {
  const { name, type, caPem, sender, recipients, periodMs } = spec;
  check(!name.includes('://'), 'the name is a URL: give the channel a name, such as ops');
  validateName('name', 'channel name', name);
  requireEnum('type', 'type of channel', type, AlertChannelTypeNames);
  checkAddress(spec);
  const isPem = caPem.includes('-BEGIN CERTIFICATE-') && !caPem.includes('PRIVATE KEY');
  check(
    caPem === '' || (isPem && caPem.length <= caLengthMax),
    `--ca-file: expected at most ${caLengthMax >> 10} KiB of certificates in PEM, without a key`,
  );
  check(type === HEARTBEAT || periodMs === 0, '--every is only for --heartbeat');
  if (periodMs > 0) requireDuration('period_ms', '--every', periodMs, 1_000, dayMs);
  if (type !== SMTP) {
    check(sender === '' && recipients.length === 0, '--from and --to are only for --smtp');
    return;
  }
  check(
    sender !== '' && recipients.length > 0 && recipients.length <= recipientsMax,
    `--smtp needs --from, and --to for each of at most ${recipientsMax} recipients`,
  );
  for (const one of [sender, ...recipients])
    check(mailAddress.test(one), `${quoted(one)} is not a mail address: use e.g. ops@example.com`);
}

/** Only the fields that are named here, so that a later secret one is not returned by this version. */
function shownChannel({ id, meta, spec, delivery }: AlertChannel): AlertChannel {
  const { name, type, caPem, sender, recipients, periodMs } = AlertChannelSpec.create(spec);
  const shown = AlertChannelSpec.create({ name, type, caPem, sender, recipients, periodMs });
  return AlertChannel.create({ id, meta, spec: shown, delivery });
}

/** The result has the signing secret, which no other call returns. */
export function createChannel(
  tx: WriteTransaction,
  spec: AlertChannelSpec,
  random: Random,
): AlertChannel {
  checkSpec(spec);
  if (tx.byName('alertChannel', spec.name) !== undefined)
    throw new ClusterError(
      'ALREADY_EXISTS',
      `alert channel ${spec.name} already exists: choose another name, or remove it first`,
    );
  if (tx.count('alertChannel') >= channelsMax)
    throw new ClusterError(
      'LIMIT_EXCEEDED',
      `the cluster has ${channelsMax} alert channels: remove one first`,
    );
  const signingSecret = spec.type === WEBHOOK ? secretPrefix + random.bytes(32).toBase64() : '';
  const delivery = AlertDelivery.create({ startSequence: lastSequence(tx) });
  const channel = AlertChannel.create({ id: newId(random), spec, signingSecret, delivery });
  tx.create('alertChannel', channel);
  return { ...shownChannel(channel), signingSecret };
}

/** With its secrets. */
export function findChannel(tx: ReadTransaction, name: string): AlertChannel {
  const channel = tx.byName('alertChannel', name) ?? tx.get('alertChannel', name);
  if (channel !== undefined) return channel;
  throw new ClusterError(
    'NOT_FOUND',
    `alert channel ${name.includes('://') ? '' : `${quoted(name)} `}not found: use a name from 'tsctl alert channel ls'`,
  );
}

export const listChannels = (tx: ReadTransaction): readonly AlertChannel[] =>
  [...tx.list('alertChannel')].map((channel) => {
    const waitingCount = getsAlerts(channel) ? waitingFor(tx, channel).length : 0;
    return shownChannel({ ...channel, delivery: { ...deliveryOf(channel), waitingCount } });
  });
