/** Copies between real volume folders, over a stream as between two nodes, and an independent check of the result. */
import { execFileSync } from 'node:child_process';
import { ClusterError, silentLogger, silentMetrics } from '#lib';
import { systemClock } from '#lib/clock-io';
import { VolumeSendMode, WorkOpenStream, WorkReceiveVolume, WorkSendVolume } from '#proto';
import type { NodeStream } from '#proto';
import { streamOn } from '#proto/node-stream-io';
import { StreamServer } from '#agent/streams/stream-server';
import type { ClusterVolumes } from '#agent/volumes/cluster-volumes';
import { VolumeStreams } from '#agent/volumes/volume-streams';
import { socketPair } from './socket-pair.ts';

export const volumeId = 'v1';

export const sh = (folder: string, script: string): string =>
  execFileSync('bash', ['-ec', script], { cwd: folder, encoding: 'latin1' });

/**
 * Everything about the files but their inodes, according to find, cksum and tar. The digest of the archive covers
 * extended attributes, ACLs, and which names are the same file.
 */
export const listing = (folder: string): string =>
  sh(
    folder,
    `export LC_ALL=C; set -o pipefail
    find . \\( -type d -printf '%P %y %m %U %G %T@\\n' \\) -o -type s -printf '%P %y %m %U %G\\n' -o \\
      -printf '%P %y %m %U %G %n %s %T@ %l\\n' | sort; find . -type f -exec cksum {} + | sort
    tar -c --sort=name --format=pax --pax-option=delete=atime,delete=ctime --numeric-owner --acls \\
      --xattrs --xattrs-include='user.*' --warning=no-file-ignored . | sha256sum`,
  );

/** A script that makes files of every kind. */
export const allKinds = `
  head -c 300000 /dev/urandom >big; ln big link; chown 1000:2000 big; mkdir -p "a b/c"; echo x >"a b/$(printf 'new\\nline')"
  echo x >"$(printf 'tab\\tand\\377byte')"; echo x >./-dash; chmod 4711 ./-dash; mkfifo pipe; mknod null c 1 3
  ln -s /missing symlink; truncate -s 8M sparse; perl -MSocket -e 'socket(S, AF_UNIX, SOCK_STREAM, 0); bind(S, pack_sockaddr_un("socket"))'
  chmod 700 "a b"; touch -d 2001-02-03 "a b/c" "a b"
`;

/** Called before a message is sent; it may return another one. */
export type Tap = (
  message: Uint8Array,
  from: 'sender' | 'receiver',
) => Promise<Uint8Array | undefined> | Uint8Array | undefined;

async function serve(
  streams: VolumeStreams,
  kind: string,
  request: Uint8Array,
  stream: NodeStream,
): Promise<StreamServer> {
  const server = new StreamServer({
    connect: () => Promise.resolve(stream),
    handlers: new Map(streams.handlers()),
    log: silentLogger,
    metrics: silentMetrics,
  });
  await server.open(WorkOpenStream.create({ kind, request }));
  return server;
}

/** One pass of a move. Returns the bytes sent in both directions. */
export async function copy(
  from: ClusterVolumes,
  to: ClusterVolumes,
  epoch: number,
  mode: VolumeSendMode,
  tap?: Tap,
  more: Partial<WorkReceiveVolume & Pick<WorkSendVolume, 'snapshot'>> = {},
): Promise<number> {
  const streamId = 'stream1';
  const receive = WorkReceiveVolume.create({ volumeId, epoch: epoch + 1, mode, streamId, ...more });
  const base = await to.prepare(receive);
  const { snapshot = '' } = more;
  const send = WorkSendVolume.encode(
    WorkSendVolume.create({ volumeId, epoch, mode, base, snapshot }),
  );
  const sockets = await socketPair();
  let bytes = 0;
  const endOf = (side: 'sender' | 'receiver'): NodeStream => {
    const stream = streamOn(sockets[side === 'sender' ? 0 : 1], systemClock());
    const plain = stream.send.bind(stream);
    stream.send = async (message) => {
      bytes += message.length;
      await plain((await tap?.(message, side)) ?? message);
    };
    return stream;
  };
  const request = new AbortController();
  const [sending, receiving] = [new VolumeStreams(from, () => []), new VolumeStreams(to, () => [])];
  const { chunks, reply } = receiving.expect(streamId, request.signal);
  const servers = [
    await serve(receiving, 'volume-receive', Buffer.from(streamId), endOf('receiver')),
    await serve(sending, 'volume-send', send, endOf('sender')),
  ];
  try {
    await to.receive(receive, chunks, request.signal, reply);
    return bytes;
  } finally {
    request.abort(new ClusterError('CANCELLED', 'the request is done'));
    await Promise.all(servers.map((server) => server.stop()));
    for (const socket of sockets) socket.destroy();
  }
}

/** The tar archive of a backup. */
export async function backup(host: ClusterVolumes, pids: readonly number[]): Promise<Buffer> {
  const request = WorkSendVolume.create({ volumeId, epoch: 1, mode: VolumeSendMode.ARCHIVE });
  const { signal } = new AbortController();
  return Buffer.concat(await Array.fromAsync(host.send(request, pids, signal)));
}
