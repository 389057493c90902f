import type {
  ApiToken,
  Attachment,
  AuditCursor,
  BackupPlan,
  BackupRecord,
  Certificate,
  CertificateConfig,
  Cluster,
  Config,
  Deployment,
  JobRunRecord,
  Login,
  Network,
  Node,
  Preview,
  Project,
  Secret,
  Service,
  ServiceWebhook,
  Session,
  Stack,
  StackMove,
  StackRestore,
  Task,
  Upgrade,
  User,
  Volume,
  VolumeSet,
  VolumeTransfer,
} from '@skep/model';

/** Maps each kind of stored object to its type. Append only: the names are stored in log entries and snapshots. */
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
  certificate: Certificate;
  certificateConfig: CertificateConfig;
  serviceWebhook: ServiceWebhook;
  jobRun: JobRunRecord;
  deployment: Deployment;
  stackRestore: StackRestore;
  auditCursor: AuditCursor;
  project: Project;
  stackMove: StackMove;
  volumeSet: VolumeSet;
  preview: Preview;
}

export type Kind = keyof ObjectOf;

/** All kinds, in snapshot order. */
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
  'certificate',
  'certificateConfig',
  'serviceWebhook',
  'jobRun',
  'deployment',
  'stackRestore',
  'auditCursor',
  'project',
  'stackMove',
  'volumeSet',
  'preview',
] as const satisfies readonly Kind[];

/** Kinds that are written with the `merge` action. It cannot fail, so such a write never rejects the entry that it is part of. */
const MERGED: ReadonlySet<string> = new Set<Kind>([
  'volume',
  'volumeTransfer',
  'certificate',
  'certificateConfig',
  'deployment',
  'stackRestore',
  'auditCursor',
  'stackMove',
  'volumeSet',
  'preview',
]);

export function isMerged(kind: string): boolean {
  return MERGED.has(kind);
}

const KNOWN: ReadonlySet<string> = new Set(KINDS);

export function isKind(text: string): text is Kind {
  return KNOWN.has(text);
}

/** Kinds whose names are unique in the cluster. Names are case-insensitive, as in Swarm. */
const NAMED_KINDS = [
  'service',
  'network',
  'secret',
  'config',
  'stack',
  'user',
] as const satisfies readonly Kind[];
export type NamedKind = (typeof NAMED_KINDS)[number];

export function isNamed(kind: Kind): kind is NamedKind {
  return NAMED_KINDS.some((named) => named === kind);
}

/** The display name of each kind, for messages. */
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
  volumeSet: 'volume set',
  certificate: 'certificate',
  certificateConfig: 'certificate settings',
  serviceWebhook: 'webhook',
  jobRun: 'job run',
  deployment: 'deployment',
  stackRestore: 'stack restore',
  auditCursor: 'audit forwarding cursor',
  project: 'project',
  stackMove: 'stack move',
  preview: 'preview',
};

/** Returns an object's name for messages, or its ID if it has none. */
export function titleOf<K extends Kind>(kind: K, object: ObjectOf[K]): string {
  return kind === 'task' ? object.id : nameOf(object);
}

/** Returns an object's name, or its ID if it has none. Name claims use it, so all versions must agree on the result. */
export function nameOf(object: ObjectOf[Kind]): string {
  const holder = object as { readonly name?: string; readonly spec?: { readonly name?: string } };
  return holder.spec?.name ?? holder.name ?? object.id;
}
