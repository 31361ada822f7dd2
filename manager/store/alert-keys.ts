/** Index keys of alerts. */
import { AlertState } from '#proto';
import type { Alert } from '#proto';

/** The object that an alert is about, as `TYPE/ID`. */
export const subjectOf = ({ object }: Alert): string => `${object?.type}/${object?.id}`;

/** Only firing alerts are indexed. */
export const firingSubjectOf = (alert: Alert): string =>
  alert.state === AlertState.FIRING ? subjectOf(alert) : '';

/** Never empty, so that silences outside stacks are indexed too. */
export const silenceKeyOf = ({ stack }: { readonly stack: string }): string => `/${stack}`;
