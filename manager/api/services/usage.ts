import { usageHistory } from '../../monitoring/usage/index.ts';
import type { ControlHandlers, ControlOptions } from '../options.ts';

export function usageHandlers(options: ControlOptions): Pick<ControlHandlers, 'getUsageHistory'> {
  return {
    async getUsageHistory(request, { signal }) {
      await options.store.readBarrier(signal);
      return usageHistory(options, request, signal);
    },
  };
}
