import test from 'ava';
import { hideMentions, mention } from '#manager/base/tasks/mentions';

const hide = (text: string): string => hideMentions(text, (ref) => ref === 'shop_web');

test('names are hidden in the sentences that version 0.8.0 has stored, also in quotes', (t) => {
  const cases = [
    ['preempted by zebra_web.1', 'preempted by <hidden>'],
    [
      'net: address 10.0.0.5 belongs to service zebra_web',
      'net: address 10.0.0.5 belongs to service <hidden>',
    ],
    [
      'task a: net: address 10.0.0.5 belongs to task x7k2; b',
      'task a: net: address 10.0.0.5 belongs to task <hidden>; b',
    ],
    ['preempted by a.1, preempted by shop_web.2', 'preempted by <hidden>, preempted by shop_web.2'],
  ] as const;
  for (const [text, shown] of cases) t.is(hide(text), shown);
});

test('every mention that is made today is hidden, unless the caller knows the name', (t) => {
  for (const kind of ['preemptor', 'owningService', 'owningTask'] as const) {
    t.is(hide(mention(kind, 'zebra-web_2.n1')), mention(kind, '<hidden>'));
    t.is(hide(mention(kind, 'shop_web')), mention(kind, 'shop_web'));
  }
});
