// Entry point for the simulator, which supplies the engine, connections, timers and store.
export { applyAssignments, emptyAssignmentState, type AssignmentState } from './state/assignment-state.ts';
export type { DialManager } from '../cluster/manager-client.ts';
export { TASK_ID_LABEL } from '../engine/api/task-label.ts';
export type { WorkerStorage, WorkerOptions, WorkerRuntime } from './worker-options.ts';
export type { LeaseGuard } from './lease/lease-guard.ts';
export { Worker } from './worker.ts';
export { DataPathProbe } from '../network/probe/data-path-probe.ts';
export { decodeProbe, type Probe } from '../network/probe/probe-frame.ts';
export type { ProbeLink } from '../network/probe/probe-socket.ts';
export { nodeMac } from '../network/state/naming.ts';
