/**
 * Users, their devices, and tokens: who a caller is and which grants it holds. What a grant allows is decided in
 * manager/access/roles. Owns the tables `user` and `credential`.
 */
export { Authenticator } from './authenticator.ts';
export { invalidCredential, subjectOf } from './subject.ts';
export type { Subject } from './subject.ts';
