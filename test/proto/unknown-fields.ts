/** An older program preserves fields that only newer ones know. */
import test from 'ava';
import { Cluster, ContainerSpec, Meta, Service, ServiceSpec, Task, TaskSpec } from '#proto';
import { Reader, Writer } from '#proto/codec';
import { unknownFields, unknownNumbers } from '#proto/unknown-fields';
import { redactCluster } from '#manager/base/objects/redact';
import { patched, patchOf } from '#manager/store/patch';

/** The message as a newer program would encode it, with a field for each number. */
function newer(encoded: Uint8Array, ...numbers: readonly number[]): Uint8Array {
  const writer = Writer.create().raw(encoded);
  for (const number of numbers) writer.uint32((number << 3) | 2).string(`new ${number}`);
  return writer.finish();
}

/** The string values of these fields in an encoded message. */
function textsOf(encoded: Uint8Array): Readonly<Record<number, string>> {
  const reader = Reader.create(encoded);
  const texts: Record<number, string> = {};
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    if (tag >>> 3 >= 1_000) texts[tag >>> 3] = reader.string();
    else reader.skipType(tag & 7);
  }
  return texts;
}

test('unknown fields survive a change, at any depth', (t) => {
  const container = ContainerSpec.decode(
    newer(ContainerSpec.encode(ContainerSpec.create()), 1_000),
  );
  const spec = TaskSpec.create({ containers: [container] });
  const read = Task.decode(newer(Task.encode(Task.create({ id: 't', spec })), 1_000, 70_000));
  const again = Task.decode(Task.encode({ ...read, nodeId: 'n' }));
  t.is(again.nodeId, 'n');
  t.deepEqual(textsOf(Task.encode(again)), { 1_000: 'new 1000', 70_000: 'new 70000' });
  const [one] = again.spec?.containers ?? [];
  t.deepEqual(textsOf(ContainerSpec.encode(one ?? ContainerSpec.create())), { 1_000: 'new 1000' });
  t.deepEqual(unknownNumbers(again), [1_000, 70_000]);
});

test('fields of every wire type are kept byte for byte', (t) => {
  const writer = Writer.create();
  writer.uint32((1_000 << 3) | 0).uint64(2 ** 60);
  writer.uint32((1_001 << 3) | 1).double(0.5);
  writer.uint32((1_002 << 3) | 5).float(0.25);
  const bytes = writer
    .uint32((1_003 << 3) | 2)
    .string('')
    .finish();
  t.deepEqual([...Meta.encode(Meta.decode(bytes))], [...bytes]);
});

test('a message without unknown fields has no trace of them', (t) => {
  t.false(unknownFields in Task.decode(Task.encode(Task.create({ id: 't' }))));
});

test('many unknown fields are read in linear time', (t) => {
  const writer = Writer.create();
  for (let i = 0; i < 500_000; i++) writer.uint32(1_000 << 3).uint32(1);
  const bytes = writer.finish();
  const startedAt = process.cpuUsage().user;
  t.is(Meta.encode(Meta.decode(bytes)).length, bytes.length);
  t.true(process.cpuUsage().user - startedAt < 5e6);
});

test('a patch replaces only the unknown fields that have changed', (t) => {
  const encoded = Service.encode(Service.create({ id: 's' }));
  const before = Service.decode(newer(encoded, 1_000, 1_001));
  const renamed = { ...before, spec: ServiceSpec.create({ name: 'web' }) };
  const own = patchOf('service', before, renamed);
  t.deepEqual(own.changed, [3], 'unknown fields are not sent again');
  t.deepEqual(textsOf(Service.encode(patched('service', before, own) as Service)), {
    1_000: 'new 1000',
    1_001: 'new 1001',
  });
  // A newer leader has cleared field 1000, and set field 1002.
  const object = Service.decode(newer(encoded, 1_002));
  const next = patched('service', before, { object, changed: [1_000, 1_002] });
  t.deepEqual(textsOf(Service.encode(next as Service)), { 1_001: 'new 1001', 1_002: 'new 1002' });
  const back = patchOf('service', next, before);
  t.deepEqual(
    textsOf(Service.encode(patched('service', next, back) as Service)),
    textsOf(Service.encode(before)),
  );
});

test('reads of the cluster do not return unknown fields, which may be secrets', (t) => {
  const cluster = Cluster.decode(newer(Cluster.encode(Cluster.create({ id: 'c' })), 1_000));
  t.deepEqual(textsOf(Cluster.encode(redactCluster(cluster))), {});
});
