export { checkUniqueAllocations } from './anytime-nothing-given-twice.ts';
export { SlotExclusivityChecker } from './anytime-slot-runs-one.ts';
export { checkTaskTransitions } from './anytime-task-only-moves-on.ts';
export { UpdateParallelismChecker } from './anytime-update-policy-holds.ts';
export { convergenceProblem } from './eventually-services-converge.ts';
export { findAddressLeak } from './finally-addresses-are-held.ts';
export { Violation } from './violation.ts';
