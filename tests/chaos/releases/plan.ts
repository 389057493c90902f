import { Prng, present } from '@skep/kernel';

import { BAD_RELEASES, type BadRelease } from './bad-releases.ts';
import type { Release } from './compose-file.ts';

const DISTURBANCES = ['scale', 'kill-container', 'drain', 'transfer-leadership', 'partition'] as const;
const OPERATIONS = ['release', 'rollback', ...DISTURBANCES] as const;
export type Operation = (typeof OPERATIONS)[number];
export const STEP_NAMES: readonly string[] = [...Object.keys(BAD_RELEASES), ...OPERATIONS];

const BAD_RELEASES_PER_ROUND = 5;
/** These leave the service with a failed revision, unlike a file that is rejected. */
const LASTING = /^(?:job|pre-start|stop-first)-/;

export type ReleaseStep =
  | { readonly kind: 'bad-release'; readonly name: string; readonly release: Release & BadRelease }
  | { readonly kind: Operation; readonly name: string; readonly release: Release };

/** Returns the steps with these names, or else the complete plan of the seed. */
export function planReleases(seed: bigint, selected?: readonly string[]): ReleaseStep[] {
  const random = new Prng(seed);
  const names = selected ?? allSteps(random);
  return names.map((name, index) => {
    const isDisturbed = DISTURBANCES.some((kind) => kind === names[index + 1]);
    const release: Release = {
      pattern: random.pick(['pre_start', 'job'] as const),
      failureAction: isDisturbed ? 'pause' : random.pick(['pause', 'rollback'] as const),
    };
    const kind = OPERATIONS.find((known) => known === name);
    return kind === undefined
      ? {
          kind: 'bad-release',
          name,
          release: { ...release, ...present(BAD_RELEASES[name], 'a bad release') },
        }
      : { kind, name, release };
  });
}

/** A round has several bad releases, a disturbance while the last one is failed, and a recovery. */
function allSteps(random: Prng): string[] {
  const bad = random.shuffle(Object.keys(BAD_RELEASES));
  const last = bad
    .filter((name) => LASTING.test(name))
    .slice(0, Math.ceil(bad.length / BAD_RELEASES_PER_ROUND));
  const others = bad.filter((name) => !last.includes(name));
  const recoveries = [['release'], ['rollback'], ['release', 'rollback']];
  return last.flatMap((name, round) => [
    ...others.filter((_other, index) => index % last.length === round),
    name,
    present(DISTURBANCES[round % DISTURBANCES.length], 'a disturbance'),
    ...present(recoveries[round % recoveries.length], 'a recovery'),
  ]);
}
