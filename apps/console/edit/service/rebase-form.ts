import { mergeList, type MergedList } from '../changes/merge-list.ts';
import { rebase, type Mergers, type Rebased } from '../changes/rebase.ts';
import type { ServiceForm } from './service-form.ts';

/** Merges texts with one entry per line. `NAME=value` lines are keyed by name. */
function mergeLines(base: string, theirs: string, mine: string): MergedText {
  const lines = (text: string) => (text === '' ? [] : text.split('\n'));
  const merged = mergeList(lines(base), lines(theirs), lines(mine), nameOfLine);
  return {
    value: merged.value.join('\n'),
    theirsFirst: merged.theirsFirst.join('\n'),
    hasConflict: merged.hasConflict,
  };
}

type MergedText = Pick<MergedList<string>, 'hasConflict'> & {
  readonly value: string;
  readonly theirsFirst: string;
};

function nameOfLine(line: string): string {
  const text = line.trim();
  // Constraints use `==` and `!=`, and several can share a key, so the full line is their key.
  return /^[^=!]+=(?!=)/.test(text) ? text.slice(0, text.indexOf('=')).trim() : text;
}

function mergeBy<T>(
  keyOf: (item: T) => string,
): (base: readonly T[], theirs: readonly T[], mine: readonly T[]) => MergedList<T> {
  return (base, theirs, mine) => mergeList(base, theirs, mine, keyOf);
}

const MERGERS: Mergers<ServiceForm> = {
  env: mergeBy(({ name }) => name),
  labels: mergeLines,
  constraints: mergeLines,
  ports: mergeBy(
    ({ target, protocol, published, hostIp = '' }) => `${target}/${protocol}/${published}/${hostIp}`,
  ),
  routes: mergeBy(({ name }) => name),
  mounts: mergeBy(({ target }) => target),
  networks: mergeBy(({ name }) => name),
  secrets: mergeBy(({ id }) => id),
  configs: mergeBy(({ id }) => id),
};

/** Rebases the user's form edits onto concurrent changes to the service. */
export function rebaseForm(base: ServiceForm, theirs: ServiceForm, mine: ServiceForm): Rebased<ServiceForm> {
  return rebase(base, theirs, mine, MERGERS);
}
