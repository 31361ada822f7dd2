import test from 'ava';
import { HostProblem, HostProblemImpact } from '#proto';
import { healthText, problemsOf, warningText } from '#daemon/api/node-info';

const disk = HostProblem.create({
  code: 'disk',
  what: 'the disk is full',
  impact: HostProblemImpact.ALL_TASKS,
});

test('a node that has no contact with the leader reports the reason as a warning', (t) => {
  const member = { cutOff: 'certificate is not yet valid', problem: '' };
  const problems = problemsOf([disk], { kind: 'active', member });
  t.deepEqual(
    problems.map(({ code }) => code),
    ['disk', 'managers'],
  );
  t.is(healthText('', problems), 'the disk is full');
  t.regex(warningText(problems), /no contact with the leader: certificate is not yet valid; see/);
});

test('no warning is added if the node has contact, is outside a cluster, or has another error', (t) => {
  const active = (cutOff: string, problem: string) =>
    problemsOf([disk], { kind: 'active', member: { cutOff, problem } });
  t.deepEqual(active('', ''), [disk]);
  t.deepEqual(active('rejected', 'this node was removed'), [disk]);
  t.deepEqual(problemsOf([disk], { kind: 'inactive' }), [disk]);
});
