/** The sentences are those of version 0.8.0. A field wins over what the sentence seems to say. */
import test from 'ava';
import { HostProblem, ImageProgress, ManagerReport, Task, UpdateStatus } from '#proto';
import { gatewayProblemOf, isImageMissing, isStoppedForVolume, pauseOf, subjectOf } from '#proto';

test('who or what has paused an update', (t) => {
  const cases = [
    ['update paused by the user', true, ''],
    ['rollback paused by the user', true, ''],
    ['update paused after a failure: task a: exit code 1', false, 'task a: exit code 1'],
    [
      'rollback paused after a failure: task a: x after a failure: y',
      false,
      'task a: x after a failure: y',
    ],
    [
      'update paused, no previous spec to roll back to, after a failure: task a: x',
      false,
      'task a: x',
    ],
    [
      'update paused after a failure: task a: paused by the user',
      false,
      'task a: paused by the user',
    ],
    ["1 of 4 tasks are updated: continue with 'tsctl service promote web'", false, ''],
  ] as const;
  for (const [message, isByUser, failure] of cases)
    t.deepEqual(pauseOf(UpdateStatus.create({ message })), { isByUser, failure }, message);
  const pause = { isByUser: false, failure: 'x' };
  t.like(pauseOf(UpdateStatus.create({ message: 'update paused by the user', pause })), pause);
});

test('whether a task was stopped for its volume', (t) => {
  const isSo = (init: Partial<Task>): boolean => isStoppedForVolume(Task.create(init));
  t.true(isSo({ stopReason: 'its volume is being restored or converted' }));
  t.false(isSo({ stopReason: 'its volume is moving to another node' }));
  t.true(isSo({ stopReason: 'other words', isStoppedForVolume: true }));
});

test('the route or certificate that a node reports', (t) => {
  const of = (init: Partial<HostProblem>): string => subjectOf(HostProblem.create(init));
  t.is(of({ what: 'the route a.test/api is not served: bad options' }), 'a.test/api');
  t.is(of({ what: 'the certificate for *.a.test cannot be used: no key' }), '*.a.test');
  t.is(of({ what: 'the routes of this node are not up to date: x' }), '');
  t.is(of({ what: 'the route a.test is not served: x', subject: 'b.test' }), 'b.test');
});

test('the gateway port that a manager cannot open', (t) => {
  const of = (init: Partial<ManagerReport>) => gatewayProblemOf(ManagerReport.create(init));
  for (const text of [
    'gateway port 443 is in use by another program',
    'gateway port 443 failed: x',
  ])
    t.deepEqual(of({ problems: ['its disk is slow', text] }), { port: 443, text });
  t.is(of({ problems: ['its disk is slow'] }), undefined);
  const gatewayProblem = { port: 8443, text: 'other words' };
  t.like(of({ problems: ['other words'], gatewayProblem }), gatewayProblem);
});

test('whether a node lacks the image that it is to remove', (t) => {
  const isSo = (init: Partial<ImageProgress>): boolean =>
    isImageMissing(ImageProgress.create(init));
  t.true(isSo({ error: 'no image web:1 on this host' }));
  t.false(isSo({ error: 'web:1 is in use' }));
  t.true(isSo({ error: 'other words', errorCode: 'NOT_FOUND' }));
  t.false(isSo({ error: 'no image store answers', errorCode: 'UNAVAILABLE' }));
});
