/** Limits on user input; anything above them is INVALID_SPEC. */
export const limits = {
  nameLengthMax: 63,
  replicasMax: 100_000,
  /** Containers and init containers of one task together. */
  containersMax: 16,
  /** Post-start hooks per container; the same limit applies to pre-stop hooks. */
  hooksMax: 16,
  labelsMax: 256,
  labelKeyLengthMax: 256,
  labelValueLengthMax: 4096,
  /** Name and value of a container's label together; containerd's own limit. */
  containerLabelBytesMax: 4096,
  envMax: 1000,
  /** One NAME=VALUE, bytes; the kernel's own limit for one string is 128 KiB. */
  envBytesMax: 131_072,
  argsMax: 1000,
  argBytesMax: 131_072,
  /** Stored with every container. */
  healthCommandBytesMax: 32_768,
  /** Health check intervals and timeouts: one day. */
  healthDurationMsMax: 86_400_000,
  mountsMax: 64,
  pathLengthMax: 4096,
  portsMax: 1_000,
  constraintsMax: 64,
  preferencesMax: 16,
  groupsMax: 64,
  capabilitiesMax: 64,
  sysctlsMax: 64,
  devicesMax: 64,
  platformsMax: 16,
  taintsMax: 64,
  tolerationsMax: 64,
  /** Terms of an affinity, expressions of a term, values of an expression, labels of a selector. */
  affinityTermsMax: 64,
  expressionsMax: 64,
  expressionValuesMax: 256,
  imageLengthMax: 512,
  authLengthMax: 16_384,
  registryLoginsMax: 64,
  logDrainsMax: 8,
  /** Address, headers and CA certificates of one drain, which every node receives. */
  logDrainBytesMax: 16_384,
  /** All registry credentials of the cluster, encoded: every agent gets them in one message. */
  registryLoginsBytesMax: 262_144,
  cpuNanoMin: 1_000_000,
  /** 4096 CPUs. */
  cpuNanoMax: 4_096_000_000_000,
  memoryBytesMin: 4 << 20,
  pidsMax: 4_194_304,
  /** Delays, windows and grace periods: a year. */
  durationMsMax: 31_536_000_000,
  networksMax: 5_000,
  volumesMax: 20_000,
  /** Secrets per container; the same limit applies to configs. */
  filesMax: 256,
  fileNameLengthMax: 64,
  secretBytesMax: 512_000,
  configBytesMax: 1_024_000,
  /** Secrets per cluster, including earlier revisions; the same limit applies to configs. */
  clusterFilesMax: 5_000,
  /** Total size of all secrets, and of all configs: a node may need them all, and its agent saves them in one file. */
  clusterFileBytesMax: 24 << 20,
  poolsMax: 16,
  /** Networks per service; a service's aliases and fixed addresses per network. */
  attachmentsMax: 16,
  aliasesMax: 16,
  fixedAddressesMax: 256,
  nameserversMax: 8,
  searchDomainsMax: 32,
  dnsOptionsMax: 32,
  hostsMax: 256,
  allowFromMax: 64,
  policiesMax: 64,
  /** Pairs of a peer and a port in all network policies of a service; each is a rule that packets pass. */
  policyRulesMax: 1_024,
  dnsNamesMax: 32,
  mappedPortsMax: 128,
  /** Per service. */
  routesMax: 1_000,
  routePathLengthMax: 1024,
  /** A URL; all request headers of a route together, and all its response headers. They must fit the proxy's buffer. */
  routeTextLengthMax: 4096,
  routeHeadersMax: 64,
  routeAddressesMax: 1_000,
  /** Of a rate limit. */
  routeRequestsMax: 1_000_000_000,
  routePeriodMsMax: 86_400_000,
  dependenciesMax: 64,
  attemptsMax: 1_000_000,
  /** Applies to the cron expression and to the time zone. */
  scheduleLengthMax: 256,
  /** Completed runs kept per scheduled job; the same limit applies to failed runs. */
  runsKeptMax: 100,
  stackServicesMax: 200,
  /** Per stack, for each of networks, volumes, secrets and configs. */
  stackObjectsMax: 200,
  /** Total size of a stack's secrets and configs: they are written in one transaction. */
  stackFileBytesMax: 1_200_000,
  /** A whole service spec, encoded, bytes: every task has its own copy. */
  specBytesMax: 262_144,
} as const;

export const portMax = 65_535;
/** User and group ids of files. */
export const idMax = 0xffff_fffe;

/** The highest priority a user may set; higher ones are reserved for the system. */
export const userPriorityMax = 1_000_000_000;

/** Maximum weight of a score; 0 disables it. */
export const weightMax = 100;
