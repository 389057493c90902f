import { hasFailed, isActive, type Slot } from '@skep/reasons';

import type { TaskRow } from '../../../live/rows.ts';

export interface SlotRow {
  readonly key: string;
  /** The task that serves the slot, or else its latest task. */
  readonly task: TaskRow;
  /** A newer task of the current spec that has not replaced `task`, because it failed or is still starting. */
  readonly attempt: TaskRow | undefined;
  /** The other tasks, newest first. */
  readonly history: readonly TaskRow[];
}

const tasksOf = ({ current, history }: Slot) => (current === undefined ? history : [current, ...history]);

/** With `mayComplete`, exit code 0 is not a failure. */
export function slotRows(
  slots: readonly Slot[],
  specVersion: number,
  mayComplete = false,
): readonly SlotRow[] {
  return slots.flatMap((slot) => {
    const tasks = tasksOf(slot);
    const { serving } = slot;
    const task = serving ?? tasks[0];
    if (task === undefined) {
      return [];
    }
    const newer = tasks.filter(
      (other) =>
        serving !== undefined && other.specVersion === specVersion && other.createdAtMs > serving.createdAtMs,
    );
    const attempt =
      newer.find((other) => hasFailed(other, mayComplete)) ?? newer.find((other) => isActive(other));
    return {
      key: slot.key,
      task,
      attempt,
      history: tasks.filter((other) => other !== task && other !== attempt),
    };
  });
}

/** Returns at most `max` rows in slot order. Rows with a problem take precedence. */
export function shownRows(
  rows: readonly SlotRow[],
  max: number,
  hasProblem: (row: SlotRow) => boolean,
): readonly SlotRow[] {
  const shown = new Set([...new Set([...rows.filter(hasProblem), ...rows])].slice(0, max));
  return rows.filter((row) => shown.has(row));
}

export interface ImageUse {
  /** The number of running tasks that have the spec's image. */
  readonly count: number;
  readonly others: readonly { readonly image: string; readonly count: number }[];
}

/** Compares the image of the spec with those of the running tasks. */
export function imageUse(slots: readonly Slot[], image: string): ImageUse {
  const running = slots.flatMap(tasksOf).filter((task) => isActive(task) && task.status.state === 'running');
  const others = running.filter((task) => task.image !== image && !task.image.startsWith(`${image}@`));
  return {
    count: running.length - others.length,
    others: [...Map.groupBy(others, (task) => task.image)].map(([other, tasks]) => ({
      image: other,
      count: tasks.length,
    })),
  };
}
