import { ClusterError, newId } from '#lib';
import type { Ms } from '#lib';
import {
  CreateUserResponse,
  CredentialKind,
  Invitation,
  ListUsersResponse,
  RemoveDeviceResponse,
  RemoveUserResponse,
  UpdateUserResponse,
  User,
  UserDetails,
  formatInvitation,
} from '#proto';
import {
  credentialsOf,
  issueCredential,
  requireRoomForUser,
} from '../../access/auth/credentials.ts';
import { checkedGrants, checkedLife, findAmong } from '../../access/auth/requests.ts';
import { redactCredential, requireName } from '../../access/auth/requests.ts';
import { grantsOfUser, requireSubject, withEffectiveGrants } from '../../access/auth/subject.ts';
import type { ReadTransaction, WriteTransaction } from '../../store/types.ts';
import { managerAddresses } from '../cluster/manager-status.ts';
import { committed } from '../committed.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';
import { pageOf } from '../pages.ts';

type UserHandlers = Pick<
  ControlHandlers,
  | 'createUser'
  | 'listUsers'
  | 'getUser'
  | 'updateUser'
  | 'removeUser'
  | 'inviteUser'
  | 'removeDevice'
>;

const invitationDays = { default: 1, max: 30 } as const;

function findUser(tx: ReadTransaction, ref: string): User {
  return findAmong('user', tx.list('user'), ref, 'user ls');
}

/** FAILED_PRECONDITION for users of single sign-on. */
function findLocalUser(tx: ReadTransaction, ref: string): User {
  const user = findUser(tx, ref);
  if (user.issuer === '') return user;
  throw new ClusterError(
    'FAILED_PRECONDITION',
    `user ${user.name} logs in with single sign-on, and has the roles of their groups: change those at ${user.issuer}`,
  );
}

/** People, their invitations and their devices. */
export function userHandlers(options: ControlOptions): UserHandlers {
  const { store, clock, random, log } = options;

  /** A user has at most one open invitation, so that a new one also withdraws one that went astray. */
  function invite(tx: WriteTransaction, userId: string, lifeMs: Ms): Invitation {
    const kind = CredentialKind.INVITATION;
    const expiresAtMs = clock.now() + checkedLife(lifeMs, invitationDays);
    for (const old of credentialsOf(tx, userId))
      if (old.kind === kind) tx.remove('credential', old.id);
    const issued = issueCredential(tx, { kind, userId, expiresAtMs }, random, clock.now());
    const text = formatInvitation({
      ...issued,
      managers: managerAddresses(tx, options.managerStatus()),
    });
    return Invitation.create({ text, expiresAtMs });
  }

  function summaryOf(tx: ReadTransaction, user: User): UserDetails {
    const devices = credentialsOf(tx, user.id).filter(
      ({ kind, expiresAtMs }) => kind === CredentialKind.DEVICE && expiresAtMs > clock.now(),
    );
    return UserDetails.create({
      user: { ...user, grants: grantsOfUser(tx, user) },
      deviceCount: devices.length,
    });
  }

  return {
    async createUser(request, { caller }) {
      const { name } = request;
      requireName('user', name);
      const id = newId(random);
      const result = await store.update((tx) => {
        const grants = checkedGrants(
          request.grants,
          requireSubject(tx, caller, clock.now()).grants,
        );
        if (tx.byName('user', name) !== undefined)
          throw new ClusterError(
            'ALREADY_EXISTS',
            `user ${name} already exists: 'tsctl user invite ${name}' prints a new invitation`,
          );
        requireRoomForUser(tx);
        tx.create('user', User.create({ id, name, grants }));
        return invite(tx, id, request.invitationLifeMs);
      });
      log.info('user created', { user: name });
      const user = committed(result, 'user', id);
      return CreateUserResponse.create({ user, invitation: result.value });
    },

    async listUsers({ afterId }, { signal }) {
      await store.readBarrier(signal);
      const { items, nextAfterId } = store.view((tx) =>
        pageOf(
          tx.list('user', afterId),
          (user) => summaryOf(tx, user),
          (details) => UserDetails.encode(details),
        ),
      );
      return ListUsersResponse.create({ users: items, nextAfterId });
    },

    async getUser({ ref }, { signal }) {
      await store.readBarrier(signal);
      return store.view((tx) => {
        const user = findUser(tx, ref);
        const credentials = credentialsOf(tx, user.id).map((one) =>
          redactCredential(withEffectiveGrants(tx, one)),
        );
        return { ...summaryOf(tx, user), credentials };
      });
    },

    async updateUser(request, { caller }) {
      const result = await store.update((tx) => {
        const grants = checkedGrants(
          request.grants,
          requireSubject(tx, caller, clock.now()).grants,
        );
        const user = findLocalUser(tx, request.ref);
        if (request.version !== 0 && request.version !== user.meta?.version)
          throw new ClusterError(
            'STALE_VERSION',
            `user ${user.name} was changed in the meantime: try again`,
          );
        tx.update('user', { ...user, grants });
        return user;
      });
      log.info('user updated', { user: result.value.name });
      return UpdateUserResponse.create({ user: committed(result, 'user', result.value.id) });
    },

    async removeUser({ ref }) {
      const { value } = await store.update((tx) => {
        const { id, name } = findUser(tx, ref);
        const credentials = credentialsOf(tx, id);
        for (const credential of credentials) tx.remove('credential', credential.id);
        tx.remove('user', id);
        return { name, tokens: credentials.filter(({ kind }) => kind === CredentialKind.TOKEN) };
      });
      log.info('user removed', { user: value.name });
      return RemoveUserResponse.create({ tokens: value.tokens.map(({ name }) => name) });
    },

    async inviteUser({ ref, invitationLifeMs }) {
      const result = await store.update((tx) =>
        invite(tx, findLocalUser(tx, ref).id, invitationLifeMs),
      );
      return result.value;
    },

    async removeDevice({ ref, device }) {
      await store.update((tx) => {
        const { id, name } = findUser(tx, ref);
        const devices = credentialsOf(tx, id).filter(({ kind }) => kind !== CredentialKind.TOKEN);
        const found = findAmong('device', devices, device, `user inspect --pretty ${name}`);
        tx.remove('credential', found.id);
      });
      return RemoveDeviceResponse.create();
    },
  };
}
