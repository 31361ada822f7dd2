/** The digest of an image in its registry, which clients put into the specs of services. */
import * as v from 'valibot';
import { ControlService, RegistryAuth } from '#proto';
import { notFound } from '../http/errors.ts';
import { json } from '../http/reply.ts';
import type { DockerRequest, Routes } from '../http/route.ts';

const text = v.nullish(v.string(), '');
const authSchema = v.object({ username: text, password: text, identitytoken: text, auth: text });

/** From `X-Registry-Auth`. As in Docker, a value that cannot be read means no credentials. */
export function registryAuthOf(request: DockerRequest): RegistryAuth | undefined {
  try {
    const decoded = Buffer.from(request.header('x-registry-auth'), 'base64url').toString();
    const fields = Object.entries(JSON.parse(decoded) as object);
    const lowered = Object.fromEntries(fields.map(([key, value]) => [key.toLowerCase(), value]));
    const given = v.parse(authSchema, lowered);
    const [user = '', ...rest] = Buffer.from(given.auth, 'base64').toString().split(':');
    const auth = RegistryAuth.create({
      username: given.username || user,
      password: given.password || rest.join(':'),
      identityToken: given.identitytoken,
    });
    return `${auth.password}${auth.identityToken}` === '' ? undefined : auth;
  } catch {
    return undefined;
  }
}

export const distributionRoutes: Routes = {
  async 'GET /distribution/{ref...}/json'(request) {
    const { ref: image, connection } = request;
    const auth = registryAuthOf(request);
    const { digest } = await connection.call(ControlService.resolveImage, { image, auth });
    // The client leaves the name as it is then, and the managers record that nodes get the image from each other.
    if (digest === undefined || digest.isLoaded)
      throw notFound(
        `image ${image} was loaded into the cluster, and is not taken from a registry`,
      );
    return json({ Descriptor: { digest: digest.digest }, Platforms: [] });
  },
};
