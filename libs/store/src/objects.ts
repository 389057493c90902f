import type {
  ApiToken,
  Attachment,
  BackupPlan,
  BackupRecord,
  Cluster,
  Config,
  Login,
  Network,
  Node,
  Secret,
  Service,
  Session,
  Stack,
  Task,
  Upgrade,
  User,
  Volume,
  VolumeTransfer,
} from '@skep/model';

/** Every kind of stored object and its type. Append only: the names travel in log entries and snapshots. */
export interface ObjectOf {
  cluster: Cluster;
  node: Node;
  service: Service;
  task: Task;
  network: Network;
  secret: Secret;
  config: Config;
  stack: Stack;
  user: User;
  apiToken: ApiToken;
  session: Session;
  login: Login;
  backupPlan: BackupPlan;
  backup: BackupRecord;
  upgrade: Upgrade;
  attachment: Attachment;
  volume: Volume;
  volumeTransfer: VolumeTransfer;
}

export type Kind = keyof ObjectOf;

/** All kinds in the order in which snapshots hold them. */
export const KINDS = [
  'cluster',
  'node',
  'service',
  'task',
  'network',
  'secret',
  'config',
  'stack',
  'user',
  'apiToken',
  'session',
  'login',
  'backupPlan',
  'backup',
  'upgrade',
  'attachment',
  'volume',
  'volumeTransfer',
] as const satisfies readonly Kind[];

/**
 * Kinds that a manager of an earlier version may do without: it passes over them, and the cluster can go back to that
 * version. Their objects are only made and removed, without conditions, so that no entry is refused where they are missing.
 */
const IGNORABLE: ReadonlySet<string> = new Set<Kind>(['login', 'backupPlan', 'backup', 'upgrade']);

/**
 * Ignorable kinds whose objects change. They are written with the `merge` action, which cannot fail, so one entry can hold
 * them and other objects. They are not part of the digest, because a manager that ran an earlier version lacks some of
 * them until the leader writes them again.
 */
const MERGED: ReadonlySet<string> = new Set<Kind>(['volume', 'volumeTransfer']);

export function isIgnorable(kind: string): boolean {
  return IGNORABLE.has(kind) || MERGED.has(kind);
}

export function isMerged(kind: string): boolean {
  return MERGED.has(kind);
}

const KNOWN: ReadonlySet<string> = new Set(KINDS);

export function isKind(text: string): text is Kind {
  return KNOWN.has(text);
}

/** Kinds whose objects are found by a name that is unique in the cluster (without case, as in Swarm). */
export type NamedKind = 'service' | 'network' | 'secret' | 'config' | 'stack' | 'user';

/** What people call a kind in messages. */
export const KIND_TITLES: Readonly<Record<Kind, string>> = {
  cluster: 'cluster',
  node: 'node',
  service: 'service',
  task: 'task',
  network: 'network',
  secret: 'secret',
  config: 'config',
  stack: 'stack',
  user: 'user',
  apiToken: 'API token',
  session: 'session',
  login: 'registry credentials',
  backupPlan: 'backup schedule',
  backup: 'backup',
  upgrade: 'upgrade',
  attachment: 'container',
  volume: 'volume',
  volumeTransfer: 'volume transfer',
};

/** Name of an object in messages; its id when it has none. */
export function titleOf<K extends Kind>(kind: K, object: ObjectOf[K]): string {
  const holder = object as { readonly name?: string; readonly spec?: { readonly name?: string } };
  const name = kind === 'task' ? undefined : (holder.spec?.name ?? holder.name);
  return name ?? object.id;
}
