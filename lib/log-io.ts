import { pino } from 'pino';
import type { Logger as Pino } from 'pino';
import { ClusterError } from './errors.ts';
import type { Logger } from './log.ts';

export const logLevels = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof logLevels)[number];

/** Fields that are redacted, down to the third level of an object. */
const secretNames = [
  ...['token', 'secret', 'password', 'key', 'privateKey', 'auth', 'unlockKey'],
  ...['keyPem', 'joinTokens', 'registryAuth', 'authorization'],
  ...['identityToken', 'registryLogins', 'logDrains', 'drains'],
];

/** Shared by a logger and its children, whereas pino copies the level to a child. */
interface Threshold {
  level: LogLevel;
}

function adapt(target: Pino, threshold: Threshold): Logger {
  const write =
    (level: LogLevel): Logger['info'] =>
    (message, fields) => {
      if (logLevels.indexOf(level) >= logLevels.indexOf(threshold.level))
        target[level](fields ?? {}, message);
    };
  return {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    child: (fields) => adapt(target.child(fields), threshold),
  };
}

/**
 * A `ClusterError`'s message is complete, and its code identifies the source. pino's own serializer adds the messages
 * of all causes, which repeats them, and the stack.
 */
function describeError(error: unknown): unknown {
  if (!(error instanceof ClusterError) || error.code === 'INTERNAL')
    return pino.stdSerializers.err(error as Error);
  return { type: error.name, code: error.code, message: error.message };
}

export interface RootLogger extends Logger {
  /** Also applies to existing children. */
  setLevel(level: LogLevel): void;
}

/** Buffered while standard error does not accept writes; lines beyond that are dropped. */
const unwrittenBytesMax = 1 << 20;

/**
 * JSON lines on standard error. If it cannot be written (terminal closed, disk full), lines are dropped and the
 * program continues.
 */
export function pinoLogger(level: LogLevel): RootLogger {
  const destination = pino.destination({ dest: 2, sync: true, maxLength: unwrittenBytesMax });
  destination.on('error', () => undefined);
  const threshold = { level };
  const logger = adapt(
    pino(
      {
        level: 'debug',
        base: null,
        timestamp: pino.stdTimeFunctions.isoTime,
        serializers: { err: describeError },
        redact: {
          paths: secretNames.flatMap((name) => [name, `*.${name}`, `*.*.${name}`]),
          censor: '[secret]',
        },
      },
      destination,
    ),
    threshold,
  );
  return {
    ...logger,
    setLevel: (changed) => {
      threshold.level = changed;
    },
  };
}
