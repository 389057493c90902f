import type { StreamRows } from '@skep/contract';

import type { EngineEvent } from '../../engine/api/engine-api.ts';

/** Watch stream topics that have Docker events. */
export const EVENT_TOPICS = ['services', 'nodes', 'secrets', 'configs', 'networks'] as const;
export type EventTopic = (typeof EVENT_TOPICS)[number];

/** A cluster object in the format of the watch stream. */
export type SwarmRow = StreamRows[EventTopic];

export type SwarmEvent = Pick<EngineEvent, 'kind' | 'action' | 'actorId' | 'attributes' | 'labels' | 'scope'>;

const KINDS = {
  services: 'service',
  nodes: 'node',
  secrets: 'secret',
  configs: 'config',
  networks: 'network',
} as const;

/** Users see an object as removed while its deletion waits for its last task. */
function isLive(row: SwarmRow | undefined): row is SwarmRow {
  return row !== undefined && !('pendingDelete' in row && row.pendingDelete === true);
}

/** Returns the Docker event for a change from `before` to `after`, if there is one. */
export function swarmEvent(
  topic: EventTopic,
  before: SwarmRow | undefined,
  after: SwarmRow | undefined,
): SwarmEvent | undefined {
  const [old, current] = [isLive(before) ? before : undefined, isLive(after) ? after : undefined];
  const subject = current ?? old;
  if (subject === undefined || (old !== undefined && old.version === current?.version)) {
    return undefined;
  }
  const changes = old !== undefined && current !== undefined ? changesOf(old, current) : {};
  return {
    kind: KINDS[topic],
    action: old === undefined ? 'create' : current === undefined ? 'remove' : 'update',
    actorId: subject.id,
    attributes: { name: nameOf(subject), ...changes },
    ...(subject.spec.labels === undefined ? {} : { labels: subject.spec.labels }),
    scope: 'swarm',
  };
}

function nameOf(row: SwarmRow): string {
  const { name } = row.spec;
  return name !== undefined && name !== ''
    ? name
    : 'description' in row
      ? (row.description?.hostname ?? '')
      : '';
}

type TrackedAttributes = Readonly<Record<string, string | undefined>>;

/** Returns the attributes whose changes Docker reports in an update event. */
function trackedAttributesOf(row: SwarmRow): TrackedAttributes {
  if ('task' in row.spec) {
    const service = row as StreamRows['services'];
    const { mode, task } = service.spec;
    return {
      image: task.container.image,
      replicas: mode.type === 'replicated' ? String(mode.replicas) : undefined,
      updatestate: service.updateStatus?.state,
    };
  }
  if ('role' in row.spec) {
    const node = row as StreamRows['nodes'];
    return {
      availability: node.spec.availability,
      role: node.spec.role,
      state: node.status.state,
      leader: node.manager && String(node.manager.isLeader),
      reachability: node.manager?.reachability,
    };
  }
  return {};
}

function changesOf(before: SwarmRow, after: SwarmRow): Readonly<Record<string, string>> {
  const [old, current] = [trackedAttributesOf(before), trackedAttributesOf(after)];
  const changes: Record<string, string> = {};
  for (const [name, value] of Object.entries(current)) {
    const previous = old[name];
    if (value !== undefined && value !== previous) {
      changes[`${name}.new`] = value;
      if (previous !== undefined) {
        changes[`${name}.old`] = previous;
      }
    }
  }
  return changes;
}
