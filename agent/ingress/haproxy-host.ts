import type { ProxySetup } from './config.ts';

/** HAProxy's process, sockets and files. Calls have deadlines. */
export interface HaproxyHost {
  readonly setup: ProxySetup;
  /** A cryptographic hash in hexadecimal. */
  readonly digest: (text: string) => string;
  /** The output of `haproxy -vv`; undefined if it is not installed. */
  banner(): Promise<string | undefined>;
  /** Creates the directory, in memory, unless it exists. */
  prepare(): Promise<void>;
  /** Replaces a file of the directory in one step. */
  write(name: string, text: string): void;
  remove(name: string): void;
  list(): string[];
  /** Whether the master process exists. */
  isRunning(): boolean;
  /** Ends what is left of a former HAProxy first. Resolves with HAProxy's errors if it does not start. */
  start(): Promise<string | undefined>;
  /** HAProxy's errors about its files. */
  check(): Promise<string>;
  /** Sends one command to the current worker or to the master, and resolves with the answer. */
  ask(to: 'runtime' | 'master', command: string): Promise<string>;
  /** Sends a command to the current worker that keeps answering. Resolves when the connection ends; never rejects. */
  follow(command: string, onOutput: () => void, signal: AbortSignal): Promise<void>;
  /** Whether a task accepts a TCP connection. Never rejects. */
  isListening(address: string, port: number): Promise<boolean>;
  /** Ends an old worker and its connections. */
  endWorker(pid: number): void;
  /** Ends all its processes, also those that do not answer, and keeps the files. */
  kill(): Promise<void>;
  /** Stops HAProxy, after a short time for open requests, and removes the directory. */
  stop(): Promise<void>;
}
