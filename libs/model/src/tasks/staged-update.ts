// The console imports this module, so it must not load zod.
import type { Service, ServiceSpec, StagedUpdate } from '../services/service.ts';
import type { Task } from './task.ts';

type Staged = Pick<Service, 'specVersion' | 'stagedUpdate'>;

/** The share of all requests, in percent. */
export const FULL_WEIGHT = 100;

/** Returns the record of a canary or blue-green update whose new revision is not live yet. */
export function activeStageOf({ stagedUpdate, specVersion }: Staged): StagedUpdate | undefined {
  return stagedUpdate?.specVersion === specVersion && stagedUpdate.weight < FULL_WEIGHT
    ? stagedUpdate
    : undefined;
}

/**
 * `trial`: a task of the new revision, which gets only its share of the proxy's requests. `spare`: a task of a replaced or
 * aborted revision, which gets traffic only if no other task is left.
 */
export type TaskRole = 'trial' | 'spare';

/** Returns the role of a task that is outside the live set of its service. */
export function taskRoleOf(
  service: Staged,
  { specVersion }: Pick<Task, 'specVersion'>,
): TaskRole | undefined {
  const stage = service.stagedUpdate;
  if (stage === undefined) {
    return undefined;
  }
  if (specVersion === activeStageOf(service)?.specVersion) {
    return 'trial';
  }
  const isAborted =
    stage.weight < FULL_WEIGHT && specVersion >= stage.firstVersion && specVersion <= stage.specVersion;
  return isAborted || specVersion < stage.liveVersion ? 'spare' : undefined;
}

/** Returns the tasks that have no role. */
export function liveTasksOf<T extends Pick<Task, 'specVersion'>>(
  service: Staged,
  tasks: readonly T[],
): readonly T[] {
  return service.stagedUpdate === undefined
    ? tasks
    : tasks.filter((task) => taskRoleOf(service, task) === undefined);
}

const replicasIn = ({ mode }: ServiceSpec): number => (mode.type === 'replicated' ? mode.replicas : 0);

/** Returns the number of new tasks that a step needs. */
export const trialReplicasOf = (spec: ServiceSpec, { target }: Pick<StagedUpdate, 'target'>): number =>
  Math.ceil((replicasIn(spec) * target) / FULL_WEIGHT);

/** Returns the size of the live set during a staged update. A lower count of the new revision applies after the switch. */
export const liveReplicasOf = ({ spec, lastGood }: Pick<Service, 'spec' | 'lastGood'>): number =>
  Math.max(replicasIn(spec), replicasIn(lastGood?.spec ?? spec));
