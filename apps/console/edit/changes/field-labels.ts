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

const LONGEST_FIRST = Object.entries(FIELD_LABELS).toSorted(([a], [b]) => b.length - a.length);

/** Returns the label of a spec field, or `undefined` if it has none. */
export function fieldLabel(path: string): FieldLabel | undefined {
  const found = LONGEST_FIRST.find(
    ([prefix]) => path === prefix || path.startsWith(`${prefix}.`) || path.startsWith(`${prefix}[`),
  );
  return found === undefined
    ? undefined
    : { key: found[1], part: path.slice(found[0].length).replace(/^\./, '') };
}
