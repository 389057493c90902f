import { TASK_ID_LABEL } from '../../engine/api/task-label.ts';
import type { Engine } from '../../engine/engine.ts';
import { isWithin, sourcesOf } from '../../engine/volume/copies/copy-names.ts';

const STOP_TIMEOUT_SECONDS = 5;

/**
 * Runs `work` while no container uses the volumes. Standalone containers are started again afterwards, and the
 * orchestrator replaces the tasks.
 */
export async function withContainersStopped(
  { containers, volumes }: Pick<Engine, 'containers' | 'volumes'>,
  names: readonly string[],
  work: () => Promise<void>,
): Promise<void> {
  const standalone: string[] = [];
  try {
    await volumes.gate.block(names, new AbortController().signal, async () => {
      const users = (await containers.list()).filter(({ mounts }) =>
        sourcesOf(mounts).some((source) => names.some((name) => isWithin(source, name))),
      );
      standalone.push(
        ...users.filter(({ labels }) => labels[TASK_ID_LABEL] === undefined).map(({ id }) => id),
      );
      await Promise.all(users.map(({ id }) => containers.stop(id, { timeoutSeconds: STOP_TIMEOUT_SECONDS })));
      await work();
    });
  } finally {
    await Promise.allSettled(standalone.map((id) => containers.start(id)));
  }
}
