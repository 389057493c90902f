import type { UsageView } from '@skep/controlplane';
import { LATENCY_BOUNDS_MS } from '@skep/wire';

import type { World } from './world.ts';

const GIB = 1024 ** 3;
const MIB = 1024 ** 2;
const INTERVAL_MS = 10_000;
/** The period of the load oscillation. */
const WAVE_MS = 240_000;

/** Hashes a string to a number between 0 and 1. */
function hashToUnit(text: string): number {
  const hash = Buffer.from(text).reduce((sum, byte) => (sum * 31 + byte) % 9_973, 7);
  return hash / 9_973;
}

/** A point in time and its load, relative to the present. */
export interface UsageMoment {
  readonly nowMs: number;
  readonly load: number;
}

/** Returns fake usage for nodes and tasks: a fixed base per ID with a small oscillation. */
export function fakeUsage(world: World, moment: () => UsageMoment | undefined = () => undefined): UsageView {
  const wave = (id: string): number => {
    const { nowMs, load } = moment() ?? { nowMs: world.nowMs, load: 1 };
    return load * (1 + 0.25 * Math.sin((2 * Math.PI * nowMs) / WAVE_MS + 6 * hashToUnit(id)));
  };
  const times = () => ({ atMs: world.nowMs - (world.nowMs % INTERVAL_MS), everyMs: INTERVAL_MS });
  return {
    route: (routeId) => {
      const requestsTotal = (20 + 100 * hashToUnit(routeId)) * wave(routeId);
      const perSecond = {
        requestsTotal,
        clientErrorsTotal: requestsTotal / 50,
        serverErrorsTotal: (requestsTotal * wave('errors')) / 400,
        connectErrorsTotal: 0,
      };
      const slowRate = 0.1 * wave('latency') * requestsTotal;
      const latencyRates = [...LATENCY_BOUNDS_MS, Infinity].map((boundMs) =>
        boundMs === 25 ? requestsTotal - slowRate : boundMs === 100 ? slowRate : 0,
      );
      return { ...times(), totals: perSecond, perSecond, latencyMs: 24, latencyRates };
    },
    requests: () => undefined,
    node: (nodeId) => {
      const node = world.view.get('node', nodeId);
      if (node?.status.state !== 'ready') {
        return undefined;
      }
      const factor = hashToUnit(nodeId);
      return {
        ...times(),
        figures: {
          cpus: 8,
          load1: 4 * factor,
          memoryBytes: 16 * GIB,
          memoryFreeBytes: (13 - 7 * factor * wave(nodeId)) * GIB,
          diskBytes: 200 * GIB,
          diskFreeBytes: (190 - 130 * factor) * GIB,
        },
        perSecond: {
          cpuSecondsTotal: (0.6 + 4 * factor) * wave(nodeId),
          receivedBytesTotal: 9 * MIB * factor * wave(nodeId),
          sentBytesTotal: 4 * MIB * factor * wave(nodeId),
        },
      };
    },
    task: (_nodeId, taskId) => {
      const factor = hashToUnit(taskId);
      const limits = world.view.get('task', taskId)?.spec.resources?.limits;
      return {
        ...times(),
        figures: { memoryBytes: (60 + 300 * factor) * MIB, pids: 4 },
        perSecond: {
          cpuSecondsTotal: 0.3 * factor * wave(taskId),
          throttledSecondsTotal: limits?.nanoCpus === undefined ? 0 : 0.05 * wave(taskId),
          receivedBytesTotal: 800_000 * factor * wave(taskId),
          sentBytesTotal: 2_000_000 * factor * wave(taskId),
          readBytesTotal: 12_000 * factor,
          writtenBytesTotal: 90_000 * factor * wave(taskId),
        },
      };
    },
  };
}
