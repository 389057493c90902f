import { valueText } from './value-text.ts';

/** Returns the label of a path segment, or of `parent_segment` where a segment means something else in its parent. */
export type Labels = (key: string) => string | undefined;

/** Segments that only group other fields. */
const GROUPS =
  /^(?:spec|task|container|resources|placement|endpoint|tuning|hostAccess|privileges|hooks|orchestration|dispatcher|bundle|match)$/;
/** Fields whose keys are chosen by the user. */
const MAPS = /(?<=(?:^|\.)(?:labels|env|sysctls|options|driverOpts|auxAddresses))\./;

/** Splits a path into that of its field and, inside a map, the user's key. */
export function splitPath(path: string): readonly [field: string, key: string] {
  const at = path.search(MAPS);
  return at < 0 ? [path, ''] : [path.slice(0, at), path.slice(at + 1)];
}

/** Returns a label such as `Health check › Interval`. A field of a later version gets its name in words. */
export function fieldLabel(path: string, labels: Labels): string {
  const [field, key] = splitPath(path);
  const segments = field.split('.').map((segment) => /^(\w*)(?:\[(\d+)\])?/.exec(segment) ?? []);
  const parts = segments.flatMap(([, name = '', index], at) => {
    const [parent = '', child] = [segments[at - 1]?.[1], segments[at + 1]?.[1]];
    if (child !== undefined && (GROUPS.test(name) || labels(`${name}_${child}`) !== undefined)) {
      return [];
    }
    const words = name
      .replace(/(?:Ms|Ns|Bytes)$/, '')
      .replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
    const label = labels(`${parent}_${name}`) ?? labels(name) ?? words;
    return index === undefined ? label : `${label} #${String(Number(index) + 1)}`;
  });
  return `${parts.join(' › ')} ${key}`.trim();
}

const AUDITED_CHANGE = /(?<=^|, |: )([a-z][\w.[\]/-]*)(?: (\S+) -> (\S+?))?(?=$|, )/g;

/** Replaces the field paths in an audit detail (`task.restart.delayNs, mode.replicas 1 -> 2`) with their labels. */
export function labelPaths(detail: string, labels: Labels): string {
  return detail.replaceAll(AUDITED_CHANGE, (change, path: string, before?: string, after?: string) => {
    // A detail can also list names, which are not fields.
    const segments = splitPath(path)[0]
      .split(/\[\d+\]\.?|\./)
      .filter(Boolean);
    if (
      !segments.every(
        (name, at) =>
          GROUPS.test(name) ||
          labels(name) ||
          labels(`${segments[at - 1] ?? ''}_${name}`) ||
          labels(`${name}_${segments[at + 1] ?? ''}`),
      )
    ) {
      return change;
    }
    const text = (value = '') =>
      value === 'unset'
        ? '–'
        : (/^(?:true|false)$/.test(value) && labels(value)) ||
          valueText(path, value).replaceAll(/["[\]]/g, '');
    return before === undefined
      ? fieldLabel(path, labels)
      : `${fieldLabel(path, labels)} ${text(before)} → ${text(after)}`;
  });
}
