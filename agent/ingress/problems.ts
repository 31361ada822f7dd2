/** What the proxy reports as host problems. Pure. None of them keeps tasks from the node. */
import { HostProblem } from '#proto';
import type { Route } from '#proto';

/** Text from elsewhere, made fit for a terminal. */
const printable = (text: string): string => text.replaceAll(/[^ -~]/g, '?').slice(0, 300);

export const routeProblem = ({ host, path }: Route, reason: string): HostProblem =>
  HostProblem.create({
    code: 'route',
    subject: printable(host + path),
    what: `the route ${printable(host + path)} is not served: ${printable(reason)}`,
    remedy: "correct the route with 'tsctl service update'",
  });

export const certificateProblem = (host: string, reason: string): HostProblem =>
  HostProblem.create({
    code: 'certificate',
    subject: printable(host),
    what: `the certificate for ${printable(host)} cannot be used: ${printable(reason)}`,
    remedy: 'give the route a secret with a certificate chain and its key in PEM',
  });

const install = "'apt install haproxy' or 'dnf install haproxy'";

/** `banner`: the output of `haproxy -vv`, or undefined if it is not installed. Undefined if that HAProxy will do. */
export function programProblem(banner: string | undefined): HostProblem | undefined {
  const problem = (what: string): HostProblem =>
    HostProblem.create({
      code: 'proxy',
      what: `this node serves no routes: ${what}`,
      remedy: `install HAProxy 2.6 or later with ${install}`,
    });
  if (banner === undefined) return problem('haproxy is not installed');
  const [, major = '0', minor = '0'] = /version (\d+)\.(\d+)/.exec(banner) ?? [];
  if (Number(major) * 100 + Number(minor) < 206)
    return problem(`haproxy ${major}.${minor} is too old`);
  const lacking = ['LUA', 'OPENSSL'].find((feature) => !banner.includes(`+${feature}`));
  return lacking === undefined ? undefined : problem(`haproxy was built without ${lacking}`);
}

/** The first error in HAProxy's output, with its indented lines. */
export function firstAlert(output: string): string {
  const [, alert = output.trim().split('\n')[0] ?? ''] =
    /^\[ALERT\][^:]*: (.*(?:\n[ \t].*)*)/m.exec(output) ?? [];
  return printable(alert.replaceAll(/\s+/g, ' '));
}

export function failureProblem(output: string): HostProblem {
  const [, port] = /Address already in use.*:(\d+)\]/.exec(output) ?? [];
  if (port !== undefined)
    return HostProblem.create({
      code: 'proxy',
      what: `this node serves no routes: another program listens on port ${port}`,
      remedy: `stop the program that 'ss -ltnp sport = :${port}' shows, or serve routes on other nodes only (docs/concepts/ingress.md)`,
    });
  return HostProblem.create({
    code: 'proxy',
    what: `the routes of this node are not up to date: ${firstAlert(output)}`,
    remedy: "see 'journalctl -u tessera-proxy -u tesserad'; the agent keeps trying",
  });
}
