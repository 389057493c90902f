// The worker as a simulation runs it: on an engine, connections, timers and a memory of its own.
export { applyAssignments, emptyAssignmentState, type AssignmentState } from './assignment-state.ts';
export type { DialManager } from './manager-client.ts';
export { TASK_ID_LABEL } from './task-container.ts';
export type { WorkerMemory, WorkerOptions, WorkerRuntime } from './worker-options.ts';
export { Worker } from './worker.ts';
