/** Alerts by mail against the real Postfix. As on Debian, it offers STARTTLS with a certificate that nobody trusts. */
import test from 'ava';
import { Alert, AlertChannel, AlertChannelSpec, AlertChannelType, AlertState } from '#proto';
import { networkSender } from '#manager/monitoring/alerts/channels/sender-io';
import { makeCertificate } from '#test/_support/certificates';
import { startServer } from '#test/_support/debian-server';
import { freePort } from '#test/_support/free-port';
import { poll } from '#test/_support/poll';

const main = `compatibility_level = 3.6
queue_directory = /srv/queue
data_directory = /srv/data
myhostname = mail.example.com
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mydestination =
default_transport = error
alias_maps =
smtpd_peername_lookup = no
smtpd_tls_cert_file = /srv/cert
smtpd_tls_key_file = /srv/key
smtpd_tls_security_level = may
smtpd_helo_restrictions = check_helo_access inline:{ {[127.0.0.1] = 421 not a domain name} }
virtual_mailbox_domains = example.com
virtual_mailbox_base = /srv/mail
virtual_mailbox_maps = inline:{ ops@example.com=ops }
virtual_uid_maps = static:1000
virtual_gid_maps = static:1000
`;

const master = (port: number): string => `${port} inet n - n - - smtpd
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
proxymap unix - - n - - proxymap
virtual unix - n n - - virtual
`;

test('long: Postfix takes mail without a password, and a recipient that it refuses is reported', async (t) => {
  const { key, cert } = makeCertificate('DNS:snakeoil');
  const port = await freePort();
  const read = await startServer(t, {
    package: 'postfix',
    files: {
      key,
      cert,
      'etc/postfix/main.cf': main,
      'etc/postfix/master.cf': master(port),
      'etc/passwd': 'root:x:0:0::/:\npostfix:x:101:101::/:\nnobody:x:65534:65534::/:\n',
      'etc/group': 'root:x:0:\npostfix:x:101:\npostdrop:x:102:\n',
    },
    prepare: `mkdir -p data mail queue && chown 101 data && chown 1000 mail && cd queue
      mkdir pid public private incoming active deferred defer bounce corrupt hold && chown 101 *`,
    argv: ['/usr/lib/postfix/sbin/master', '-d'],
    port,
  });
  const send = (recipients: readonly string[], summary: string) => {
    const spec = AlertChannelSpec.create({
      type: AlertChannelType.SMTP,
      address: `smtp://127.0.0.1:${port}`,
      sender: 'cluster@example.org',
      recipients,
    });
    const alerts = [Alert.create({ kind: 'node-down', state: AlertState.FIRING, summary })];
    const message = { id: summary, cluster: { id: 'c1', name: 'prod' }, alerts, atMs: Date.now() };
    const { signal } = new AbortController();
    return networkSender(60_000)(AlertChannel.create({ spec }), message, signal);
  };
  t.is(await send(['ops@example.com'], 'first'), undefined);
  t.deepEqual(await send(['ops@example.com', 'gone@example.com'], 'second'), {
    error: 'the mail server refused gone@example.com, and accepted the other recipients',
    isPartial: true,
  });
  t.deepEqual(await send(['gone@example.com'], 'third'), {
    error: 'the mail server refused the sender or the recipients (550)',
  });
  const subjects = (): readonly string[] => read('mail/ops').match(/(?<=^Subject: ).*/gm) ?? [];
  await poll('two mails', () => subjects().length === 2);
  t.deepEqual(subjects().toSorted(), ['[prod] WARNING: first', '[prod] WARNING: second']);
  t.regex(read('mail/ops'), /with ESMTPS id/);
});
