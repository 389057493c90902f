export { Violation } from '@skep/orchestrator/checkers';
export { RAFT_PLANTS, SWARM_PLANTS, type RaftPlant, type SwarmPlant } from './core/plants.ts';
export type { RaftRun } from './raft/raft-run.ts';
export { RaftWorld } from './raft/raft-world.ts';
export { drawScenario, type Scenario } from './raft/scenario.ts';
