import { MASKED_VALUE, mask } from '@skep/contract';
import { defined, isDeepEqual, isRecord, ownValue } from '@skep/kernel';
import type { AuditChange, AuditRecord } from '@skep/model';
import type { Kind, WriteTx } from '@skep/store';

/** Every manager keeps the latest 20,000 records in memory, and syslog servers limit the size of a message. */
const TOTAL_CHARS_MAX = 4000;
const VALUE_CHARS_MAX = 300;

/**
 * The paths whose values are recorded, after masking as for a viewer. Of any other field, only booleans and numbers
 * are recorded, so a new field is safe until it is listed here.
 */
const RECORDED: Partial<Record<Kind, string>> = {
  cluster: `sso.issuer sso.clientId sso.displayName sso.consoleUrls sso.scopes sso.usernameClaim sso.groupsClaims
    sso.allowedGroups sso.allowedDomains sso.roleMappings
    spec addressPools deployerRights failover reservedPorts logDriver logRetention alertThresholds systemReserved
    proxy dockerListener silences heartbeat.host heartbeat.intervalMs audit.retentionDays requireSecondFactor`,
  node: 'spec',
  service: 'spec',
  network: 'spec',
  secret: 'spec',
  config: 'spec',
  stack: `message failureAction git.address git.ref git.paths git.secret git.everyMs git.isPruneOff git.build git.commit
    git.owner.actor git.previews.domain git.previews.project git.previews.branches git.previews.baseBranch
    git.previews.paths git.previews.basicAuth git.previews.seed.stack git.previews.seed.volumes
    git.previews.forge.apiUrl git.previews.owner.actor`,
  user: 'name role locale groups sso.issuer sso.subject sso.email sso.domain sso.suspension',
  apiToken: 'name role ownerId',
  login: 'registry repositories serviceId credentials.username',
  project: 'description bindings shares quota vault.address vault.namespace vault.appRole.mount',
  volume: 'nodeId',
  certificate: 'source bundle.hosts bundle.issuer bundle.notAfterMs',
};

/** Kinds and fields that Skep maintains as a result of a change. */
const DERIVED_KINDS: ReadonlySet<Kind> = new Set<Kind>([
  'task',
  'session',
  'attachment',
  'deployment',
  'jobRun',
  'stackRestore',
  'stackMove',
  'preview',
  'volumeSet',
  'volumeTransfer',
]);
const DERIVED_FIELDS: ReadonlySet<string> = new Set(
  'id version createdAtMs updatedAtMs changedFrom signedInAtMs mayEnrollUntilMs deployedAtMs deployedBy copies releases admissions imageAccess declaredRestrictions'.split(
    ' ',
  ),
);
/** All other fields of these kinds are derived. */
const SPEC_KINDS: ReadonlySet<Kind> = new Set<Kind>(['service', 'network']);

type FieldChange = Pick<AuditChange, 'path' | 'before' | 'after'>;
type Pair = readonly [before: unknown, after: unknown];

/** Returns the old and new values of the objects in a transaction. Updates come first, in case the list is cut. */
export function auditChanges(tx: Pick<WriteTx, 'changes'>): Pick<AuditRecord, 'changes' | 'hasMoreChanges'> {
  const changes: AuditChange[] = [];
  let chars = 0;
  for (const change of allChanges(tx)) {
    chars += JSON.stringify(change).length;
    if (chars > TOTAL_CHARS_MAX) {
      return { changes, hasMoreChanges: true };
    }
    changes.push(change);
  }
  return changes.length === 0 ? {} : { changes };
}

function* allChanges(tx: Pick<WriteTx, 'changes'>): Generator<AuditChange> {
  const objects = [...tx.changes()].filter(
    ({ kind, base, next }) => !DERIVED_KINDS.has(kind) && base !== next,
  );
  const isUpdate = ({ base, next }: (typeof objects)[number]): number => Number(Boolean(base && next));
  for (const { kind, base, next } of objects.sort((a, b) => isUpdate(b) - isUpdate(a))) {
    const name = displayName(next ?? base);
    const recorded = RECORDED[kind]?.split(/\s+/) ?? [];
    const [before, after] = [base, next].map((object) => object && ownFields(kind, object));
    if (before === undefined || after === undefined) {
      const value = toText(visiblePart(before ?? after, '', recorded));
      yield { kind, name, path: '', ...(after === undefined ? { before: value } : { after: value }) };
      continue;
    }
    for (const change of compare('', [before, after], recorded)) {
      yield { kind, name, ...change };
    }
  }
}

function displayName(object: unknown): string {
  const { id, name, spec, description } = object as {
    readonly id: string;
    readonly name?: string;
    readonly spec?: { readonly name?: string };
    readonly description?: { readonly hostname?: string };
  };
  return shorten(spec?.name ?? name ?? description?.hostname ?? id);
}

function ownFields(kind: Kind, object: object): object {
  const isOwn = (field: string): boolean =>
    SPEC_KINDS.has(kind) ? field === 'spec' : !DERIVED_FIELDS.has(field);
  return Object.fromEntries(Object.entries(object).filter(([field]) => isOwn(field)));
}

const isAbove = (path: string, recorded: readonly string[]): boolean =>
  path === '' || recorded.some((each) => each.startsWith(`${path}.`));
const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`);
const fieldOf = (value: unknown, key: string): unknown =>
  isRecord(value) ? ownValue(value, key) : undefined;
const fieldsOf = ([before, after]: Pair, key: string): Pair => [fieldOf(before, key), fieldOf(after, key)];
const isPlain = (value: unknown): boolean =>
  value === undefined || typeof value === 'boolean' || typeof value === 'number';

function keysOf(pair: Pair): string[] {
  return [...new Set(pair.flatMap((side) => (isRecord(side) ? Object.keys(side) : [])))].sort();
}

/** Masks a value under its field name, on which the rules depend. */
function masked(value: unknown, path: string): unknown {
  const key = path.slice(path.lastIndexOf('.') + 1);
  return mask({ [key]: value })[key];
}

/** Returns a value without the fields that are not recorded. */
function visiblePart(value: unknown, path: string, recorded: readonly string[]): unknown {
  if (recorded.includes(path)) {
    return masked(value, path);
  }
  if (isRecord(value) && isAbove(path, recorded)) {
    return Object.fromEntries(
      Object.entries(value).map(([key, field]) => [key, visiblePart(field, join(path, key), recorded)]),
    );
  }
  return isPlain(value) ? value : undefined;
}

/** It does not descend into a field that is not recorded, because even its keys could be secret. */
function* compare(path: string, pair: Pair, recorded: readonly string[]): Generator<FieldChange> {
  if (isDeepEqual(...pair)) {
    return;
  }
  if (recorded.includes(path)) {
    yield* compareRecorded(path, pair, [masked(pair[0], path), masked(pair[1], path)]);
  } else if (isAbove(path, recorded)) {
    for (const key of keysOf(pair)) {
      yield* compare(join(path, key), fieldsOf(pair, key), recorded);
    }
  } else {
    const [before, after] = pair.map((side) => (isPlain(side) ? side : MASKED_VALUE));
    yield toChange(path, [before, after]);
  }
}

/** The real values decide what has changed, and their masked copies are recorded. */
function* compareRecorded(path: string, pair: Pair, shown: Pair): Generator<FieldChange> {
  if (isDeepEqual(...pair)) {
    return;
  }
  if (pair.every((side) => side === undefined || isRecord(side))) {
    for (const key of keysOf(pair)) {
      yield* compareRecorded(join(path, key), fieldsOf(pair, key), fieldsOf(shown, key));
    }
    return;
  }
  const removed = itemsOnlyIn(pair, shown[0]);
  const added = itemsOnlyIn([pair[1], pair[0]], shown[1]);
  yield removed !== undefined && added !== undefined && removed.length + added.length > 0
    ? toChange(`${path}[]`, [removed, added])
    : toChange(path, shown);
}

/** Returns the masked items that only the first list has, or undefined if the lists cannot be compared by item. */
function itemsOnlyIn([list, other]: Pair, shown: unknown): unknown[] | undefined {
  if (
    !Array.isArray(list) ||
    !Array.isArray(other) ||
    !Array.isArray(shown) ||
    shown.length !== list.length
  ) {
    return undefined;
  }
  const others = new Set(other.map(canonical));
  return (shown as unknown[]).filter((_, index) => !others.has(canonical(list[index])));
}

/** Stored objects have their keys in another order than new ones. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_, field: unknown) =>
    isRecord(field) ? Object.fromEntries(Object.entries(field).sort(([a], [b]) => (a < b ? -1 : 1))) : field,
  );
}

function toChange(path: string, pair: Pair): FieldChange {
  const [before, after] = pair.map((side) => (side === undefined ? undefined : toText(side)));
  return defined({ path: shorten(path), before, after });
}

function toText(value: unknown): string {
  return shorten(JSON.stringify(value));
}

/** A cut can split a surrogate pair, which CBOR cannot encode. */
function shorten(text: string): string {
  return (text.length > VALUE_CHARS_MAX ? `${text.slice(0, VALUE_CHARS_MAX)}…` : text).toWellFormed();
}
