/** Message keys of the labels of service fields, by path. The longest matching prefix wins. */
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
  /** The remainder of the path, such as `order` in the update policy. */
  readonly part: string;
}

const LONGEST_FIRST = Object.entries(FIELD_WORDS).toSorted(([a], [b]) => b.length - a.length);

/** Returns the label of a spec field, or `undefined` if it has none. */
export function nameField(path: string): NamedField | undefined {
  const found = LONGEST_FIRST.find(
    ([known]) => path === known || path.startsWith(`${known}.`) || path.startsWith(`${known}[`),
  );
  return found === undefined
    ? undefined
    : { word: found[1], part: path.slice(found[0].length).replace(/^\./, '') };
}
