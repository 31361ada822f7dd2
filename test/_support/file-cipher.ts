import { FileKey } from '#manager/trust/keys/keyring-io';

/** Encrypts the agent's files in tests. */
export const testCipher = new FileKey(new Uint8Array(32).fill(7));
