/** The examples in the Amazon S3 documentation ("Authenticating Requests: Using the Authorization Header"). */
import test from 'ava';
import { ObjectStore } from '#proto';
import { encodedPath, signedHeaders } from '#agent/object-store/signature-io';
import type { UnsignedRequest } from '#agent/object-store/signature-io';

const store = ObjectStore.create({
  accessKey: 'AKIAIOSFODNN7EXAMPLE',
  secretKey: 'wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY',
  region: 'us-east-1',
});
const atMs = Date.UTC(2013, 4, 24);

interface Example extends Partial<UnsignedRequest> {
  readonly path: string;
  readonly signature: string;
}

const examples: readonly Example[] = [
  {
    path: '/test.txt',
    headers: { range: 'bytes=0-9' },
    signature: 'f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41',
  },
  {
    method: 'PUT',
    path: '/test$file.text',
    headers: { date: 'Fri, 24 May 2013 00:00:00 GMT', 'x-amz-storage-class': 'REDUCED_REDUNDANCY' },
    body: Buffer.from('Welcome to Amazon S3.'),
    signature: '98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd',
  },
  {
    path: '/',
    query: { lifecycle: '' },
    signature: 'fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543',
  },
  {
    path: '/',
    query: { prefix: 'J', 'max-keys': '2' },
    signature: '34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7',
  },
];

for (const { path, signature, ...request } of examples)
  test(`the signature of ${request.method ?? 'GET'} ${path} ${JSON.stringify(request.query ?? {})}`, (t) => {
    const url = new URL(`https://examplebucket.s3.amazonaws.com${encodedPath(path)}`);
    const whole = {
      method: 'GET',
      query: {},
      headers: {},
      body: new Uint8Array(0),
      ...request,
      url,
    };
    t.true(signedHeaders(whole, store, atMs)['authorization']?.endsWith(`Signature=${signature}`));
  });
