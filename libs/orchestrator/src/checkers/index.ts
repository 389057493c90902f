export { checkUniqueAllocations } from './unique-allocations.ts';
export { SlotExclusivityChecker } from './slot-exclusivity.ts';
export { checkTaskTransitions } from './task-transitions.ts';
export { UpdateParallelismChecker } from './update-parallelism.ts';
export { convergenceProblem } from './convergence.ts';
export { findAddressLeak } from './address-leaks.ts';
export { Violation } from './violation.ts';
export {
  desiredStateOf,
  isKept,
  isLost,
  isShownReady,
  isShownRunning,
  isWanted,
  meetsConstraints,
} from './observations.ts';
export { pendingStageOf, taskSetOf } from './task-sets.ts';
