/** What the gateway needs of its manager, and its limits. */
import type { Clock, Logger, Metrics, Random } from '#lib';
import type { AuthenticationService, Caller, ControlService, Handlers } from '#proto';

export type MethodName = keyof typeof ControlService;

/** A row of the manager's method table. */
export interface MethodDescription {
  readonly resource: string;
  readonly verb: string;
  /** The lowest role that may call it. */
  readonly role: string;
}

/** PEM. */
export interface ServerCertificate {
  readonly keyPem: Uint8Array;
  readonly certificatePem: Uint8Array;
}

/** With only these, the gateway serves the dashboard without TLS and without the API: for the loopback address. */
export interface DashboardOptions {
  readonly control: Handlers<typeof ControlService>;
  readonly logins: Pick<
    Handlers<typeof AuthenticationService>,
    'acceptLoginLink' | 'startBrowserLogin' | 'finishBrowserLogin' | 'renewCredential'
  >;
  /** The names of the providers for single sign-on. */
  readonly providers: () => readonly string[];
  /**
   * Rejects with the error for the client. `token` is empty if the request has none, `address` is host:port, and `method`
   * is undefined for requests that are not calls.
   */
  readonly authenticate: (
    token: string,
    address: string,
    method: MethodName | undefined,
  ) => Promise<Caller>;
  /** The key of the cluster's proxies, whose word on a client's address is believed; undefined while there is no route. */
  readonly proxyKey?: () => string | undefined;
  readonly limits?: Partial<Limits>;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

export interface GatewayOptions extends DashboardOptions {
  readonly methods: Readonly<Record<MethodName, MethodDescription>>;
  readonly certificate: ServerCertificate;
}

export type Limits = typeof defaultLimits;

/** docs/reference/http-api.md lists them. A connection is unauthenticated until one of its requests has a valid token. */
export const defaultLimits = {
  /** Further connections are closed at once, as are those beyond the next two limits. */
  connections: 2_000,
  unauthenticated: 500,
  unauthenticatedPerHost: 100,
  /** An unauthenticated connection is closed after this time, whatever it is doing. */
  unauthenticatedMs: 10_000,
  headerBytes: 8 << 10,
  /** Of a body or a WebSocket message: the largest gRPC message in base64. No body is read without a valid token. */
  bodyBytes: 6_000_000,
  /** Of a message of the dashboard's WebSocket: the largest gRPC message, and its frame. */
  frameBytes: (4 << 20) + 256,
  /** Of all bodies that are being received. */
  receivingBytes: 128 << 20,
  /** Calls in progress, streams included. */
  calls: 1_000,
  callsPerCaller: 100,
  /** For a unary call, from its headers to the end of its response. */
  callMs: 120_000,
  /** For the first message of a stream. */
  firstMessageMs: 10_000,
  /** A stream ends if its client has neither answered nor read for a whole period. */
  pingPeriodMs: 60_000,
  /** Between two requests on a connection. */
  idleMs: 60_000,
};
