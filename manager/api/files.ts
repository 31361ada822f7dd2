/** Secrets and configs: create, read, rotate, remove. */
import { ClusterError, newId } from '#lib';
import {
  CreateConfigResponse,
  CreateSecretResponse,
  FileUser,
  GetConfigResponse,
  GetSecretResponse,
  ListConfigsResponse,
  ListSecretsResponse,
  RemoveConfigResponse,
  RemoveSecretResponse,
  RotateConfigResponse,
  RotateSecretResponse,
  Secret,
  ShowSecretResponse,
  UpdateFileResponse,
  redactedText,
} from '#proto';
import type { SecretSpec, Service, UpdateFileRequest } from '#proto';
import { checkedFile } from '#spec/validation';
import type { ReadTransaction } from '../store/types.ts';
import { requireStillUsable } from '../ingress/certificates/own-certificates-io.ts';
import { committed } from './committed.ts';
import { requireUnusedFile, servicesWith, userOf } from '../workloads/secrets/file-users.ts';
import type { ControlHandlers, ControlOptions } from './options.ts';
import { pageOf } from './pages.ts';
import type { Page } from './pages.ts';
import { redactFile } from '../base/objects/redact.ts';
import { findFile } from '../base/objects/refs.ts';
import type { FileKind } from '../base/objects/refs.ts';
import {
  createFile,
  relabelFile,
  rotateFile,
  useRevision,
} from '../workloads/secrets/write-file.ts';
import type { File } from '../workloads/secrets/write-file.ts';

type FileHandlers = Pick<
  ControlHandlers,
  | 'createSecret'
  | 'listSecrets'
  | 'getSecret'
  | 'showSecret'
  | 'updateSecretLabels'
  | 'rotateSecret'
  | 'removeSecret'
  | 'createConfig'
  | 'listConfigs'
  | 'getConfig'
  | 'updateConfigLabels'
  | 'rotateConfig'
  | 'removeConfig'
>;

interface FileOperations {
  create(spec: SecretSpec | undefined, data: Uint8Array): Promise<File>;
  list(afterId: string, signal: AbortSignal): Promise<Page<File>>;
  get(
    ref: string,
    signal: AbortSignal,
  ): Promise<{ readonly file: File; readonly users: FileUser[] }>;
  relabel(request: UpdateFileRequest): Promise<UpdateFileResponse>;
  rotate(
    ref: string,
    data: Uint8Array,
  ): Promise<{ readonly file: File; readonly users: FileUser[] }>;
  remove(ref: string): Promise<string>;
}

function operations(kind: FileKind, { store, random, log }: ControlOptions): FileOperations {
  const usersOf = (tx: ReadTransaction, name: string, services: readonly Service[]): FileUser[] =>
    services.map((service) => userOf(tx, kind, name, service));
  return {
    async create(given, data) {
      const spec = checkedFile(kind, given, data);
      const result = await store.update((tx) => {
        if (tx.byName(kind, spec.name) !== undefined)
          throw new ClusterError(
            'ALREADY_EXISTS',
            `${kind} ${spec.name} already exists: replace its content with 'tsctl ${kind} rotate ${spec.name} FILE'`,
          );
        return createFile(tx, kind, { id: newId(random), spec, data });
      });
      log.info(`${kind} created`, { id: result.value, name: spec.name });
      return redactFile(committed(result, kind, result.value));
    },

    async list(afterId, signal) {
      await store.readBarrier(signal);
      return pageOf(
        store.readSnapshot().list(kind, afterId),
        (file) => (file.isReplaced ? undefined : redactFile(file)),
        (file) => Secret.encode(file),
      );
    },

    async get(ref, signal) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const file = findFile(tx, kind, ref);
        const name = file.spec?.name ?? '';
        return { file, users: usersOf(tx, name, servicesWith(tx, kind, name)) };
      });
    },

    async relabel(request) {
      const { value } = await store.update((tx) => relabelFile(tx, kind, request));
      if (!value.hasExpectedData)
        throw new ClusterError(
          'FAILED_PRECONDITION',
          `only updates to Labels are allowed: give the new data another name, or run 'tsctl ${kind} rotate ${value.name} FILE'`,
        );
      log.info(`${kind} updated`, { name: value.name });
      return UpdateFileResponse.create();
    },

    async rotate(ref, data) {
      const result = await store.update((tx) => {
        const id = rotateFile(tx, kind, ref, data, random);
        if (kind === 'secret') requireStillUsable(tx, tx.get(kind, id)?.spec?.name ?? '');
        return id;
      });
      const file = committed(result, kind, result.value);
      const name = file.spec?.name ?? '';
      const services = store.view((tx) => servicesWith(tx, kind, name));
      await store.batch(services, (tx, { id }) => useRevision(tx, kind, id, file));
      log.info(`${kind} rotated`, { id: file.id, name, services: services.length });
      const users = store.view((tx) => usersOf(tx, name, servicesWith(tx, kind, name)));
      return { file: redactFile(file), users };
    },

    async remove(ref) {
      const { value: id } = await store.update((tx) => {
        const file = findFile(tx, kind, ref);
        requireUnusedFile(tx, kind, file);
        tx.remove(kind, file.id);
        return file.id;
      });
      log.info(`${kind} removed`, { id });
      return id;
    },
  };
}

export function fileHandlers(options: ControlOptions): FileHandlers {
  const secrets = operations('secret', options);
  const configs = operations('config', options);
  return {
    async createSecret({ spec, data }) {
      return CreateSecretResponse.create({ secret: await secrets.create(spec, data) });
    },
    async listSecrets({ afterId }, { signal }) {
      const { items, nextAfterId } = await secrets.list(afterId, signal);
      return ListSecretsResponse.create({ secrets: items, nextAfterId });
    },
    async getSecret({ ref }, { signal }) {
      const { file, users } = await secrets.get(ref, signal);
      return GetSecretResponse.create({ secret: redactFile(file), users });
    },
    async showSecret({ ref }, { signal }) {
      const { file: secret } = await secrets.get(ref, signal);
      // The caller's store has this in place of the data of another stack, and no secret may contain it.
      if (new TextDecoder().decode(secret.data) === redactedText)
        throw new ClusterError(
          'PERMISSION_DENIED',
          `showing secret ${secret.spec?.name ?? ''} needs the role deployer for its stack: ask an admin of the cluster`,
          { details: { role: 'deployer' } },
        );
      return ShowSecretResponse.create({ secret });
    },
    updateSecretLabels: (request) => secrets.relabel(request),
    async rotateSecret({ ref, data }) {
      const { file, users } = await secrets.rotate(ref, data);
      return RotateSecretResponse.create({ secret: file, users });
    },
    async removeSecret({ ref }) {
      return RemoveSecretResponse.create({ id: await secrets.remove(ref) });
    },
    async createConfig({ spec, data }) {
      return CreateConfigResponse.create({ config: await configs.create(spec, data) });
    },
    async listConfigs({ afterId }, { signal }) {
      const { items, nextAfterId } = await configs.list(afterId, signal);
      return ListConfigsResponse.create({ configs: items, nextAfterId });
    },
    async getConfig({ ref }, { signal }) {
      const { file: config, users } = await configs.get(ref, signal);
      return GetConfigResponse.create({ config, users });
    },
    updateConfigLabels: (request) => configs.relabel(request),
    async rotateConfig({ ref, data }) {
      const { file, users } = await configs.rotate(ref, data);
      return RotateConfigResponse.create({ config: file, users });
    },
    async removeConfig({ ref }) {
      return RemoveConfigResponse.create({ id: await configs.remove(ref) });
    },
  };
}
