import test from 'ava';
import { explanationOf } from '#archive/registry/error-body';

test('the body of an error becomes one line of plain text', (t) => {
  for (const [body, expected] of [
    [
      '{"errors":[{"code":"DENIED","message":"no"},{"code":"TOOMANYREQUESTS"}]}',
      ' (no; TOOMANYREQUESTS)',
    ],
    ['{"error":"invalid_grant","error_description":"expired"}', ' (expired)'],
    ['<html><head><title>502 Bad Gateway</title></head><p>nginx</p>', ' (502 Bad Gateway)'],
    [
      '<Error><Code>X</Code><Message>Request has expired</Message></Error>',
      ' (Request has expired)',
    ],
    ['<h1>Blocked</h1>\r\n', ' (Blocked)'],
    ['a\u001b[2J\u009b\u202e\0b', ' (a [2J b)'],
    [`${'x'.repeat(299)}😀`, ` (${'x'.repeat(299)}\ufffd...)`],
    ['{"errors":null}', ''],
    ['', ''],
  ] as const)
    t.is(explanationOf(Buffer.from(body), ['']), expected);
});
