import type { Service, ServiceSpec, Task } from '@skep/model';
import { activeStageOf, liveReplicasOf, taskRoleOf, trialReplicasOf } from '@skep/model/staged-update';

import { fallbackOf } from '../../core/revisions/revisions.ts';
import { type TaskSet } from '../../core/slots/task-plan.ts';

/** The tasks of a service with a staged update. Each set has its own slots, so a slot number can occur in all three. */
export interface TaskSets {
  readonly live: TaskSet;
  /** Present until the switch. */
  readonly trial: TaskSet | undefined;
  readonly spare: readonly Task[];
}

const withCount = (spec: ServiceSpec, replicas: number): ServiceSpec => ({
  ...spec,
  mode: { type: 'replicated', replicas },
});

export function taskSetsOf(service: Service, tasks: readonly Task[]): TaskSets {
  const byRole = Map.groupBy(tasks, (task) => taskRoleOf(service, task));
  const [live = [], trial = [], spare = []] = [undefined, 'trial' as const, 'spare' as const].map((role) =>
    byRole.get(role),
  );
  const stage = activeStageOf(service);
  const good = fallbackOf(service);
  if (stage === undefined || good === undefined) {
    return { live: { service, tasks: [...live, ...trial] }, trial: undefined, spare };
  }
  return {
    live: { service: { ...good, spec: withCount(good.spec, liveReplicasOf(service)) }, tasks: live },
    trial: {
      service: {
        ...service,
        spec: withCount(service.spec, trialReplicasOf(service.spec, stage)),
        lastGood: undefined,
      },
      tasks: trial,
    },
    spare,
  };
}

/** Returns the sets that have slots. A spare task is never replaced or adopted. */
export function seatedSetsOf(service: Service, tasks: readonly Task[]): TaskSet[] {
  const { live, trial } = taskSetsOf(service, tasks);
  return trial === undefined ? [live] : [live, trial];
}
