/** Every command of `tsctl`: its name, its one-line summary, and the file that implements it. */
import { alertCommands } from './alert-command-tree.ts';
import { dnsZoneCommands } from './dns-command-tree.ts';
import { leaf } from './command.ts';
import type { CommandNode, LeafCommand } from './command.ts';
import type { FileKind } from './secret/file-api.ts';
import { volumeCommands } from './volume-command-tree.ts';

const authProviderCommands: readonly LeafCommand[] = [
  leaf(
    'create',
    'Add an OpenID Connect provider',
    () => import('./commands/auth-provider/create.ts'),
  ),
  leaf('update', 'Update a provider', () => import('./commands/auth-provider/update.ts')),
  leaf('ls', 'List providers', () => import('./commands/auth-provider/ls.ts'), 'list'),
  leaf(
    'address',
    "Show the cluster's login address",
    () => import('./commands/auth-provider/address.ts'),
  ),
  leaf(
    'rm',
    'Remove one or more providers',
    () => import('./commands/auth-provider/rm.ts'),
    'remove',
  ),
];

const authRuleCommands: readonly LeafCommand[] = [
  leaf(
    'create',
    'Give a role to a group or to CI jobs',
    () => import('./commands/auth-rule/create.ts'),
  ),
  leaf('ls', 'List rules', () => import('./commands/auth-rule/ls.ts'), 'list'),
  leaf('rm', 'Remove one or more rules', () => import('./commands/auth-rule/rm.ts'), 'remove'),
];

const authCommands: readonly LeafCommand[] = [
  leaf('login', 'Log in again with single sign-on', () => import('./commands/auth/login.ts')),
  leaf(
    'exchange',
    "Exchange a CI job's ID token for a token",
    () => import('./commands/auth/exchange.ts'),
  ),
  leaf('whoami', 'Show who you are and your roles', () => import('./commands/auth/whoami.ts')),
  leaf(
    'can-i',
    'Check whether your roles allow an action',
    () => import('./commands/auth/can-i.ts'),
  ),
];

const clusterCommands: readonly LeafCommand[] = [
  leaf('status', 'Show the status of the managers', () => import('./commands/cluster/status.ts')),
  leaf('update', 'Update the cluster settings', () => import('./commands/cluster/update.ts')),
  leaf('backup', 'Back up the cluster state', () => import('./commands/cluster/backup.ts')),
  leaf(
    'rebalance',
    'Rebalance tasks across nodes',
    () => import('./commands/cluster/rebalance.ts'),
  ),
  leaf(
    'rejoin',
    'Rejoin a manager whose log is damaged',
    () => import('./commands/cluster/rejoin.ts'),
  ),
  leaf(
    'update-address',
    'Update the address of this node',
    () => import('./commands/cluster/update-address.ts'),
  ),
];

/** The names that docker uses. Most of them run the same file as a top-level command. */
const swarmCommands: readonly LeafCommand[] = [
  leaf('init', 'Initialize a cluster', () => import('./commands/swarm/init.ts')),
  leaf('join', 'Join this node to a cluster', () => import('./commands/cluster/join.ts')),
  leaf(
    'join-token',
    'Show or rotate a join token',
    () => import('./commands/cluster/join-token.ts'),
  ),
  leaf('leave', 'Leave the cluster', () => import('./commands/cluster/leave.ts')),
  leaf('update', 'Update the cluster settings', () => import('./commands/swarm/update.ts')),
  leaf('ca', 'Show or rotate the root CA certificate', () => import('./commands/swarm/ca.ts')),
  leaf('unlock', 'Unlock this manager', () => import('./commands/cluster/unlock.ts')),
  leaf(
    'unlock-key',
    'Show or rotate the unlock key',
    () => import('./commands/cluster/unlock-key.ts'),
  ),
];

const nodeCommands: readonly LeafCommand[] = [
  leaf('ls', 'List nodes', () => import('./commands/node/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show detailed information on one or more nodes',
    () => import('./commands/node/inspect.ts'),
  ),
  leaf('ps', 'List the tasks of one or more nodes', () => import('./commands/node/ps.ts')),
  leaf('update', 'Update a node', () => import('./commands/node/update.ts')),
  leaf(
    'promote',
    'Promote one or more nodes to manager',
    () => import('./commands/node/promote.ts'),
  ),
  leaf(
    'demote',
    'Demote one or more managers to worker',
    () => import('./commands/node/demote.ts'),
  ),
  leaf('cordon', 'Mark nodes as unschedulable', () => import('./commands/node/cordon.ts')),
  leaf('uncordon', 'Mark nodes as schedulable', () => import('./commands/node/uncordon.ts')),
  leaf('drain', 'Move all tasks off one or more nodes', () => import('./commands/node/drain.ts')),
  leaf(
    'rm',
    'Remove one or more nodes from the cluster',
    () => import('./commands/node/rm.ts'),
    'remove',
  ),
];

const serviceCommands: readonly LeafCommand[] = [
  {
    ...leaf('create', 'Create a service', () => import('./commands/service/create.ts')),
    passesThrough: true,
  },
  leaf('ls', 'List services', () => import('./commands/service/ls.ts'), 'list'),
  leaf('ps', 'List the tasks of one or more services', () => import('./commands/service/ps.ts')),
  leaf(
    'inspect',
    'Show detailed information on one or more services',
    () => import('./commands/service/inspect.ts'),
  ),
  leaf(
    'scale',
    'Scale one or more replicated services',
    () => import('./commands/service/scale.ts'),
  ),
  leaf('update', 'Update a service', () => import('./commands/service/update.ts')),
  leaf(
    'rollback',
    'Revert a service to its previous spec',
    () => import('./commands/service/rollback.ts'),
  ),
  leaf('trigger', 'Run a job now', () => import('./commands/service/trigger.ts')),
  leaf(
    'suspend',
    'Suspend the schedule of one or more jobs',
    () => import('./commands/service/suspend.ts'),
  ),
  leaf(
    'resume',
    'Resume the schedule of one or more jobs',
    () => import('./commands/service/resume.ts'),
  ),
  leaf(
    'promote',
    'Promote a canary update to all tasks',
    () => import('./commands/service/promote.ts'),
  ),
  leaf('history', 'List the revisions of a service', () => import('./commands/service/history.ts')),
  leaf(
    'diff',
    'Show the changes between revisions of a service',
    () => import('./commands/service/diff.ts'),
  ),
  leaf('logs', 'Fetch the logs of a service or task', () => import('./commands/service/logs.ts')),
  leaf('rm', 'Remove one or more services', () => import('./commands/service/rm.ts'), 'remove'),
];

const stackCommands: readonly LeafCommand[] = [
  leaf(
    'deploy',
    'Deploy or update a stack from Compose files',
    () => import('./commands/stack/deploy.ts'),
    'up',
  ),
  leaf('ls', 'List stacks', () => import('./commands/stack/ls.ts'), 'list'),
  leaf('ps', 'List the tasks of a stack', () => import('./commands/stack/ps.ts')),
  leaf('services', 'List the services of a stack', () => import('./commands/stack/services.ts')),
  leaf('logs', 'Fetch the logs of a stack', () => import('./commands/stack/logs.ts')),
  leaf(
    'config',
    'Validate Compose files and print the merged result',
    () => import('./commands/stack/config.ts'),
  ),
  leaf('history', 'List the deployments of a stack', () => import('./commands/stack/history.ts')),
  leaf(
    'diff',
    'Compare a deployment with another one or with Compose files',
    () => import('./commands/stack/diff.ts'),
  ),
  leaf(
    'rollback',
    'Revert a stack to an earlier deployment',
    () => import('./commands/stack/rollback.ts'),
  ),
  leaf('clone', 'Copy a stack with its data', () => import('./commands/stack/clone.ts')),
  leaf('stop', 'Stop all services of a stack', () => import('./commands/stack/stop.ts')),
  leaf('start', 'Start a stopped stack', () => import('./commands/stack/start.ts')),
  leaf('restart', 'Stop a stack and start it again', () => import('./commands/stack/restart.ts')),
  leaf('rm', 'Remove one or more stacks', () => import('./commands/stack/rm.ts'), [
    'remove',
    'down',
  ]),
];

const networkCommands: readonly LeafCommand[] = [
  leaf('create', 'Create a network', () => import('./commands/network/create.ts')),
  leaf('ls', 'List networks', () => import('./commands/network/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show detailed information on one or more networks',
    () => import('./commands/network/inspect.ts'),
  ),
  leaf('rm', 'Remove one or more networks', () => import('./commands/network/rm.ts'), 'remove'),
];

const imageCommands: readonly LeafCommand[] = [
  leaf('load', 'Load images from an archive onto nodes', () => import('./commands/image/load.ts')),
  leaf('pull', 'Pull an image onto nodes', () => import('./commands/image/pull.ts')),
  leaf('push', 'Push a local image to the cluster', () => import('./commands/image/push.ts')),
  leaf('ls', 'List images on nodes', () => import('./commands/image/ls.ts'), 'list'),
  leaf(
    'rm',
    'Remove one or more images from nodes',
    () => import('./commands/image/rm.ts'),
    'remove',
  ),
  leaf(
    'inspect',
    'Display detailed information on one or more images',
    () => import('./commands/image/inspect.ts'),
  ),
  leaf('history', 'Show the history of an image', () => import('./commands/image/history.ts')),
  leaf('tag', 'Give an image another name', () => import('./commands/image/tag.ts')),
  leaf('save', 'Save an image to an archive', () => import('./commands/image/save.ts')),
  leaf('prune', 'Remove unused images', () => import('./commands/image/prune.ts')),
];

const logDrainCommands: readonly LeafCommand[] = [
  leaf('create', 'Send all logs to a receiver', () => import('./commands/log-drain/create.ts')),
  leaf('ls', 'List log drains', () => import('./commands/log-drain/ls.ts'), 'list'),
  leaf('rm', 'Remove one or more log drains', () => import('./commands/log-drain/rm.ts'), 'remove'),
];

const registryCommands: readonly LeafCommand[] = [
  leaf(
    'ls',
    'List the registries that nodes are logged in to',
    () => import('./commands/registry/ls.ts'),
    'list',
  ),
];

const userCommands: readonly LeafCommand[] = [
  leaf(
    'create',
    'Create a user and print an invitation',
    () => import('./commands/user/create.ts'),
  ),
  leaf('ls', 'List users', () => import('./commands/user/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show detailed information on one or more users',
    () => import('./commands/user/inspect.ts'),
  ),
  leaf('update', "Change a user's role or stacks", () => import('./commands/user/update.ts')),
  leaf(
    'invite',
    'Print an invitation for another device',
    () => import('./commands/user/invite.ts'),
  ),
  leaf(
    'revoke',
    "Revoke one or more of a user's devices",
    () => import('./commands/user/revoke.ts'),
  ),
  leaf('rm', 'Remove one or more users', () => import('./commands/user/rm.ts'), 'remove'),
];

const addressCommands: readonly LeafCommand[] = [
  leaf('create', 'Create a floating address', () => import('./commands/address/create.ts')),
  leaf('ls', 'List floating addresses', () => import('./commands/address/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show which nodes can hold an address',
    () => import('./commands/address/inspect.ts'),
  ),
  leaf('move', 'Move an address to another node', () => import('./commands/address/move.ts')),
  leaf('rm', 'Remove one or more addresses', () => import('./commands/address/rm.ts'), 'remove'),
];

const certificateCommands: readonly LeafCommand[] = [
  leaf(
    'ls',
    'List the certificates of routes',
    () => import('./commands/certificate/ls.ts'),
    'list',
  ),
  leaf(
    'ca',
    "Print the roots of the cluster's CA for routes",
    () => import('./commands/certificate/ca.ts'),
  ),
  leaf('retry', 'Retry a failed order now', () => import('./commands/certificate/retry.ts')),
  leaf('renew', 'Order a new certificate now', async () => ({
    command: (await import('./commands/certificate/retry.ts')).renewCommand,
  })),
];

const tokenCommands: readonly LeafCommand[] = [
  leaf(
    'create',
    'Create a token for CI or another program',
    () => import('./commands/token/create.ts'),
  ),
  leaf('ls', 'List tokens', () => import('./commands/token/ls.ts'), 'list'),
  leaf('rm', 'Remove one or more tokens', () => import('./commands/token/rm.ts'), 'remove'),
];

const contextCommands: readonly LeafCommand[] = [
  leaf('ls', 'List contexts', () => import('./commands/context/ls.ts'), 'list'),
  leaf('use', 'Set the current context', () => import('./commands/context/use.ts')),
  leaf('create', 'Create a context', () => import('./commands/context/create.ts')),
  leaf(
    'inspect',
    'Show detailed information on one or more contexts',
    () => import('./commands/context/inspect.ts'),
  ),
  leaf(
    'export',
    'Export a context to the docker CLI',
    () => import('./commands/context/export.ts'),
  ),
  leaf('rm', 'Remove one or more contexts', () => import('./commands/context/rm.ts'), 'remove'),
];

const labCommands: readonly LeafCommand[] = [
  leaf('up', 'Create and start a lab', () => import('./commands/lab/up.ts')),
  leaf('down', 'Stop and remove a lab', () => import('./commands/lab/down.ts'), 'rm'),
  leaf('ls', 'List labs', () => import('./commands/lab/ls.ts'), 'list'),
  {
    ...leaf('exec', 'Run a command on a lab host', () => import('./commands/lab/exec.ts')),
    passesThrough: true,
  },
  leaf('logs', 'Fetch the daemon logs of a lab host', () => import('./commands/lab/logs.ts')),
  leaf('fault', 'Inject or clear a fault on lab hosts', () => import('./commands/lab/fault.ts')),
  leaf('start', 'Start stopped lab hosts', () => import('./commands/lab/start.ts')),
];

const doctorCommands: readonly LeafCommand[] = [
  leaf('host', 'Check that this host can run tasks', () => import('./commands/doctor/host.ts')),
  leaf('network', 'Diagnose cluster networking', () => import('./commands/doctor/network.ts')),
  leaf('routes', 'Diagnose names that do not answer', () => import('./commands/doctor/routes.ts')),
];

const routeCommands: readonly LeafCommand[] = [
  leaf('ls', 'List routes', () => import('./commands/route/ls.ts'), 'list'),
  leaf(
    'inspect',
    'Show detailed information on one or more routes',
    () => import('./commands/route/inspect.ts'),
  ),
];

/** Secrets and configs have the same commands. */
function fileCommands(kind: FileKind): readonly LeafCommand[] {
  return [
    leaf('create', `Create a ${kind} from a file`, async () => ({
      command: (await import('./commands/secret/create.ts')).createCommand(kind),
    })),
    leaf(
      'ls',
      `List ${kind}s`,
      async () => ({ command: (await import('./commands/secret/ls.ts')).listCommand(kind) }),
      'list',
    ),
    leaf('inspect', `Show detailed information on one or more ${kind}s`, async () => ({
      command: (await import('./commands/secret/inspect.ts')).inspectCommand(kind),
    })),
    leaf('rotate', `Replace the content of a ${kind} and update its services`, async () => ({
      command: (await import('./commands/secret/rotate.ts')).rotateCommand(kind),
    })),
    leaf(
      'rm',
      `Remove one or more ${kind}s`,
      async () => ({ command: (await import('./commands/secret/rm.ts')).removeCommand(kind) }),
      'remove',
    ),
  ];
}

const chartCommands: readonly LeafCommand[] = [
  leaf('install', 'Install a chart as a new release', () => import('./commands/chart/install.ts')),
  leaf('upgrade', 'Upgrade a release', () => import('./commands/chart/upgrade.ts')),
  leaf(
    'rollback',
    'Roll back a release to an earlier revision',
    () => import('./commands/chart/rollback.ts'),
  ),
  leaf(
    'uninstall',
    'Remove one or more releases',
    () => import('./commands/chart/uninstall.ts'),
    'delete',
  ),
  leaf('ls', 'List releases', () => import('./commands/chart/ls.ts'), 'list'),
  leaf('history', 'List the revisions of a release', () => import('./commands/chart/history.ts')),
  leaf('test', 'Run the tests of a release', () => import('./commands/chart/test.ts')),
  leaf('template', 'Render chart templates locally', () => import('./commands/chart/template.ts')),
  leaf('lint', 'Check charts for errors', () => import('./commands/chart/lint.ts')),
  leaf('package', 'Package a chart into an archive', () => import('./commands/chart/package.ts')),
  leaf('push', 'Push a chart to a registry', () => import('./commands/chart/push.ts')),
  leaf('pull', 'Pull a chart from a registry', () => import('./commands/chart/pull.ts')),
];

const importCommands: readonly LeafCommand[] = [
  leaf(
    'swarm',
    'Write the stacks of a Docker Swarm as Compose files',
    () => import('./commands/import/swarm.ts'),
  ),
];

/** The sections of `tsctl --help`. */
export const commandSections: Readonly<Record<string, readonly CommandNode[]>> = {
  'Common Commands:': [
    leaf(
      'apply',
      'Apply Kubernetes manifests or a saved plan',
      () => import('./commands/apply.ts'),
    ),
    leaf(
      'cp',
      'Copy files between a task and the local filesystem',
      () => import('./commands/cp.ts'),
    ),
    leaf(
      'delete',
      'Delete the objects of Kubernetes manifests',
      () => import('./commands/delete.ts'),
    ),
    {
      ...leaf('exec', 'Run a command in a running task', () => import('./commands/exec.ts')),
      passesThrough: true,
    },
    leaf('init', 'Initialize a cluster', () => import('./commands/cluster/init.ts')),
    leaf('join', 'Join this node to a cluster', () => import('./commands/cluster/join.ts')),
    leaf(
      'join-token',
      'Show or rotate a join token',
      () => import('./commands/cluster/join-token.ts'),
    ),
    {
      ...leaf('run', 'Run a command in a new task', () => import('./commands/run.ts')),
      passesThrough: true,
    },
    leaf(
      'update',
      "Update the cluster settings (same as 'cluster update')",
      () => import('./commands/cluster/update.ts'),
    ),
    leaf('upgrade', 'Upgrade Tessera on all nodes', () => import('./commands/cluster/upgrade.ts')),
    leaf(
      'unlock-key',
      'Show or rotate the unlock key',
      () => import('./commands/cluster/unlock-key.ts'),
    ),
    leaf('unlock', 'Unlock this manager', () => import('./commands/cluster/unlock.ts')),
    leaf('leave', 'Leave the cluster', () => import('./commands/cluster/leave.ts')),
    leaf('login', 'Log all nodes in to a registry', () => import('./commands/registry/login.ts')),
    leaf(
      'logout',
      'Log all nodes out of a registry',
      () => import('./commands/registry/logout.ts'),
    ),
  ],
  'Management Commands:': [
    { name: 'address', summary: 'Manage floating addresses', commands: addressCommands },
    { name: 'alert', summary: 'Manage alerts', commands: alertCommands },
    { name: 'auth', summary: 'Log in, and inspect your own access', commands: authCommands },
    {
      name: 'auth-provider',
      summary: 'Manage providers for single sign-on and CI',
      commands: authProviderCommands,
    },
    {
      name: 'auth-rule',
      summary: 'Manage the roles that providers give',
      commands: authRuleCommands,
    },
    {
      name: 'certificate',
      summary: 'Manage the certificates of routes',
      commands: certificateCommands,
    },
    { name: 'chart', summary: 'Install applications from charts', commands: chartCommands },
    { name: 'cluster', summary: 'Manage the cluster', commands: clusterCommands },
    { name: 'config', summary: 'Manage configs', commands: fileCommands('config') },
    { name: 'context', summary: 'Manage contexts', commands: contextCommands },
    { name: 'dns-zone', summary: 'Manage the DNS records of routes', commands: dnsZoneCommands },
    { name: 'image', summary: 'Manage images on nodes', commands: imageCommands },
    { name: 'import', summary: 'Import from other orchestrators', commands: importCommands },
    { name: 'lab', summary: 'Manage test clusters on this machine', commands: labCommands },
    { name: 'log-drain', summary: 'Manage the shipping of logs', commands: logDrainCommands },
    { name: 'network', summary: 'Manage networks', commands: networkCommands },
    { name: 'node', summary: 'Manage nodes', commands: nodeCommands },
    { name: 'registry', summary: 'Manage registry logins', commands: registryCommands },
    { name: 'route', summary: 'Inspect routes', commands: routeCommands },
    {
      name: 'secret',
      summary: 'Manage secrets',
      commands: [
        ...fileCommands('secret'),
        leaf('show', 'Print the content of a secret', () => import('./commands/secret/show.ts')),
      ],
    },
    { name: 'service', summary: 'Manage services', commands: serviceCommands },
    { name: 'stack', summary: 'Manage stacks', commands: stackCommands },
    {
      name: 'swarm',
      summary: "Manage the cluster with 'docker swarm' commands",
      commands: swarmCommands,
    },
    { name: 'token', summary: 'Manage access tokens', commands: tokenCommands },
    { name: 'user', summary: 'Manage users', commands: userCommands },
    { name: 'volume', summary: 'Manage volumes', commands: volumeCommands },
  ],
  'Troubleshooting Commands:': [
    leaf('audit', 'Show who has done what in the cluster', () => import('./commands/audit.ts')),
    leaf('dashboard', 'Open the dashboard in a browser', () => import('./commands/dashboard.ts')),
    { name: 'doctor', summary: 'Diagnose problems', commands: doctorCommands },
    leaf('events', 'Get real-time events from the cluster', () => import('./commands/events.ts')),
    leaf(
      'simulate',
      'Preview a change without applying it',
      () => import('./commands/simulate.ts'),
    ),
    leaf('stats', 'Show resource usage and its history', () => import('./commands/stats.ts')),
    leaf(
      'why',
      'Explain where tasks are placed, or why a route does not answer',
      () => import('./commands/why.ts'),
    ),
  ],
  'Other Commands:': [
    leaf(
      'completion',
      'Generate a shell completion script',
      () => import('./commands/completion/completion.ts'),
    ),
    leaf(
      'dial-stdio',
      'Connect standard input and output to the local daemon',
      () => import('./commands/dial-stdio.ts'),
    ),
    leaf(
      'info',
      'Show information about the daemon and its cluster',
      () => import('./commands/info.ts'),
    ),
    leaf('version', 'Show version information', () => import('./commands/version.ts')),
  ],
};

export const commandTree: readonly CommandNode[] = Object.values(commandSections).flat();
