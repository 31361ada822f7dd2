/**
 * A request in the name of the cluster's client. Providers disagree on how a client presents its secret, and their metadata
 * does not say it for each client and endpoint. So a request that is refused for it is repeated in the next way; such a
 * refusal uses up no code or token.
 */
import type { ProviderSpec } from '#proto';
import { askProvider } from './provider-http-io.ts';
import type { Json } from './provider-http-io.ts';

export interface ClientRequest {
  readonly url: string;
  readonly fields: Readonly<Record<string, string>>;
  /** The provider's `token_endpoint_auth_methods_supported`. */
  readonly methods: readonly string[];
  readonly isDeviceEndpoint: boolean;
}

/** Where the secret is. `header-and-id` repeats the client's ID in the form, which some need and Okta refuses. */
type Way = 'form' | 'header' | 'header-and-id' | 'nowhere';

const clientErrors: readonly unknown[] = ['invalid_client', 'invalid_request'];
/** Entra ID treats a login with a device code as a public client's, and refuses a secret for it. */
const entraPublicClient = 700_025;

function waysOf({ methods, isDeviceEndpoint }: ClientRequest): readonly Way[] {
  if (!methods.includes('client_secret_post')) return ['header', 'header-and-id'];
  if (!methods.includes('client_secret_basic')) return ['form'];
  // Dex ignores the header there, and complains only after the person has confirmed.
  return isDeviceEndpoint
    ? ['form', 'header', 'header-and-id']
    : ['header', 'header-and-id', 'form'];
}

/** The first answer that does not refuse the client, or else a refusal. A rate limit has the error `slow_down`. */
export async function askAsClient(spec: ProviderSpec, request: ClientRequest): Promise<Json> {
  const { clientId, clientSecret = '', caPem } = spec;
  const basic = btoa([clientId, clientSecret].map(encodeURIComponent).join(':'));
  const ask = async (way: Way): Promise<Json> => {
    const { status, body } = await askProvider({
      url: request.url,
      caPem,
      form: {
        ...request.fields,
        ...(way !== 'header' && { client_id: clientId }),
        ...(way === 'form' && { client_secret: clientSecret }),
      },
      authorization: way.startsWith('header') ? `Basic ${basic}` : undefined,
    });
    return status === 429 ? { error: 'slow_down' } : body;
  };
  if (clientSecret === '') return ask('nowhere');
  const refusals: Json[] = [];
  for (const way of waysOf(request)) {
    const answer = await ask(way);
    if ([answer['error_codes']].flat().includes(entraPublicClient)) return ask('nowhere');
    if (!clientErrors.includes(answer['error'])) return answer;
    refusals.push(answer);
  }
  // A refusal of the request itself says more than one of the ways that this client does not have.
  return refusals.find(({ error }) => error !== 'invalid_client') ?? refusals[0] ?? {};
}
