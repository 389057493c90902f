import { Budget } from '@skep/kernel/budget';

/** Limits the total memory and time of one Dockerfile, which the daemon plans on its main thread. */
export class PlanBudget {
  /** Characters that variables and instructions expand to. */
  readonly text = new Budget(
    32 * 1024 * 1024,
    'the Dockerfile expands to more than 32 MiB in total: move large values into files',
  );

  /** A step is about the work of copying one variable, label or port. */
  readonly steps = new Budget(
    3_000_000,
    'the Dockerfile is too complex to plan: use fewer variables, labels, ports or patterns',
  );
}

export const totalLength = (texts: Iterable<string>): number =>
  [...texts].reduce((sum, text) => sum + text.length, 0);
