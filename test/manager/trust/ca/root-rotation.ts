import test from 'ava';
import { Cluster, JoinTokens, Node, NodeDescription, NodeRole, NodeSpec, RootCa } from '#proto';
import type { Successor } from '#manager/trust/ca/signer';
import {
  managersWithoutRotation,
  nodesToRenew,
  signingRoot,
  trustBundle,
  withNewRoot,
  withRotation,
} from '#manager/trust/ca/root-rotation';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (all: Uint8Array): string => new TextDecoder().decode(all);

const root = (name: string): Successor => ({
  certificatePem: bytes(`${name};`),
  keyPem: bytes(`key of ${name}`),
  digest: name,
  crossCertificatePem: bytes(`${name} by old`),
});

const joinTokens = JoinTokens.create({ worker: 'w', manager: 'm' });
const cluster = Cluster.create({ id: 'c', rootCa: RootCa.create({ ...root('old'), joinTokens }) });

const node = (id: string, certificateRoot: string, role: NodeRole = NodeRole.WORKER): Node =>
  Node.create({
    id,
    role,
    spec: NodeSpec.create({ role }),
    description: NodeDescription.create({ hostname: id, certificateRoot }),
  });

test('without a rotation the root signs and is the only trusted one', (t) => {
  t.is(text(signingRoot(cluster)?.keyPem ?? bytes('')), 'key of old');
  t.is(text(trustBundle(cluster)), 'old;');
  t.is(trustBundle(undefined).length, 0);
});

test('during a rotation the new root signs, both are trusted, and the join tokens stay', (t) => {
  const during = withRotation(cluster, root('new'), 5);
  t.is(text(signingRoot(during)?.keyPem ?? bytes('')), 'key of new');
  t.is(text(signingRoot(during)?.crossCertificatePem ?? bytes('')), 'new by old');
  t.is(text(trustBundle(during)), 'new;old;');
  t.is(during.rootCa, cluster.rootCa);
  t.is(during.rootRotation?.startedAtMs, 5);
});

test('a second rotation supersedes the first, whose certificates stay valid until it completes', (t) => {
  const first = withRotation(cluster, root('one'), 1);
  const second = withRotation(first, root('two'), 2);
  t.is(text(trustBundle(second)), 'two;old;one;');
  t.is(withRotation(second, root('two'), 3), second, 'the same again changes nothing');
  const done = withNewRoot(second, () => joinTokens);
  t.is(text(trustBundle(done)), 'two;');
});

test('too many superseded rotations are refused', (t) => {
  let many = withRotation(cluster, root('0'), 0);
  for (let n = 1; n <= 16; n++) many = withRotation(many, root(String(n)), n);
  t.throws(() => withRotation(many, root('17'), 17), { code: 'FAILED_PRECONDITION' });
});

test('a rotation waits until all nodes have a certificate from the new root', (t) => {
  const during = withRotation(cluster, root('new'), 1);
  const nodes = [node('done', 'new'), node('old', 'old'), node('silent', '')];
  const left = nodesToRenew({ digest: during.rootRotation?.digest ?? '' }, nodes);
  t.deepEqual(
    left.map(({ id }) => id),
    ['old', 'silent'],
  );
});

test('a completed rotation leaves only the new root, with new join tokens', (t) => {
  const done = withNewRoot(withRotation(cluster, root('new'), 1), (digest) =>
    JoinTokens.create({ worker: `w of ${digest}`, manager: `m of ${digest}` }),
  );
  t.is(done.rootRotation, undefined);
  t.is(done.rootCa?.digest, 'new');
  t.is(text(done.rootCa?.keyPem ?? bytes('')), 'key of new');
  t.deepEqual(done.rootCa?.joinTokens, {
    worker: 'w of new',
    manager: 'm of new',
  });
  t.is(
    withNewRoot(cluster, () => joinTokens),
    cluster,
  );
});

test('managers without support for root rotation are listed', (t) => {
  const { MANAGER } = NodeRole;
  const nodes = [node('new', 'old', MANAGER), node('previous', '', MANAGER), node('worker', '')];
  t.deepEqual(
    managersWithoutRotation(nodes).map(({ id }) => id),
    ['previous'],
  );
});
