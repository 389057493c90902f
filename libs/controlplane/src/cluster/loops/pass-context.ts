import type { AddressAllocator } from '@skep/orchestrator';

import type { WakeTimes } from './wake-times.ts';
import type { WorkQueue } from './work-queue.ts';

export interface PassContext {
  /** The maximum number of new tasks per pass, so that a huge service does not starve the others. */
  readonly createMax: number;
  readonly monotonicMs: number;
  readonly work: WorkQueue;
  readonly wakeTimes: WakeTimes;
  readonly allocator: AddressAllocator;
  readonly newId: () => string;
  /** Called for each allocation failure. */
  readonly onProblem: (problem: {
    readonly kind: string;
    readonly id: string;
    readonly message: string;
  }) => void;
}
