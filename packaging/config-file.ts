/** /etc/tessera/tesserad.yaml: every option of tesserad, commented out. */
import { documentedOptions } from '#daemon/options/options';

/** Values for options without a default. */
const examples: Readonly<Record<string, string>> = {
  'docker-socket': '/var/run/docker.sock',
  'oci-runtime': 'crun',
  'task-subnet': '10.200.0.0/16',
  'node-generic-resource': '[gpu=2]',
  'allow-device': '[/dev/fuse]',
  'store-ca': '/etc/tessera/etcd-ca.pem',
  'store-cert': '/etc/tessera/etcd-client.pem',
  'store-key': '/etc/tessera/etcd-client-key.pem',
  'store-auth': '/etc/tessera/etcd-auth',
  'https-proxy': 'http://proxy.example.com:3128',
  'http-proxy': 'http://proxy.example.com:3128',
  'no-proxy': 'localhost,10.0.0.0/8,.example.com',
  hostname: 'host1',
};

export function configFile(): string {
  const options = documentedOptions.map(({ name, standard, help }) => {
    const value = standard || examples[name];
    if (value === undefined) throw new Error(`packaging/config-file.ts: no example for ${name}`);
    return `\n# ${help}\n#${name}: ${value}\n`;
  });
  return `# tesserad options. Commented-out lines show the default, or an example if there is none.\n# After a change, run 'systemctl reload tesserad'; its log lists the options that need a restart.\n${options.join('')}`;
}
