import { environment } from './environment.ts';
import { BLKIO_NOTES, GPU_NOTES } from './key-notes.ts';
import { commandLine, flag, size, text, integer } from './scalars.ts';
import {
  anything,
  byKind,
  list,
  oneOf,
  scalar,
  settings,
  withStructure,
  type Output,
  type Shape,
} from './shapes.ts';

/** The service keys for host access, cgroup tuning and lifecycle hooks. */

const longDevice = settings({ source: text, target: text, permissions: text });
type LongDevice = Output<typeof longDevice>;

const gpuCount: Shape<number | 'all'> = scalar(
  ({ text: word }) =>
    word === 'all' || word === '-1' ? 'all' : /^[1-9]\d{0,3}$/.test(word) ? Number(word) : undefined,
  'a positive integer or all',
);

const longGpu = settings(
  { capabilities: list(text), driver: text, count: gpuCount, device_ids: list(text), options: anything },
  GPU_NOTES,
);
export type LongGpu = Output<typeof longGpu>;
export const gpuList = list(longGpu);
const allGpus = oneOf('all');

/** A size in bytes, or -1 for unlimited. */
const sizeOrUnlimited: Shape<number> = (cursor, report) =>
  cursor.tree.kind === 'scalar' && cursor.tree.text === '-1' ? -1 : size(cursor, report);

const perSecond = list(settings({ path: text, rate: size }));

const HOOK_KEYS = {
  command: commandLine,
  user: text,
  privileged: flag,
  working_dir: text,
  environment,
};
const hook = settings(HOOK_KEYS);

const signedNumber: Shape<number> = scalar(
  ({ text: digits }) => (/^[+-]?\d{1,4}$/.test(digits) ? Number(digits) : undefined),
  'a number from -1000 to 1000',
);

export const RUNTIME_KEYS = {
  privileged: flag,
  devices: list(byKind<string | LongDevice>({ scalar: text, map: longDevice })),
  device_cgroup_rules: list(text),
  gpus: byKind<LongGpu[]>({
    scalar: withStructure(
      (cursor, report) => (allGpus(cursor, report) === undefined ? undefined : [{ count: 'all' }]),
      allGpus.inside,
    ),
    list: gpuList,
  }),
  ipc: text,
  pid: text,
  uts: text,
  cgroup: text,
  cgroup_parent: text,
  userns_mode: text,
  blkio_config: settings(
    {
      weight: integer,
      weight_device: anything,
      device_read_bps: perSecond,
      device_write_bps: perSecond,
      device_read_iops: perSecond,
      device_write_iops: perSecond,
    },
    BLKIO_NOTES,
  ),
  cpu_shares: integer,
  cpu_period: integer,
  cpu_quota: integer,
  cpuset: text,
  memswap_limit: sizeOrUnlimited,
  mem_swappiness: signedNumber,
  oom_kill_disable: flag,
  oom_score_adj: signedNumber,
  pre_start: list(settings({ ...HOOK_KEYS, image: text, per_replica: flag })),
  post_start: list(hook),
  pre_stop: list(hook),
} satisfies Readonly<Record<string, Shape<unknown>>>;
