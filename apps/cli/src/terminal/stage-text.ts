import type { StagedUpdate } from '@skep/model';
import { FULL_WEIGHT } from '@skep/model/staged-update';

/** Describes the current step of a canary or blue-green update. */
export function formatStage({
  waitsFor,
  weight,
  target,
}: Pick<StagedUpdate, 'waitsFor' | 'weight' | 'target'>): string {
  const canary = `canary at ${String(weight)}%`;
  const next = target === FULL_WEIGHT ? 'the switch' : `${String(target)}%`;
  return {
    tasks: `starting new tasks for ${next}`,
    duration: canary,
    traffic: `${canary}, waiting for more traffic`,
    promotion: 'waiting for promotion',
    cleanup: 'switched',
  }[waitsFor];
}
