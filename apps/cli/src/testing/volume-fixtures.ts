import type { VolumePlacementView, VolumeTransferView, VolumeView } from '@skep/contract';

import type { Routes } from './fake-manager.ts';

export const on = (node: string) => ({ node, nodeId: `id-${node}` });
export const meta = { version: 1, createdAtMs: 0, updatedAtMs: 0 };
const DB = [{ service: 'db', slot: 1, serviceId: 's1' }];
export const UNAVAILABLE = { state: 'unavailable', nodeState: 'down' } as const;
export const STALE: Partial<VolumePlacementView> = {
  state: 'stale',
  users: [],
  stale: { reason: 'moved', sinceMs: 0 },
};

export function placed(node: string, change: Partial<VolumePlacementView> = {}): VolumePlacementView {
  const base = {
    name: 'data',
    type: 'volume',
    nodeState: 'ready',
    storage: 'local',
    state: 'bound',
  } as const;
  return { ...base, ...on(node), hasData: true, users: DB, ...change };
}

export function reported({ name, node }: VolumePlacementView): VolumeView {
  const use = { isAnonymous: false, usedBy: [], isUnused: true };
  return { name, ...on(node), ...use, driver: 'local', createdAtMs: 0, labels: { a: 'b' }, sizeBytes: 2048 };
}

/** Returns the routes of manager h1 in a cluster with these copies. */
export function cluster(items: readonly VolumePlacementView[], extra: object = {}): Routes {
  const present = items.filter(({ type, nodeState }) => type === 'volume' && nodeState === 'ready');
  const local = { Name: 'data', Driver: 'local', Mountpoint: '/var/data' };
  return {
    'GET /local/v1/info': { state: 'active', role: 'manager', nodeId: 'id-h1' },
    'GET /volume-placements': { rev: 1, items, isFailoverEnabled: false, ...extra },
    'GET /volumes': { rev: 1, items: present.map(reported), missing: [] },
    'GET /docker/volumes': { Volumes: [local] },
    'GET /docker/volumes/data': local,
    'DELETE /docker/volumes/data': {},
    'DELETE /volumes/data': { ...on('h2'), volume: 'data' },
    'DELETE /volume-placements': { rev: 2 },
    'GET /tasks': { rev: 1, items: [] },
    'GET /nodes': { rev: 1, items: [] },
  };
}

export function transfer(change: Partial<VolumeTransferView> = {}): {
  rev: number;
  item: VolumeTransferView;
} {
  const base = { id: 't1', type: 'move', phase: 'copying', bytes: 0, createdAtMs: 0 } as const;
  return {
    rev: 1,
    item: { ...base, volumes: ['data'], services: [], from: on('h1'), to: on('h2'), ...change },
  };
}

export function service(running: number): object {
  const spec = { name: 'db', task: { container: { image: 'x' } }, mode: { type: 'replicated', replicas: 1 } };
  return { ...meta, id: 's1', specVersion: 1, spec, tasks: { running, desired: 1 } };
}

export function tasks(status: object): { rev: number; items: object[] } {
  const task = {
    ...meta,
    id: 'k1',
    serviceId: 's1',
    serviceName: 'db',
    slot: 1,
    specVersion: 1,
    networks: [],
  };
  const spec = { container: { image: 'x' } };
  return {
    rev: 1,
    items: [{ ...task, spec, desiredState: 'running', status: { atMs: 0, message: '', ...status } }],
  };
}
