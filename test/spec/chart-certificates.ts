/** The certificates and password hashes of charts, checked with OpenSSL and Apache's htpasswd. */
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { chartEnvironment } from '#cli/chart/value-flags';
import { chartTemplates } from '#spec/chart/chart-functions-io';
import { chartFolder } from '#test/_support/chart-folder';

function render(text: string, data: unknown = {}): string {
  const templates = chartTemplates({ ...chartEnvironment, format: 'kubernetes' });
  templates.add('x', text);
  return templates.render('x', data);
}

type Pair = Readonly<Record<'Cert' | 'Key', string>>;

const names = '"web" (list "10.0.0.1" "fd00::1") (list "web.shop.svc" "*.web") 36500';

const authorities: Readonly<Record<string, string>> = {
  rsa: 'genCA "ca" 1',
  ecdsa: 'genCAWithKey "ca" 1 (genPrivateKey "ecdsa")',
  ed25519: 'genCAWithKey "ca" 1 (genPrivateKey "ed25519")',
  'given by the user': 'buildCustomCert (b64enc .Cert) (b64enc .Key)',
};

for (const [kind, call] of Object.entries(authorities))
  test(`OpenSSL accepts a certificate from an authority: ${kind}`, (t) => {
    const { top } = chartFolder(t, 'given', {});
    const request =
      'req -x509 -newkey ed25519 -nodes -subj /O=Shop/CN=own -addext keyUsage=keyCertSign -keyout Key -out Cert';
    execFileSync('openssl', request.split(' '), { cwd: top, stdio: 'ignore' });
    const [Cert, Key] = ['Cert', 'Key'].map((name) => readFileSync(join(top, name), 'utf8'));
    const sign =
      kind === 'rsa'
        ? `genSignedCert ${names} $ca`
        : `genSignedCertWithKey ${names} $ca (genPrivateKey "ecdsa")`;
    const output = render(`{{$ca := ${call}}}{{list $ca (${sign}) | toJson}}`, { Cert, Key });
    const [ca, own] = JSON.parse(output) as [Pair, Pair];
    const { chart: cwd } = chartFolder(t, 'made', { ca: ca.Cert, own: own.Cert });
    const verify = (more: string): number | null =>
      spawnSync('openssl', `verify -x509_strict -CAfile ca ${more} own`.split(' '), { cwd }).status;
    t.is(verify('-purpose sslserver -verify_hostname web.shop.svc -verify_ip 10.0.0.1'), 0);
    t.is(verify('-purpose sslclient -verify_ip fd00::1'), 0);
    t.is(verify('-verify_hostname other'), 2);
    const read = new X509Certificate(own.Cert);
    t.true(read.checkPrivateKey(createPrivateKey(own.Key)));
    t.is(read.validToDate.getTime() - read.validFromDate.getTime(), 36_500 * 86_400_000);
    t.false(read.ca);
  });

test('a certificate can sign itself, without further names', (t) => {
  const { Cert, Key } = JSON.parse(
    render('{{genSelfSignedCert "wéb" nil nil 1 | toJson}}'),
  ) as Pair;
  const read = new X509Certificate(Cert);
  t.true(read.verify(read.publicKey));
  t.deepEqual([read.subject, read.issuer], ['CN=wéb', 'CN=wéb']);
  t.regex(Key, /^-----BEGIN RSA PRIVATE KEY-----\n/);
});

test("Apache's htpasswd accepts the right password only", (t) => {
  const { chart: cwd } = chartFolder(t, 'users', {
    users: render('{{htpasswd "ann" "pässword"}}'),
  });
  const check = (input: string): number | null =>
    spawnSync('htpasswd', ['-vi', 'users', 'ann'], { cwd, input }).status;
  t.deepEqual([check('pässword'), check('password')], [0, 3]);
});

for (const [text, message] of [
  ['{{bcrypt (repeat 73 "x")}}', /longer than 72 bytes$/],
  ['{{htpasswd "a:b" "x"}}', /cannot contain a colon$/],
  ['{{genPrivateKey "dsa"}}', /must be rsa, ecdsa or ed25519$/],
  ['{{genSelfSignedCertWithKey "a" (list "x") nil 1 (genPrivateKey "ecdsa")}}', /parsing ip: x$/],
  ['{{range 201}}{{genPrivateKey "ed25519"}}{{end}}', /at most 200 keys/],
] as const)
  test(`an error is reported: ${text}`, (t) => {
    t.throws(() => render(text), { message });
  });
