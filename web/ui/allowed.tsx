import type { ComponentChildren, JSX } from 'preact';
import { ClusterError } from '#lib';
import { unanswered } from '../api/index.ts';
import type { Verdict } from '../api/index.ts';
import { Failure, Loading } from './states.tsx';

/** A part of a view that not every role may use. It makes no call that would be refused, and so audited. */
export function Allowed(props: {
  readonly verdict: Verdict;
  readonly children: ComponentChildren;
}): JSX.Element {
  if (props.verdict === unanswered) return <Loading />;
  if (props.verdict.isAllowed) return <>{props.children}</>;
  return <Failure error={new ClusterError('PERMISSION_DENIED', props.verdict.reason)} />;
}
