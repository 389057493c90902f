import type { FieldProblem, PlanAction } from '@skep/contract';

/** The problem with the requested image of each service that has one, by service name. */
export type ImageProblems = ReadonlyMap<string, Pick<FieldProblem, 'code' | 'message'>>;

const IMAGE_PATH = 'task.container.image';

/** Returns the warnings for the images that a plan applies. A service that keeps a drifted image gets none. */
export function imageWarnings(problems: ImageProblems, actions: readonly PlanAction[]): FieldProblem[] {
  return actions.flatMap(({ kind, op, name, changes }) => {
    const problem = kind === 'service' ? problems.get(name) : undefined;
    const isApplied = op === 'create' || op === 'replace' || changes.some(({ path }) => path === IMAGE_PATH);
    return problem === undefined || !isApplied
      ? []
      : [{ path: IMAGE_PATH, code: problem.code, message: `${name}: ${problem.message}` }];
  });
}
