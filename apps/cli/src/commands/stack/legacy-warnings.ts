import type { FieldProblem } from '@skep/contract';

/** Whether a plan's warning comes from a released manager that ignores the images that the CLI built. It has no code. */
export function isLegacyBuildWarning({ path, message }: Pick<FieldProblem, 'path' | 'message'>): boolean {
  return path.endsWith('.build') && /(?:^|: )build: /.test(message);
}
