import type { StreamOp, StreamRows, StreamTopic, TaskRow } from '@skep/contract';
import { shownDesiredState } from '@skep/model';
import type { Kind, ObjectOf, StoreEvent } from '@skep/store';

import { toDeploymentSummary } from '../views/deployment-view.ts';
import { toClusterView, toPayloadView, toStackRow } from '../views/views.ts';

type Row = Readonly<Record<string, unknown>>;

/** The kinds that the stream publishes. Users, tokens and sessions are not published. */
export const KIND_OF_TOPIC = {
  cluster: 'cluster',
  nodes: 'node',
  services: 'service',
  tasks: 'task',
  stacks: 'stack',
  networks: 'network',
  secrets: 'secret',
  configs: 'config',
  deployments: 'deployment',
} as const satisfies Readonly<Record<StreamTopic, Kind>>;

const TOPIC_OF_KIND = new Map<Kind, StreamTopic>(
  Object.entries(KIND_OF_TOPIC).map(([topic, kind]) => [kind, topic as StreamTopic]),
);

const TO_ROW = {
  cluster: toClusterView,
  node: (object: ObjectOf['node']): StreamRows['nodes'] => object,
  service: (object: ObjectOf['service']): StreamRows['services'] => object,
  task: toTaskRow,
  deployment: toDeploymentSummary,
  stack: (object: ObjectOf['stack']): StreamRows['stacks'] => toStackRow(object),
  network: (object: ObjectOf['network']): StreamRows['networks'] => object,
  secret: (object: ObjectOf['secret']): StreamRows['secrets'] => toPayloadView(object),
  config: (object: ObjectOf['config']): StreamRows['configs'] => toPayloadView(object),
} as const;

function toTaskRow(task: ObjectOf['task']): TaskRow {
  const { spec, assignedGenericResources: _resources, requestId: _requestId, ...row } = task;
  return { ...row, desiredState: shownDesiredState(task), image: spec.container.image };
}

/** Whether the stream publishes an object. One-off tasks belong to their client, not to the state of a service. */
export const isPublished = (object: ObjectOf[Kind] | undefined): object is ObjectOf[Kind] =>
  object !== undefined && !('oneOff' in object);

/** Returns the row of a stored object, without its secrets. */
export function toRow(kind: keyof typeof TO_ROW, object: ObjectOf[Kind]): Row {
  return TO_ROW[kind](object as never) as Row;
}

/**
 * Converts a store event to a stream operation, or to undefined for unpublished kinds. An update has only the changed
 * columns, with null for removed ones.
 */
export function toOp(event: StoreEvent): StreamOp | undefined {
  const topic = TOPIC_OF_KIND.get(event.kind);
  if (topic === undefined || !isPublished(event.new ?? event.old)) {
    return undefined;
  }
  const kind = KIND_OF_TOPIC[topic];
  if (event.new === undefined) {
    return [topic, '-', event.id];
  }
  const after = toRow(kind, event.new);
  if (event.old === undefined) {
    return [topic, '+', event.id, after];
  }
  return [topic, '~', event.id, changedColumns(toRow(kind, event.old), after)];
}

function changedColumns(before: Row, after: Row): Row {
  const changed: Record<string, unknown> = {};
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)])) {
    // Stored objects are immutable, so an unchanged value has the same identity.
    if (before[key] !== after[key] && JSON.stringify(before[key]) !== JSON.stringify(after[key])) {
      changed[key] = after[key] ?? null;
    }
  }
  return changed;
}
