/** One TCP connection per question: an empty message, answered with `LiveTasks`. Framed as DNS messages are. */
import { connect } from 'node:net';
import type { Clock, Logger, Ms, Random } from '#lib';
import { LiveTasks } from '#proto';
import { framed, MessageReader } from '../dns/frames.ts';
import { ListenerSet } from '../dns/listener-set-io.ts';
import { liveTasksPort } from './peer-link.ts';
import type { PeerAnswer, PeerLink } from './peer-link.ts';

/** Long enough for a lost SYN to be sent again. */
const answerWaitMs: Ms = 1_500;
const frameBytesMax = 0xffff;

interface Options {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

export function tcpPeerLink(options: Options): PeerLink {
  let answerTo: Parameters<PeerLink['listen']>[1] | undefined;
  const listeners = new ListenerSet({
    ...options,
    what: 'server for task checks',
    port: liveTasksPort,
    onFailure: () => undefined,
    onMessage: (_bytes, source, isUdp, send) => {
      const live = isUdp ? undefined : answerTo?.(source);
      const bytes = live && LiveTasks.encode(live);
      if (bytes !== undefined && bytes.length <= frameBytesMax) send(bytes);
    },
  });
  return {
    listen(addresses, answer) {
      answerTo = answer;
      listeners.want(addresses);
    },
    ask: (from, to) => ask(options.clock, from, to),
  };
}

function ask(clock: Clock, from: string, to: string): Promise<PeerAnswer> {
  return new Promise((resolve) => {
    const socket = connect({ host: to, port: liveTasksPort, localAddress: from });
    const timer = clock.after(answerWaitMs, () => end(socket.connecting ? 'silent' : 'unknown'));
    const end = (answer: PeerAnswer): void => {
      timer.cancel();
      resolve(answer);
      socket.destroy();
    };
    const reader = new MessageReader();
    socket.on('error', () => end('unknown')).on('close', () => end('unknown'));
    socket.on('data', (bytes: Buffer) => {
      const [message] = reader.read(bytes);
      if (message !== undefined) end(decoded(message));
    });
    socket.write(framed(new Uint8Array(0)));
  });
}

/** Another program may have the port. */
function decoded(message: Uint8Array): PeerAnswer {
  try {
    const live = LiveTasks.decode(message);
    return live.nodeId === '' ? 'unknown' : live;
  } catch {
    return 'unknown';
  }
}
