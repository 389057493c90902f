import type { Told } from './stack-plan.ts';

/** Whether a plan's warning comes from a released manager that ignores the images that the CLI built. It has no code. */
export function isLegacyBuildWarning({ path, message }: Told): boolean {
  return path.endsWith('.build') && /(?:^|: )build: /.test(message);
}
