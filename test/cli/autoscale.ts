/** Autoscaling in flags and Compose files, and what is refused. */
import test from 'ava';
import { Command } from 'commander';
import type { ServiceSpec } from '#proto';
import { changedSpec, specFromFlags } from '#cli/service/flag-spec';
import { addServiceFlags } from '#cli/service/service-flags';
import { convertProject } from '#spec/compose/convert/stack-spec';
import type { Flags } from '#spec/service/settings/settings';
import { autoscaleText } from '#spec/service/syntax/autoscale';
import { checkedServiceSpec } from '#spec/validation';
import { readFiles } from '#test/_support/compose';

const create = (flags: Flags): ServiceSpec =>
  specFromFlags('web:1', [], { name: 'web', ...flags }, { env: {}, readFile: () => '' });
const textOf = ({ autoscale }: ServiceSpec): string => (autoscale ? autoscaleText(autoscale) : '');
const route = ['http://web.test=80'];

test('every field is printed as it is written', (t) => {
  const autoscale =
    'min=0,max=10,cpu=60%,memory=256MiB,requests=20,idle=1m30s,down-window=0s,up-window=30s';
  t.is(textOf(checkedServiceSpec(create({ autoscale, route, reserveCpu: '1' }))), autoscale);
});

test('an update changes only the fields that it names', (t) => {
  const before = create({ autoscale: 'min=0,max=3,cpu=0.5,requests=5,idle=1m' });
  const after = (flags: Flags): ServiceSpec => changedSpec(before, flags, {});
  t.is(textOf(after({ autoscale: 'max=9,cpu=none' })), 'min=0,max=9,requests=5,idle=1m');
  t.is(textOf(after({ autoscale: 'min=2' })), 'min=2,max=3,cpu=0.5,requests=5');
  t.like(after({ noAutoscale: true, replicas: '7' }), {
    autoscale: undefined,
    mode: { replicated: { replicas: 7 } },
  });
});

test('a repeated --autoscale is merged, and a large task may have a large target', (t) => {
  const command = new Command();
  addServiceFlags(command, 'create');
  command.parse(['--autoscale', 'min=2,max=3', '--autoscale', 'max=4,cpu=12'], { from: 'user' });
  const { autoscale } = command.opts();
  t.is(textOf(checkedServiceSpec(create({ autoscale, reserveCpu: '16' }))), 'min=2,max=4,cpu=12');
});

test('a start that several schedules have is removed only with its time zone', (t) => {
  const text = 'start=@daily,end=@hourly,min=2';
  const before = create({
    autoscale: 'max=5',
    autoscaleSchedule: [text, `${text},timezone=Asia/Tokyo`],
  });
  const without = (...autoscaleScheduleRm: string[]) =>
    changedSpec(before, { autoscaleScheduleRm }, {}).autoscale?.schedules.map(
      (one) => one.timezone,
    );
  t.throws(() => without('@daily'), { message: /or '@daily,timezone=Asia\/Tokyo'/ });
  t.deepEqual(without('@daily,timezone=UTC'), ['Asia/Tokyo']);
  t.deepEqual(without('@daily,timezone=UTC', '@daily'), []);
});

test('x-tessera takes the text of the flags, or mappings', async (t) => {
  const read = await readFiles(`
services:
  a:
    image: web:1
    x-tessera:
      autoscale: {min: 2, max: 10, cpu: 60%, memory: 1g}
      autoscale-schedule:
        - {start: "0 8 * * 1,3", end: "0 18 * * *", min: 5, timezone: Europe/Paris}
  b:
    image: web:1
    deploy: {replicas: 3}
    x-tessera:
      autoscale: min=2,max=10,cpu=60%,memory=1g
      autoscale-schedule: ["start=0 8 * * 1,3,end=0 18 * * *,min=5,timezone=Europe/Paris"]
`);
  const readFile = () => Promise.resolve({ kind: 'missing' } as const);
  const [a, b] = (await convertProject(read, { readFile, warn: () => undefined })).spec.services;
  t.is(a && textOf(a), 'min=2,max=10,cpu=60%,memory=1GiB');
  t.deepEqual(a?.autoscale?.schedules, [
    { start: '0 8 * * 1,3', end: '0 18 * * *', timezone: 'Europe/Paris', min: 5 },
  ]);
  t.deepEqual(b?.autoscale, a?.autoscale);
});

const scheduled = (text: string): Flags => ({ autoscale: 'max=5', autoscaleSchedule: [text] });

const refusals: readonly (readonly [Flags, string])[] = [
  [{ autoscale: 'max=5,cpu=60%', limitCpu: '1' }, 'the service has none: add --reserve-cpu'],
  [
    { autoscale: 'max=5,memory=60%', reserveCpu: '1' },
    'the service has none: add --reserve-memory',
  ],
  [{ autoscale: 'max=5,memory=512' }, 'at least 1m per task'],
  [{ autoscale: 'max=5,cpu=60', reserveCpu: '1' }, 'write cpu=60%'],
  [{ autoscale: 'max=5,cpu=2', limitCpu: '1' }, 'since --limit-cpu is 1'],
  [{ autoscale: 'max=5,cpu=200%', reserveCpu: '1', limitCpu: '2' }, 'would never add a task'],
  [{ autoscale: 'max=5,memory=1g', limitMemory: '512m' }, 'would never add a task'],
  [
    {
      autoscale: 'max=5',
      autoscaleSchedule: [
        'start=@daily,end=@hourly,min=2',
        'start=@daily,end=@weekly,min=3,timezone=UTC',
      ],
    },
    'two schedules',
  ],
  [{ autoscale: 'max=5,cpu=0%', reserveCpu: '1' }, 'cpu (percent) is 0'],
  [{ autoscale: 'max=5,cpu=1.5%' }, 'use a whole percentage'],
  [{ autoscale: 'cpu=1' }, 'add the highest number of replicas'],
  [{ autoscale: '5' }, 'use fields such as'],
  [{ autoscale: 'max=5,gpu=1' }, "unknown field 'gpu'"],
  [{ autoscale: 'min=6,max=5,cpu=1' }, 'min=6 is above max=5'],
  [{ autoscale: 'max=5' }, 'has no target'],
  [{ autoscale: 'max=5,requests=9' }, 'add --route'],
  [{ autoscale: 'min=0,max=1' }, 'min=0 needs a route'],
  [{ autoscale: 'max=1,idle=1m', route }, 'idle= requires min=0'],
  [{ autoscale: 'min=0,max=1,idle=0', route }, 'at least 1s'],
  [{ autoscale: 'max=5,cpu=1,down-window=2h' }, 'use a duration from 0s to 1h'],
  [{ autoscale: 'max=5,cpu=1', mode: 'global' }, 'one task per node'],
  [{ autoscale: 'max=5,cpu=1', mode: 'replicated-job' }, 'a job runs until it is complete'],
  [{ autoscaleSchedule: ['start=@daily,end=@hourly,min=2'] }, 'requires --autoscale'],
  [scheduled('start=@daily,min=2'), 'use start, end and min'],
  [scheduled('start=@daily,end=@hourly,min=6'), 'min is 6'],
  [scheduled('start=@daily,end=@daily,min=2'), 'at the same time'],
  [scheduled('start=@daily,end=noon,min=2'), 'end "noon"'],
  [scheduled('start=@daily,end=@hourly,min=2,timezone=Mars'), "unknown time zone 'Mars'"],
];

test('mistakes are refused with what to do', (t) => {
  for (const [flags, part] of refusals) {
    const { message } = t.throws(() => checkedServiceSpec(create(flags)), undefined, part);
    t.true(message.includes(part), message);
  }
});
