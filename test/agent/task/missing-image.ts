import test from 'ava';
import { ClusterError } from '#lib';
import { ContainerSpec, ImageDigest, Task, TaskSpec } from '#proto';
import { explainMissingImage } from '#agent/task/execute-step';
import { containersOf } from '#agent/task/task-spec';

const digest = `sha256:${'ab'.repeat(32)}`;
const taskOf = (image: string, init: Partial<ImageDigest>): Task =>
  Task.create({
    spec: TaskSpec.create({ containers: [ContainerSpec.create({ image })] }),
    imageDigests: [ImageDigest.create({ image, digest, ...init })],
  });
const imageOf = (task: Task): string => containersOf(task)[0]?.spec.image ?? '';

test('a task runs the digest that its service is pinned to, otherwise the tag', (t) => {
  t.is(imageOf(taskOf('web:1', {})), `web:1@${digest}`);
  t.is(imageOf(taskOf('web:1', { digest: '' })), 'web:1');
  t.is(imageOf(taskOf('web:1', { image: 'other:1' })), 'web:1');
  t.is(imageOf(taskOf(`web@${digest}`, {})), `web@${digest}`);
});

test('the error for an image that was loaded only on other nodes says what to do', (t) => {
  const task = taskOf('web:1', { isLoaded: true });
  const notFound = new ClusterError('IMAGE_NOT_FOUND', 'not in the registry');
  const error = explainMissingImage(task, imageOf(task), notFound) as ClusterError;
  t.is(error.code, 'IMAGE_NOT_FOUND');
  t.regex(
    error.message,
    /web:1 \(sha256:abababababab\) was loaded on other nodes.*image load --node/,
  );
  t.is(error.cause, notFound);
  const full = new ClusterError('RUNTIME_ERROR', 'no space left on device');
  t.is(explainMissingImage(task, imageOf(task), full), full);
  const pulled = taskOf('web:1', { isLoaded: false });
  t.is(explainMissingImage(pulled, imageOf(pulled), notFound), notFound);
});
