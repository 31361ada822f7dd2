/** How the fields of workloads, and of the objects that they use, are converted. */
import { podTables } from '../pod/support.ts';
import { idle, ignored, refused, translated, yes } from '../support.ts';
import type { SupportTable, SupportTables } from '../support.ts';

const controller: SupportTable = {
  'spec.template': yes,
  'spec.selector': idle('a service knows its tasks'),
  'spec.minReadySeconds': translated('the delay between the steps of an update'),
};
const replicated: SupportTable = { ...controller, 'spec.replicas': yes };
const history: SupportTable = { 'spec.revisionHistoryLimit': idle('ten revisions are kept') };

const job: SupportTable = {
  template: yes,
  completions: translated('the number of tasks to complete; the default is `parallelism`'),
  parallelism: yes,
  completionMode: yes,
  backoffLimit: yes,
  activeDeadlineSeconds: yes,
  ttlSecondsAfterFinished: yes,
  suspend: translated('a job without tasks'),
  selector: idle(),
  manualSelector: idle(),
  podReplacementPolicy: idle('a task is replaced when it has ended'),
  podFailurePolicy: ignored('every failure counts towards backoffLimit'),
  successPolicy: refused('a job is complete when all its tasks are'),
  backoffLimitPerIndex: ignored('backoffLimit applies to all tasks together'),
  maxFailedIndexes: ignored('backoffLimit applies to all tasks together'),
  managedBy: refused('there are no other controllers', 'kubernetes.io/job-controller'),
};

const noCopies = refused(
  "a claim starts empty: make the volume with 'tsctl volume clone', and name it in claimName",
);
const noDevices = refused('volumes are directories', 'Filesystem');
const claim: SupportTable = {
  accessModes: translated(
    'without `ReadWriteMany`, an update stops the old task before it starts the new one',
  ),
  resources: ignored(
    "without the class tessera-btrfs, tessera-ext4 or tessera-shared, a volume may use all free space of its node's disk",
  ),
  storageClassName: ignored(
    'with any class but tessera-btrfs, tessera-ext4 and tessera-shared, the volume is a folder',
  ),
  volumeAttributesClassName: ignored('the storage class and annotations decide the kind of volume'),
  volumeName: translated('the storage of a PersistentVolume in the manifests'),
  selector: translated('the storage of a PersistentVolume in the manifests'),
  volumeMode: noDevices,
  dataSource: noCopies,
  dataSourceRef: noCopies,
};

const neverDeleted = ignored(
  "volumes stay until you delete them, as with 'tsctl volume rm'",
  'Retain',
);
const fixedRate = ignored(
  'within 15 seconds, the count may double or grow by 4, and may fall to any number',
);
const scaling = (key: string): SupportTable => ({
  [`spec.behavior.${key}.stabilizationWindowSeconds`]: yes,
  [`spec.behavior.${key}.policies`]: fixedRate,
  [`spec.behavior.${key}.selectPolicy`]: { ...fixedRate, except: ['Max'] },
  [`spec.behavior.${key}.tolerance`]: ignored('the tolerance is 10%', '0.1', '100m'),
});

export const workloadTables: SupportTables = {
  Deployment: {
    ...replicated,
    ...history,
    'spec.strategy': translated(
      'start-first, unless the pods write to a volume of their own or use ports of the host',
    ),
    'spec.progressDeadlineSeconds': translated(
      'the start timeout of an update, after which the deployment is rolled back; the default is none',
    ),
    'spec.paused': refused("pause an update with 'tsctl service update --pause'", 'false'),
  },
  ReplicaSet: replicated,
  ReplicationController: replicated,
  StatefulSet: {
    ...replicated,
    ...history,
    'spec.serviceName': yes,
    'spec.podManagementPolicy': yes,
    'spec.volumeClaimTemplates': translated(
      'a cluster volume for each pod, `STACK_TEMPLATE-NAME-0` and so on',
    ),
    'spec.volumeClaimTemplates[].apiVersion': idle(),
    'spec.volumeClaimTemplates[].kind': idle(),
    'spec.volumeClaimTemplates[].metadata': idle(),
    'spec.volumeClaimTemplates[].status': idle(),
    'spec.persistentVolumeClaimRetentionPolicy.whenDeleted': neverDeleted,
    'spec.persistentVolumeClaimRetentionPolicy.whenScaled': neverDeleted,
    'spec.updateStrategy': translated('a rolling update from the last pod, also for `OnDelete`'),
    'spec.updateStrategy.rollingUpdate.partition': yes,
    'spec.ordinals.start': refused('pods are counted from 0', '0'),
  },
  DaemonSet: {
    ...controller,
    ...history,
    'spec.updateStrategy': translated(
      'a rolling update, also for `OnDelete`; a percentage means one node',
    ),
  },
  Job: { spec: translated('a job, which runs again only if it changes') },
  CronJob: {
    'spec.schedule': yes,
    'spec.timeZone': translated('the default is UTC'),
    'spec.concurrencyPolicy': yes,
    'spec.startingDeadlineSeconds': yes,
    'spec.suspend': yes,
    'spec.successfulJobsHistoryLimit': yes,
    'spec.failedJobsHistoryLimit': yes,
    'spec.jobTemplate.spec': yes,
    'spec.jobTemplate.metadata': idle(),
  },
  job,
  Pod: { spec: translated('a service with one task, which is replaced if its node is lost') },
  ...podTables,
  ConfigMap: {
    data: translated('a config for each key, `STACK_NAME.KEY`'),
    binaryData: yes,
    immutable: idle(),
  },
  Secret: {
    data: translated('a secret for each key, `STACK_NAME.KEY`'),
    stringData: yes,
    type: yes,
    immutable: idle(),
  },
  PersistentVolumeClaim: { spec: translated('the cluster volume `STACK_NAME`') },
  claim,
  PersistentVolume: {
    'spec.nfs': translated('the options of the volume of its claim'),
    'spec.hostPath': translated('the options of the volume of its claim'),
    'spec.mountOptions': translated('for `nfs`'),
    'spec.claimRef': idle('only chooses the claim'),
    'spec.capacity': idle('only chooses the claim'),
    'spec.accessModes': idle('only chooses the claim'),
    'spec.storageClassName': idle('only chooses the claim'),
    'spec.persistentVolumeReclaimPolicy': idle('its files are never deleted'),
    'spec.volumeMode': noDevices,
    'spec.nodeAffinity': refused('give the pods a nodeSelector instead'),
  },
  HorizontalPodAutoscaler: {
    'spec.scaleTargetRef': yes,
    'spec.scaleTargetRef.apiVersion': idle(),
    'spec.minReplicas': yes,
    'spec.maxReplicas': yes,
    'spec.targetCPUUtilizationPercentage': yes,
    'spec.metrics': translated(
      'targets for `cpu` and `memory`; other metrics are ignored, with a note',
    ),
    ...scaling('scaleUp'),
    ...scaling('scaleDown'),
  },
  PodDisruptionBudget: {
    'spec.selector': yes,
    'spec.maxUnavailable': yes,
    'spec.minAvailable': translated('the difference to the replicas in the manifests'),
    'spec.unhealthyPodEvictionPolicy': idle(),
  },
  PriorityClass: {
    value: idle('only gives pods in the same manifests their priority'),
    globalDefault: idle(),
    preemptionPolicy: idle(),
    description: idle(),
  },
};
