/** The blockers that `--allow` can turn into differences. */
export const RISKS = [
  'anonymous-volumes',
  'bind-mounts',
  'existing-objects',
  'pending-tasks',
  'replace-volumes',
] as const;
export type Risk = (typeof RISKS)[number];

/** Something that differs after the migration, or that prevents it. */
export interface Finding {
  readonly kind: 'difference' | 'blocker';
  readonly message: string;
}

export const difference = (message: string): Finding => ({ kind: 'difference', message });

export const blocker = (message: string): Finding => ({ kind: 'blocker', message });

/** Returns a blocker that the user can accept. `remedy` is the safe alternative. */
export function risk(name: Risk, problem: string, remedy: string, allowed: readonly Risk[]): Finding {
  return allowed.includes(name)
    ? difference(problem)
    : blocker(`${problem}; ${remedy}, or pass --allow ${name}`);
}

/** Returns the command for a message, in quotes. */
export const undoCommand = (names: readonly string[]): string => `"swarm migrate undo ${names.join(' ')}"`;

export function withoutDuplicates(findings: readonly Finding[]): Finding[] {
  return [...new Map(findings.map((finding) => [finding.message, finding])).values()];
}
