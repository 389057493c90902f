import { labelProblems, type LabelTarget } from '@skep/model/settings';

import { keyValues } from '../flags/parse.ts';
import { noteWarnings } from '../terminal/output.ts';

/** Parses label flags, and warns about `skep.*` labels that would have no effect. */
export function parseLabels(
  texts: readonly string[] | undefined,
  target: LabelTarget,
): Record<string, string> {
  const labels = keyValues(texts);
  noteWarnings([...labelProblems(labels, target)].map(({ message }) => message));
  return labels;
}
