import { valueText } from './value-text.ts';

/** Message keys of the labels of service fields, by path. The longest matching prefix wins. */
export const FIELD_LABELS = {
  name: 'name',
  labels: 'labels',
  'mode.type': 'mode',
  'mode.replicas': 'replicas',
  'task.container.image': 'image',
  'task.container.command': 'entrypoint',
  'task.container.args': 'arguments',
  'task.container.env': 'environment',
  'task.container.user': 'user',
  'task.container.dir': 'directory',
  'task.container.hostname': 'hostname',
  'task.container.labels': 'containerLabels',
  'task.container.mounts': 'mounts',
  'task.container.secrets': 'secrets',
  'task.container.configs': 'configs',
  'task.container.healthcheck': 'health',
  'task.container.stopGracePeriodNs': 'stopGrace',
  'task.networks': 'networks',
  'task.placement.constraints': 'constraints',
  'task.placement.maxReplicasPerNode': 'perNode',
  'task.resources.reservations.nanoCpus': 'cpuReserved',
  'task.resources.reservations.memoryBytes': 'memoryReserved',
  'task.resources.limits.nanoCpus': 'cpuLimit',
  'task.resources.limits.memoryBytes': 'memoryLimit',
  'task.restart': 'restart',
  'task.forceUpdate': 'forced',
  'endpoint.ports': 'ports',
  update: 'update',
  rollback: 'rollback',
} as const;

export type FieldLabelKey = (typeof FIELD_LABELS)[keyof typeof FIELD_LABELS];

export interface FieldLabel {
  readonly key: FieldLabelKey;
  /** The remainder of the path, such as `order` in the update policy. */
  readonly part: string;
}

/** The fields whose parts are options. The parts of other fields are names that the user chose. */
const POLICIES: ReadonlySet<FieldLabelKey> = new Set(['health', 'restart', 'update', 'rollback']);

/** Returns an option's name in a Compose file: `startPeriodNs` is `start_period`. */
function composeKey(option: string): string {
  return option.replace(/Ns$/, '').replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

const LONGEST_FIRST = Object.entries(FIELD_LABELS).toSorted(([a], [b]) => b.length - a.length);

/** Returns the label of a spec field, or `undefined` if it has none. */
export function fieldLabel(path: string): FieldLabel | undefined {
  const found = LONGEST_FIRST.find(
    ([prefix]) => path === prefix || path.startsWith(`${prefix}.`) || path.startsWith(`${prefix}[`),
  );
  if (found === undefined) {
    return undefined;
  }
  const [prefix, key] = found;
  const part = path.slice(prefix.length).replace(/^\./, '');
  return { key, part: POLICIES.has(key) ? composeKey(part) : part };
}

const AUDITED_CHANGE = /(?<=^|, |: )([a-z][\w.[\]-]*)(?: (\S+) -> (\S+?))?(?=$|, )/g;

/** Replaces the field paths in an audit detail (`task.restart.delayNs, mode.replicas 1 -> 2`) with their labels. */
export function labelPaths(detail: string, translate: (key: FieldLabelKey) => string): string {
  return detail.replaceAll(AUDITED_CHANGE, (change, path: string, before?: string, after?: string) => {
    const field = fieldLabel(path);
    if (field === undefined) {
      return change;
    }
    const label = `${translate(field.key)} ${field.part}`.trimEnd();
    const text = (value = '') => (/^\d+$/.test(value) ? valueText(path, Number(value)) : value);
    return before === undefined ? label : `${label} ${text(before)} → ${text(after)}`;
  });
}
