import type { UserRole } from '@skep/model';

interface StepOptions {
  /** Standard input. Even if it is empty, the command runs in its own process. */
  readonly input?: string;
  readonly output?: RegExp;
  /** Repeat the command until it succeeds and its output matches. */
  readonly polls?: boolean;
  /** h2 does not respond during the step, so an operation that involves it stays in progress. */
  readonly freezesWorker?: boolean;
}

/**
 * One command line. The caller is the lowest role that may run it, or a host whose socket it needs. In `args` and
 * `input`, `$NAME` is a variable of the test, and `@name` is a file of the client lab.
 */
export type CliStep = readonly [
  caller: UserRole | 'h1' | 'h2',
  command: string,
  args?: string,
  options?: StepOptions,
];
