import type { Draft } from './migration.ts';

type DraftEvent = Parameters<Draft['record']>[0];

/** Returns the event that describes the effect of a changed default. */
export function defaultApplied(target: DraftEvent['target'], setting: string, effect: string): DraftEvent {
  return {
    action: 'cluster.default_applied',
    target,
    message: `The upgrade changed ${setting}: ${effect}`,
    attributes: { setting, effect },
  };
}
