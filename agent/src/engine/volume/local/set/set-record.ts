// What a node stores about a volume set. A change of several steps is recorded first, so it can be finished after a crash.
import { CopyMark, DataClock, DirectoryOwner } from '@skep/model';
import { NodeVolume, SET_VOLUMES_MAX, SetRole } from '@skep/wire';
import { z } from 'zod';

/** The engine accepts any labels on a volume. */
const Labels = z.record(z.string(), z.string());

/** The files of an entry are not in place yet. */
const Arrival = z.object({
  /** The transfer whose temporary files receive what is at the entry's path now. */
  transferId: z.string(),
  /** Files at that path may be replaced. Otherwise they hold up the arrival. */
  replaces: z.boolean().optional(),
  /** The directory that becomes the entry's, relative to the root of the set. */
  staged: z.string().optional(),
  /** The record and lineage of the copy. Absent: they stay as they are. */
  commit: z
    .object({ labels: Labels, dataId: z.string(), clock: DataClock, mark: CopyMark.optional() })
    .optional(),
});
export type Arrival = z.infer<typeof Arrival>;

/** A volume or data directory whose files are in the set. */
const SetEntry = z.object({
  name: z.string(),
  /** Relative to the root of the set. */
  directory: z.string(),
  /** The canonical path of a data directory. */
  realPath: z.string().optional(),
  /** It holds the writes of a former primary, and is not a member. */
  isAside: z.boolean().optional(),
  arrival: Arrival.optional(),
});
export type SetEntry = z.infer<typeof SetEntry>;

/** A former entry that is still mounted. */
const Departure = SetEntry.extend({
  /** A plain copy of its files, which takes the place of the mount. */
  copy: z.string().optional(),
  /** The record of the volume goes too. */
  isForgotten: z.boolean().optional(),
});
export type Departure = z.infer<typeof Departure>;

export const SetRecord = z.object({
  isImage: z.boolean(),
  revision: z.int(),
  role: SetRole,
  entries: z.array(SetEntry),
  departures: z.array(Departure),
  /** Directories to delete, relative to the root of the set. */
  garbage: z.array(z.string()),
  hasQuota: z.boolean().optional(),
  /** At least the sequence number of each snapshot that was deleted. */
  sequence: z.int(),
  /** By node ID: the last snapshot that each standby has confirmed, and its version on this node. */
  replicated: z.record(z.string(), z.object({ name: z.string(), version: z.int() })),
  /** How this node became the primary. `version` is that of the live subvolume before any write. */
  promotion: z
    .object({
      transferId: z.string(),
      stateAtMs: z.int(),
      atMs: z.int(),
      fromNodeId: z.string().optional(),
      version: z.int(),
      /** The snapshots up to this number are those of the standby. */
      sequence: z.int(),
    })
    .optional(),
});
export type SetRecord = z.infer<typeof SetRecord>;

export const newSetRecord = (isImage: boolean): SetRecord => ({
  isImage,
  revision: 0,
  role: { type: 'none' },
  entries: [],
  departures: [],
  garbage: [],
  sequence: 0,
  replicated: {},
});

export const membersOf = ({ entries }: SetRecord): SetEntry[] =>
  entries.filter(({ isAside }) => isAside !== true);

export const SnapshotName = z.string().regex(/^\d{1,16}-\d{1,16}-[0-9a-f]{16}$/);

/** Describes a snapshot. It is stored next to the subvolume, so a set that has reached its size limit can still write it. */
export const Manifest = z.object({
  name: SnapshotName,
  term: z.int().nonnegative(),
  sequence: z.int().nonnegative(),
  /** When the primary had this state, by its clock. */
  atMs: z.int(),
  members: z
    .array(
      z.object({
        name: NodeVolume.shape.name,
        labels: Labels,
        dataId: z.string().max(128),
        clock: DataClock,
        owner: DirectoryOwner.optional(),
      }),
    )
    .max(SET_VOLUMES_MAX),
});
export type Manifest = z.infer<typeof Manifest>;
