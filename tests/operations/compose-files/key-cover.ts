import { usedKeys } from '@skep/compose/used-keys';

import { NAMES, textOf } from '../../compose/stack-files.ts';

/** Returns the compose keys of each file in `tests/compose/files`. */
export function readKeysByFile(): ReadonlyMap<string, ReadonlySet<string>> {
  return new Map(NAMES.map((file) => [file, usedKeys(textOf(file))]));
}

/** Selects files that together use every key (greedy set cover). None of the selected files is redundant. */
export function coveringFiles(keysByFile: ReadonlyMap<string, ReadonlySet<string>>): string[] {
  const selected = new Map<string, ReadonlySet<string>>();
  let missing = new Set([...keysByFile.values()].flatMap((keys) => [...keys]));
  while (missing.size > 0) {
    const gain = (keys: ReadonlySet<string>): number => [...keys].filter((key) => missing.has(key)).length;
    const [file, keys] = [...keysByFile].reduce((best, next) =>
      gain(next[1]) > gain(best[1]) ? next : best,
    );
    selected.set(file, keys);
    missing = new Set([...missing].filter((key) => !keys.has(key)));
  }
  for (const [file, keys] of selected) {
    const others = [...selected].filter(([other]) => other !== file);
    if ([...keys].every((key) => others.some(([, theirs]) => theirs.has(key)))) {
      selected.delete(file);
    }
  }
  return [...selected.keys()].toSorted();
}
