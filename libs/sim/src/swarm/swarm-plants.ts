import { isTerminalState, type Service, type Task } from '@skep/model';
import type { ReadTx, WriteTx } from '@skep/store';
import { findByScan } from '@skep/store/testing';
import { AgentMessage, ManagerMessage, decodeFrame, encodeFrame } from '@skep/wire';

import type { Plant } from '../core/plants.ts';

/** Wraps the control loops' transaction so that they exhibit the planted bug. */
export function plantedTx(plant: Plant | undefined, tx: WriteTx): WriteTx {
  const changes = plant === undefined ? undefined : changesOf(plant, tx);
  return changes === undefined ? tx : withOverrides(tx, changes);
}

/** A transaction with some of its methods replaced. Lookups by index follow a replaced `list`. */
export function withOverrides<T extends ReadTx>(tx: T, overrides: Partial<T>): T {
  const changes: Partial<T> = { find: overrides.list && findByScan(overrides.list), ...overrides };
  return new Proxy(tx, {
    get: (target, name) => {
      const override = changes[name as keyof T];
      if (override !== undefined) {
        return override;
      }
      const value: unknown = Reflect.get(target, name, target);
      return typeof value === 'function' ? (value as (...args: unknown[]) => unknown).bind(target) : value;
    },
  });
}

function changesOf(plant: Plant, tx: WriteTx): Partial<WriteTx> | undefined {
  switch (plant) {
    case 'startBeforeOldEnds': {
      const create: WriteTx['create'] = (kind, object) =>
        tx.create(kind, kind === 'task' ? { ...object, desiredState: 'running' } : object);
      return { create };
    }
    case 'updaterIgnoresParallelism': {
      const get: WriteTx['get'] = (kind, id) => {
        const object = tx.get(kind, id);
        return kind === 'service' && object !== undefined
          ? (withoutParallelism(object as Service) as typeof object)
          : object;
      };
      return { get };
    }
    case 'allocatorIgnoresClaim': {
      const patch: WriteTx['patch'] = (kind, id, fields, options) =>
        tx.patch(
          kind,
          id,
          'networks' in fields ? { ...fields, ...networksOfAnotherTask(tx, id) } : fields,
          options,
        );
      return { patch };
    }
    case 'forgetReplaced': {
      // Planted bug: the control loops do not see tasks of older spec versions, and never stop them.
      const tasksByService: WriteTx['tasksByService'] = (id) => {
        const specVersion = tx.get('service', id)?.specVersion ?? 0;
        return tx.tasksByService(id).filter((task) => task.specVersion >= specVersion);
      };
      return { tasksByService };
    }
    case 'reviveTask': {
      const patch: WriteTx['patch'] = (kind, id, fields, options) => {
        const isEnd = kind === 'task' && 'desiredState' in fields && fields.desiredState === 'remove';
        return tx.patch(kind, id, isEnd ? { ...fields, desiredState: 'running' } : fields, options);
      };
      return { patch };
    }
    default:
      return undefined;
  }
}

/** Returns the network attachments of another live task, if there is one. */
function networksOfAnotherTask(tx: WriteTx, id: string): Partial<Pick<Task, 'networks'>> {
  const other = tx
    .list('task')
    .find((task) => task.id !== id && task.networks.length > 0 && !isTerminalState(task.status.state));
  return other === undefined ? {} : { networks: other.networks };
}

function withoutParallelism(service: Service): Service {
  const { spec } = service;
  return {
    ...service,
    spec: {
      ...spec,
      update: { ...spec.update, parallelism: 0 },
      rollback: { ...spec.rollback, parallelism: 0 },
    },
  };
}

/** Alters a frame that an agent receives, according to the planted bug. */
export function plantedForAgent(
  plant: Plant | undefined,
  frame: Uint8Array,
  chance: () => number,
): Uint8Array {
  if (plant === 'networkGoesFirst') {
    return withoutLastNetworks(frame);
  }
  if (plant !== 'loseIncrement') {
    return frame;
  }
  const message = decodeFrame(ManagerMessage, frame);
  const isLost = message.t === 'assignments' && message.mode === 'incremental' && chance() < 0.1;
  return isLost ? encodeFrame({ ...message, changes: [] }) : frame;
}

/** Planted bug: a task loses its network endpoints as soon as it is marked for removal. */
function withoutLastNetworks(frame: Uint8Array): Uint8Array {
  const message = decodeFrame(ManagerMessage, frame);
  if (message.t !== 'assignments') {
    return frame;
  }
  const removals = message.changes.flatMap((change) =>
    change.op === 'put' && change.kind === 'task' && change.value.desiredState === 'remove'
      ? change.value.networks.map(({ networkId }) => ({
          op: 'remove' as const,
          kind: 'endpoint' as const,
          id: `${change.id}/${networkId}`,
        }))
      : [],
  );
  return encodeFrame({ ...message, changes: [...message.changes, ...removals] });
}

/** Alters a frame that a manager receives. Returns undefined to drop it. */
export function plantedForManager(
  plant: Plant | undefined,
  frame: Uint8Array,
  context: {
    readonly chance: () => number;
    readonly reply: (frame: Uint8Array) => void;
    readonly reported: Set<string>;
  },
): Uint8Array | undefined {
  if (plant === 'reportOnlyChanges') {
    return withoutRepeatedEnds(frame, context.reported);
  }
  if (plant !== 'ackBeforeCommit') {
    return frame;
  }
  const message = decodeFrame(AgentMessage, frame);
  if (message.t !== 'status' || context.chance() > 0.1) {
    return frame;
  }
  context.reply(encodeFrame({ t: 'statusAck', batch: message.batch }));
  return undefined;
}

/** Planted bug: an agent reports the end of a task only once, even if the leader has lost that report. */
function withoutRepeatedEnds(frame: Uint8Array, reported: Set<string>): Uint8Array {
  const message = decodeFrame(AgentMessage, frame);
  if (message.t !== 'status') {
    return frame;
  }
  const updates = message.updates.filter(({ taskId }) => !reported.has(taskId));
  updates.filter(({ status }) => isTerminalState(status.state)).forEach(({ taskId }) => reported.add(taskId));
  return encodeFrame({ ...message, updates });
}
