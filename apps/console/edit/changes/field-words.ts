/**
 * Fields of a service that have words of their own, by path. They stand for all below them too, except where a longer path
 * has its own.
 */
export const FIELD_WORDS = {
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

export type FieldWord = (typeof FIELD_WORDS)[keyof typeof FIELD_WORDS];

export interface NamedField {
  readonly word: FieldWord;
  /** What is left of the path: a part of the field, such as `order` of the update policy. */
  readonly part: string;
}

const LONGEST_FIRST = Object.entries(FIELD_WORDS).toSorted(([a], [b]) => b.length - a.length);

/** What to call a field of a spec; undefined where only its path says it. */
export function nameField(path: string): NamedField | undefined {
  const found = LONGEST_FIRST.find(
    ([known]) => path === known || path.startsWith(`${known}.`) || path.startsWith(`${known}[`),
  );
  return found === undefined
    ? undefined
    : { word: found[1], part: path.slice(found[0].length).replace(/^\./, '') };
}
