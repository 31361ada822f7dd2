/** The rules for floating addresses. Pure. */
import type { FloatingAddress } from '#proto';
import { addressStatus } from '../../../ingress/addresses/index.ts';
import type { ReadTransaction } from '../../../store/types.ts';
import { namesText } from './verdict.ts';
import type { Verdicts } from './verdict.ts';

export function judgeAddress(tx: ReadTransaction, address: FloatingAddress): Verdicts {
  const { holders, problem } = addressStatus(tx, address);
  const text = address.spec?.address ?? '';
  const remedy = `see 'tsctl address inspect --pretty ${text}'`;
  if (holders.length === 0) {
    const summary = `no node holds the floating address ${text}`;
    return {
      'address-not-held': { condition: { isCritical: true, summary, cause: problem, remedy } },
    };
  }
  if (holders.length > 1) {
    const condition = {
      summary: `several nodes hold the floating address ${text}`,
      cause: `${namesText(holders)} do not hear each other`,
      remedy: 'let IP protocol 112 (VRRP) pass between them, in their firewalls and in the network',
    };
    return { 'address-held-twice': { condition } };
  }
  if (problem === '') return {};
  const summary = `the floating address ${text} cannot be moved`;
  return { 'address-provider-failing': { condition: { summary, cause: problem, remedy } } };
}
