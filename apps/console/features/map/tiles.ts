import {
  isOnVersion,
  occupiesNode,
  taskStateAt,
  type Family,
  type Glyph,
  type ViewState,
} from '@skep/reasons';

import type { ContainerUsage } from '../../api/use-usage.ts';
import { taskFilterFields } from '../../components/tasks/task-filter.ts';
import { taskName, type NodeRow, type ServiceRow, type TaskRow } from '../../live/rows.ts';
import { taskHref } from '../../navigation/routes.ts';
import { matchesFilter, type Counts, type FilterFields, type Term } from '../../ui/lists/filter.ts';

/** Color modes for running tasks. */
export const COLOURS = ['state', 'service', 'cpu', 'memory', 'version'] as const;
export type ColourBy = (typeof COLOURS)[number];

export function isColourBy(text: string): text is ColourBy {
  return (COLOURS as readonly string[]).includes(text);
}

const MIB = 1024 ** 2;

/** Lower bounds of the scale steps, in CPUs and bytes. They are fixed, so that clusters are comparable. */
export const SCALES = {
  cpu: [0, 0.05, 0.25, 1, 4],
  memory: [0, 64 * MIB, 256 * MIB, 1024 * MIB, 4096 * MIB],
} as const;

export type Step = 0 | 1 | 2 | 3 | 4;

export function stepOf(scale: readonly number[], value: number): Step {
  return Math.max(
    0,
    scale.findLastIndex((from) => value >= from),
  ) as Step;
}

/** Every glyph that a tile can have, with its label key. */
export const LEGEND = [
  ['running', 'ok', 'task.running'],
  ['starting', 'go', 'task.starting'],
  ['preparing', 'go', 'task.preparing'],
  ['pending', 'wait', 'task.pending'],
  ['assigned', 'wait', 'task.assigned'],
  ['running', 'off', 'task.stopping'],
  ['attention', 'bad', 'task.looping'],
  ['failed', 'bad', 'task.failed'],
  ['rejected', 'bad', 'task.rejected'],
  ['unknown', 'bad', 'task.unknown'],
] as const satisfies readonly (readonly [Glyph, Family, string])[];

/** Scale steps for tasks that an update has and has not reached. */
export const ON_VERSION: Step = 4;
export const OFF_VERSION: Step = 1;

/** Display options shared by all cards. The object keeps its identity until an option changes. */
export interface MapView {
  readonly by: ColourBy;
  readonly terms: readonly Term[];
  /** Node names, so that `node:worker-1` does not match worker-10. */
  readonly names: Counts;
  readonly stateLabel: (state: ViewState) => string;
  readonly nowMs: number;
  /** Color index of each service. */
  readonly orderOf: ReadonlyMap<string, number>;
  /** Set only in the version color mode. */
  readonly serviceOf: ReadonlyMap<string, ServiceRow> | undefined;
  /** Set only in the CPU and memory color modes. */
  readonly usageOf: ((taskId: string) => ContainerUsage | undefined) | undefined;
}

/** View model of a task tile. It holds only primitives, for shallow comparison. */
export interface Tile {
  readonly id: string;
  readonly name: string;
  readonly href: string;
  readonly serviceId: string;
  readonly stateLabel: string;
  readonly family: ViewState['family'];
  readonly glyph: ViewState['glyph'];
  /** Index in the categorical palette. */
  readonly series: number | undefined;
  readonly step: Step | undefined;
  readonly isDim: boolean;
}

/** Shallow comparison that lets an unchanged tile skip rendering. */
export function isSameTile(a: Tile, b: Tile): boolean {
  return (Object.keys(a) as (keyof Tile)[]).every((key) => a[key] === b[key]);
}

/** Applies the color mode to healthy tasks only, so that failures are visible in every mode. */
function colorOf(task: TaskRow, state: ViewState, view: MapView): Pick<Tile, 'series' | 'step'> {
  const plain = { series: undefined, step: undefined };
  if (state.family !== 'ok') {
    return plain;
  }
  switch (view.by) {
    case 'state':
      return plain;
    case 'service':
      return { ...plain, series: view.orderOf.get(task.serviceId) ?? 0 };
    case 'cpu': {
      const used = view.usageOf?.(task.id)?.cpusUsed;
      return used === undefined ? plain : { ...plain, step: stepOf(SCALES.cpu, used) };
    }
    case 'memory': {
      const used = view.usageOf?.(task.id)?.memoryUsedBytes;
      return used === undefined ? plain : { ...plain, step: stepOf(SCALES.memory, used) };
    }
    case 'version': {
      const service = view.serviceOf?.get(task.serviceId);
      return service === undefined
        ? plain
        : { ...plain, step: isOnVersion(service, task) ? ON_VERSION : OFF_VERSION };
    }
  }
}

function compareTasks(a: TaskRow, b: TaskRow): number {
  return a.serviceName === b.serviceName
    ? a.slot - b.slot || a.createdAtMs - b.createdAtMs
    : a.serviceName < b.serviceName
      ? -1
      : 1;
}

interface Description extends Pick<Tile, 'name' | 'href' | 'stateLabel' | 'family'> {
  readonly node: NodeRow | undefined;
  readonly fields: FilterFields;
}

/** Each key in the filter visits all tasks, so their texts are kept until they change. */
const descriptions = new WeakMap<TaskRow, Description>();

function describe(task: TaskRow, node: NodeRow | undefined, view: MapView, state: ViewState): Description {
  const stateLabel = view.stateLabel(state);
  const known = descriptions.get(task);
  if (known?.stateLabel === stateLabel && known.family === state.family && known.node === node) {
    return known;
  }
  const fields = taskFilterFields(task, node, { state, stateLabel });
  const { family } = state;
  const description = { name: taskName(task, node), href: taskHref(task), stateLabel, family, node, fields };
  descriptions.set(task, description);
  return description;
}

export function matchesView(task: TaskRow, node: NodeRow | undefined, view: MapView): boolean {
  const { fields } = describe(task, node, view, taskStateAt(task, node, view.nowMs));
  return matchesFilter(view.terms, fields, view.names);
}

/** Returns a node's tiles, sorted by service and slot so that a state change never moves a tile. */
export function tilesOf(
  tasks: readonly TaskRow[],
  node: NodeRow | undefined,
  view: MapView,
): readonly Tile[] {
  return tasks
    .filter((task) => occupiesNode(task))
    .toSorted(compareTasks)
    .map((task) => {
      const state = taskStateAt(task, node, view.nowMs);
      const { name, href, stateLabel, fields } = describe(task, node, view, state);
      return {
        id: task.id,
        name,
        href,
        serviceId: task.serviceId,
        stateLabel,
        family: state.family,
        glyph: state.glyph,
        ...colorOf(task, state, view),
        isDim: !matchesFilter(view.terms, fields, view.names),
      };
    });
}
