/** The help texts of the flags with code of their own in spec/service/settings, by the flag as commander declares it. */

/** Without a placeholder, a flag is boolean. */
export const settingHelp: Readonly<Record<string, string>> = {
  '--docker-socket <role>':
    "serve Docker's API at /var/run/docker.sock, with a role for the stack or the cluster: viewer, operator, deployer, viewer:cluster, operator:cluster, deployer:cluster, admin, host or none; host is the node's own socket",
  '--health-cmd <command>':
    "shell command to run in the container to check health (default: the image's health check)",
  '--health-http <[port]/path>':
    'check health with an HTTP request, e.g. 8080/healthz; status 200 to 399 is healthy',
  '--health-https <[port]/path>':
    'check health with an HTTPS request; the certificate is not verified',
  '--health-tcp <port>': 'check health with a TCP connection to this port',
  '--health-grpc <port[/service]>':
    'check health with the standard gRPC health service, e.g. 50051 or 50051/shop.Cart',
  '--no-healthcheck': "disable all health checks, including the image's",
  '--ready-cmd <command>':
    'shell command to run in the container to check readiness; a task only receives connections while it is ready',
  '--ready-http <[port]/path>': 'check readiness with an HTTP request, e.g. 8080/ready',
  '--ready-https <[port]/path>': 'check readiness with an HTTPS request',
  '--ready-tcp <port>': 'check readiness with a TCP connection to this port',
  '--ready-grpc <port[/service]>': 'check readiness with the standard gRPC health service',
  '--startup-cmd <command>':
    'shell command that must succeed once in the container before health and readiness checks begin',
  '--startup-http <[port]/path>': 'check the start with an HTTP request, e.g. 8080/started',
  '--startup-https <[port]/path>': 'check the start with an HTTPS request',
  '--startup-tcp <port>': 'check the start with a TCP connection to this port',
  '--startup-grpc <port[/service]>': 'check the start with the standard gRPC health service',
  '--replicas <n>': 'number of tasks (default 1)',
  '--autoscale <fields>':
    'let the load decide the number of tasks, e.g. min=2,max=10,cpu=60%; other fields are memory, requests (in flight per task), idle (with min=0), down-window, up-window',
  '--no-autoscale': 'turn autoscaling off, and keep the current number of tasks',
  '--max-unavailable <n|n%>':
    'disruption budget: maximum number of tasks that may be unavailable during drains, preemption and rebalancing; none = no budget',
  '--max-concurrent <n>': 'maximum number of tasks to run concurrently (default: --replicas)',
  '--schedule <cron>':
    "cron schedule for the job, e.g. '0 3 * * *' or @daily; '' = run immediately",
};

/** For the flag of `create`, and for -add and -rm of `update`. */
export interface ListHelp {
  readonly create: string;
  /** Default: as `create`. */
  readonly add?: string;
  /** Value syntax or an example, appended to `create` and `add`. Starts with its own punctuation. */
  readonly details?: string;
  readonly remove: string;
  /** Placeholder for the value of -rm. Default: that of `create`. */
  readonly key?: string;
}

export const listHelp: Readonly<Record<string, ListHelp>> = {
  '-l, --label <key=value>': {
    create: 'set a service label',
    add: 'add or update a service label',
    remove: 'remove a label by its key',
    key: '<key>',
  },
  '-e, --env <name=value>': {
    create: 'set an environment variable',
    add: 'add or update an environment variable',
    details: '; NAME alone takes its value from the current environment',
    remove: 'remove an environment variable',
    key: '<name>',
  },
  '--container-label <key=value>': {
    create: 'set a container label',
    add: 'add or update a container label',
    remove: 'remove a container label by its key',
    key: '<key>',
  },
  '--group <group>': {
    create: 'add a supplementary user group to the container',
    remove: 'remove a supplementary user group from the container',
  },
  '--cap-add <capability>': {
    create: 'add a Linux capability',
    remove: 'stop adding a Linux capability',
  },
  '--cap-drop <capability>': {
    create: 'drop a Linux capability',
    remove: 'stop dropping a Linux capability',
  },
  '--sysctl <key=value>': {
    create: 'set a sysctl option',
    add: 'add or update a sysctl option',
    remove: 'remove a sysctl option',
    key: '<key>',
  },
  '--ulimit <name=soft[:hard]>': {
    create: 'set a ulimit',
    add: 'add or update a ulimit',
    details: ', e.g. nofile=1024:4096; -1 = unlimited',
    remove: 'remove a ulimit',
    key: '<name>',
  },
  '--security-opt <option>': {
    create: 'set a security option',
    add: 'add or update a security option',
    details:
      ': no-new-privileges, non-root, seccomp=unconfined, apparmor=PROFILE|unconfined or systempaths=unconfined',
    remove: 'remove a security option by its name',
    key: '<name>',
  },
  '--device <device>': {
    create: 'add a host device to the container',
    add: 'add or update a host device',
    details: ', e.g. /dev/fuse or /dev/sda:/dev/disk:r; only on nodes that allow it',
    remove: 'remove a device by its host path',
    key: '<path>',
  },
  '--health-header <name: value>': {
    create: 'send a header with the HTTP health check',
    add: 'add or update a header of the HTTP health check',
    details: ", e.g. 'Host: shop.example'",
    remove: 'remove a header of the HTTP health check',
    key: '<name>',
  },
  '--ready-header <name: value>': {
    create: 'send a header with the HTTP readiness check',
    add: 'add or update a header of the HTTP readiness check',
    details: ", e.g. 'Host: shop.example'",
    remove: 'remove a header of the HTTP readiness check',
    key: '<name>',
  },
  '--startup-header <name: value>': {
    create: 'send a header with the HTTP startup check',
    add: 'add or update a header of the HTTP startup check',
    details: ", e.g. 'Host: shop.example'",
    remove: 'remove a header of the HTTP startup check',
    key: '<name>',
  },
  '--mount <mount>': {
    create: 'attach a volume, cluster, scratch, bind or tmpfs mount',
    add: 'add or update a volume, cluster, scratch, bind or tmpfs mount',
    details:
      ', e.g. type=bind,source=/srv,target=/data; other fields are readonly, existing, volume-nocopy, volume-size, tmpfs-size, tmpfs-mode',
    remove: 'remove a mount by its target path',
    key: '<target>',
  },
  '--secret <secret>': {
    create: 'mount a secret as a file',
    add: 'add or update a secret',
    details:
      ': NAME (mounted at /run/secrets/NAME) or source=NAME,target=PATH; other fields are uid, gid, mode (default 0444); source=NAME,env=VARIABLE sets a variable instead',
    remove: 'remove a secret',
  },
  '--config <config>': {
    create: 'mount a config as a file',
    add: 'add or update a config',
    details:
      ': NAME (mounted at /NAME) or source=NAME,target=PATH; other fields are uid, gid, mode (default 0444); source=NAME,env=VARIABLE sets a variable instead',
    remove: 'remove a config',
  },
  '-p, --publish <port>': {
    create: 'publish a port',
    add: 'add a published port',
    details:
      ', e.g. 8080:80/udp or published=8080,target=80,mode=host; other fields are protocol, ip',
    remove: 'remove a published port',
  },
  '--route <url=port>': {
    create: 'serve a port under a name, with HTTPS',
    add: 'add or replace a route',
    details:
      ': [http://]HOST[/PATH]=PORT[,OPTION...], e.g. app.example.com=8080,allow=10.0.0.0/8; options are protocol, ' +
      'strip-prefix, redirect, keep-path, permanent, request-header, response-header, basic-auth, forward-auth, ' +
      'forward-auth-header, allow, rate-limit, max-body, sticky, certificate',
    remove: 'remove a route by its URL',
    key: '<url>',
  },
  '--autoscale-schedule <fields>': {
    create: 'raise the minimum of --autoscale at certain times',
    add: 'add a scheduled minimum of --autoscale, or replace the one with the same start and time zone',
    details: ", e.g. 'start=0 8 * * 1-5,end=0 18 * * 1-5,min=5,timezone=Europe/Paris'",
    remove: 'remove a scheduled minimum by its start, or by START,timezone=ZONE',
    key: '<start>',
  },
  '--network <network>': {
    create: 'attach to a network',
    add: 'add or update a network attachment',
    details:
      ': NAME, host, none, or name=NAME,alias=ALIAS,ip=ADDRESS with one ip per slot; add the field isolated to admit only --allow-from',
    remove: 'remove a network attachment',
  },
  '--port-map <port:target>': {
    create: 'forward a port of the virtual IP to another port of the tasks',
    add: 'add or update a port mapping of the virtual IP',
    details: ': [NAME=]PORT:TARGET[/udp], with NAME for SRV records',
    remove: 'remove a port mapping of the virtual IP',
    key: '<port[/udp]>',
  },
  '--dns-name <name>': {
    create: 'give the service another name on its networks',
    add: 'add or update a name of the service',
    details:
      ': NAME, name=NAME,target=HOST, or name=NAME,type=TYPE, which is own-vip, headless or headless-all, with the optional fields task-prefix=PREFIX, slot=N and port=PORT:TARGET',
    remove: 'remove a name of the service',
  },
  '--allow-from <service>': {
    create: 'allow a service to connect to this one on isolated networks',
    remove: 'stop allowing a service to connect to this one',
  },
  '--dns <address>': {
    create: 'set a custom DNS server for external names',
    add: 'add a custom DNS server for external names',
    remove: 'remove a custom DNS server',
  },
  '--dns-search <domain>': {
    create: 'set a custom DNS search domain',
    add: 'add a custom DNS search domain',
    remove: 'remove a custom DNS search domain',
  },
  '--dns-option <option>': {
    create: 'set a DNS option',
    add: 'add a DNS option',
    details: ', e.g. ndots:2',
    remove: 'remove a DNS option',
  },
  '--host <name:address>': {
    create: 'add a host-to-IP mapping to /etc/hosts',
    remove: 'remove a host-to-IP mapping',
  },
  '--generic-resource <kind=n>': {
    create: 'reserve a user-defined resource',
    add: 'add or update a user-defined resource reservation',
    details: ", e.g. gpu=1; see 'tesserad --node-generic-resource'",
    remove: 'remove a user-defined resource reservation',
    key: '<kind>',
  },
  '--constraint <expression>': {
    create: 'add a placement constraint',
    details: ', e.g. node.labels.zone==a',
    remove: 'remove a placement constraint',
  },
  '--placement-pref <preference>': {
    create: 'add a placement preference',
    details: ', e.g. spread=node.labels.zone',
    remove: 'remove a placement preference',
  },
  '--node-selector <key=value>': {
    create: 'require a node label',
    add: 'add or update a required node label',
    details: ', e.g. disk=ssd',
    remove: 'remove a required node label by its key',
    key: '<key>',
  },
  '--node-affinity <rule>': {
    create: 'add a node affinity rule',
    add: 'add or update a node affinity rule',
    details: ", e.g. 'zone in (a,b),disk!=hdd'; a weight makes it a preference, e.g. '50:gpus>2'",
    remove: 'remove a node affinity rule',
  },
  '--toleration <taint>': {
    create: 'tolerate a taint',
    add: 'add or update a toleration',
    details: ": KEY[=VALUE][:EFFECT[:SECONDS]], e.g. disk=slow:NoExecute:60, or '*' for all taints",
    remove: 'remove a toleration',
  },
  '--affinity <rule>': {
    create: 'place tasks near other tasks',
    add: 'add or update an affinity rule',
    details: ': [WEIGHT:]TASKS@KEY, e.g. db@node.labels.zone or 50:app=web@zone',
    remove: 'remove an affinity rule',
  },
  '--anti-affinity <rule>': {
    create: 'place tasks away from other tasks',
    add: 'add or update an anti-affinity rule',
    details: ', e.g. self@node.hostname',
    remove: 'remove an anti-affinity rule',
  },
  '--spread <rule>': {
    create: 'spread tasks evenly',
    add: 'add or update a spread rule',
    details: ': KEY[:MAX_SKEW][:soft], e.g. node.labels.zone:2',
    remove: 'remove a spread rule',
  },
};
