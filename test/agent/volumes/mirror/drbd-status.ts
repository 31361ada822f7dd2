import test from 'ava';
import { parseStatus } from '#agent/volumes/mirror/drbd-status';
import { CopyLink, CopyState } from '#proto';

const counters = (oos: number): string =>
  `    ns:4 nr:0 dw:4 dr:2128 al:1 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:${oos}`;

const text = `version: 8.4.11 (api:1/proto:86-101)
srcversion: 96ED19D4C144624490A9AB1
 0: cs:Connected ro:Secondary/Primary ds:UpToDate/UpToDate C r-----
${counters(0)}

2000: cs:SyncSource ro:Primary/Secondary ds:UpToDate/Inconsistent C r-----
${counters(2048)}
\t[=>..................] sync'ed: 12.5% (2048/4096)K
2001: cs:WFConnection ro:Primary/Unknown ds:UpToDate/DUnknown C s---F-
${counters(0)}
2002: cs:Unconfigured
2003: cs:StandAlone ro:Secondary/Unknown ds:Consistent/DUnknown   r-----
${counters(8)}
2004: cs:VerifyS ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
${counters(4)}
2005: cs:Connected ro:Primary/Secondary ds:Diskless/UpToDate C r-----
${counters(0)}
`;

test('each device is read from its own lines', (t) => {
  t.deepEqual(parseStatus(text, 2000), {
    isPrimary: true,
    state: CopyState.UP_TO_DATE,
    peerState: CopyState.INCONSISTENT,
    link: CopyLink.SYNCING,
    isFrozen: false,
    isComparing: false,
    differentBytes: 2 * 2 ** 20,
  });
  t.like(parseStatus(text, 0), { isPrimary: false, link: CopyLink.CONNECTED });
  t.like(parseStatus(text, 2001), { isFrozen: true, link: CopyLink.CONNECTING });
  t.like(parseStatus(text, 2003), { state: CopyState.CONSISTENT, link: CopyLink.STANDALONE });
  t.like(parseStatus(text, 2004), { isComparing: true, link: CopyLink.CONNECTED });
  t.like(parseStatus(text, 2005), { state: CopyState.FAILED, peerState: CopyState.UP_TO_DATE });
});

test('a device without a configuration has failed, and takes nothing from the next line', (t) => {
  const failed = { state: CopyState.FAILED, link: CopyLink.STANDALONE, differentBytes: 0 };
  t.like(parseStatus(text, 2002), failed);
});

test('a minor that is only a part of another one is not found', (t) => {
  t.is(parseStatus(text, 1), undefined);
  t.is(parseStatus(text, 200), undefined);
  t.is(parseStatus('', 0), undefined);
});
