import type { DocumentPath, Finding } from './diagnostics.ts';

const LISTED_MAX = 8;
/** A dangerous warning names every subject, up to a bound on the size of the message. */
const DANGEROUS_LISTED_MAX = 200;

/** Formats distinct names as `a, b and 3 more`. */
export function listNames(names: readonly string[], max = LISTED_MAX): string {
  const unique = [...new Set(names)];
  const more = unique.length > max ? ` and ${String(unique.length - max)} more` : '';
  return unique.slice(0, max).join(', ') + more;
}

/** Merges the warnings of one group, and those with the same message, into the first of them. */
export function groupWarnings(warnings: readonly Finding[]): Finding[] {
  const groups = Map.groupBy(warnings, ({ group, message }) => group?.summary ?? message);
  return [...groups.values()].flatMap((all) =>
    all.slice(0, 1).map((first) => ({ ...first, message: messageOf(first, all) })),
  );
}

function messageOf(first: Finding, all: readonly Finding[]): string {
  if (first.group !== undefined && all.some(({ message }) => message !== first.message)) {
    const subjects = all.flatMap(({ group }) => group?.subject ?? []);
    const max = first.isDangerous === true ? DANGEROUS_LISTED_MAX : LISTED_MAX;
    return `${first.group.summary}: ${listNames(subjects, max)}`;
  }
  const others = all.flatMap(({ path: [, owner] }) =>
    typeof owner === 'string' && owner !== first.path[1] ? [owner] : [],
  );
  return others.length === 0 ? first.message : `${first.message} (also in ${listNames(others)})`;
}

/** The warning for a key that has no effect in a cluster. */
export function noEffect(path: DocumentPath, message: string): Finding {
  const subject = `${String(path.at(-1))} (${String(path[1])})`;
  return {
    severity: 'warning',
    path,
    message,
    group: { summary: 'these settings have no effect in a cluster', subject },
  };
}

/** Turns `a: text` and `b: text` into `a, b: text`. */
export function mergeServices(lines: readonly string[]): string[] {
  const serviceOf = (line: string): string => /^[\w.-]+(?=: )/.exec(line)?.[0] ?? '';
  const groups = Map.groupBy(new Set(lines), (line) => line.slice(serviceOf(line).length));
  return [...groups].map(([text, all]) => all.map(serviceOf).join(', ') + text);
}
