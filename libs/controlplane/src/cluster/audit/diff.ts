import type { AuditDetailPart, Service } from '@skep/model';
import { defaultOrderOf } from '@skep/model/update-order';

import { coded } from './audit-detail.ts';

import type { FieldChange } from '@skep/contract';
import { defined, isDeepEqual, isRecord, ownValue } from '@skep/kernel';

/** The most changes reported. A spec has far fewer fields. */
const CHANGES_MAX = 200;

/** Paths whose values appear in audit entries. Others, such as the environment and commands, may contain secrets. */
const SAFE_PATHS =
  /^(?:task\.container\.image|mode\.\w+|name|deployerPermissions|volumeFailover|failover\.\w+|restrictLoopback|publishIpv6|portReadiness|startFirst|pinDigests|addressPools|subnetPrefixLength|reservedPorts|portTakeoverDelayMs|historyRetentionMs|strictNodeAddresses|maskSensitiveValues|requireSecondFactor|encryptNetworks|networkKeyIntervalMs|logDriver\.(?:name|options\.max-(?:size|file))|logRetention\.\w+|systemReserved\.\w+|alertThresholds\.\w+|update\..*|rollback\..*|endpoint\.ports.*)$/;

/**
 * Returns the fields that differ between two JSON values, by path. Lists of objects are compared entry by entry, and
 * other lists as a unit.
 */
export function fieldChanges(before: unknown, after: unknown): FieldChange[] {
  const changes: FieldChange[] = [];
  collect(before, after, '', changes);
  return changes.slice(0, CHANGES_MAX);
}

function collect(before: unknown, after: unknown, path: string, changes: FieldChange[]): void {
  if (isRecord(before) && isRecord(after)) {
    for (const key of [...new Set([...Object.keys(before), ...Object.keys(after)])].sort()) {
      collect(ownValue(before, key), ownValue(after, key), path === '' ? key : `${path}.${key}`, changes);
    }
    return;
  }
  if (isObjectList(before) && isObjectList(after)) {
    const [removed, added] = withoutCommonEntries(before, after);
    for (let index = 0; index < Math.max(removed.length, added.length); index += 1) {
      collect(removed[index], added[index], `${path}[${String(index)}]`, changes);
    }
    return;
  }
  if (!isDeepEqual(before, after)) {
    changes.push(defined({ path, before, after }));
  }
}

/**
 * Replaces with undefined the entries that both lists have in the same order. Otherwise an inserted mount would look
 * like a change to each of the following ones.
 */
function withoutCommonEntries(before: readonly unknown[], after: readonly unknown[]): [unknown[], unknown[]] {
  const removed = [...before];
  let next = 0;
  const added = after.map((entry) => {
    const found = before.findIndex((other, index) => index >= next && isDeepEqual(other, entry));
    if (found === -1) {
      return entry;
    }
    removed[found] = undefined;
    next = found + 1;
    return undefined;
  });
  return [removed, added];
}

/** Formats changes as one line for an audit entry. */
export function summarize(changes: readonly FieldChange[]): AuditDetailPart[] {
  return changes.length === 0 ? coded('none') : coded('text', changes.map(summarizeOne).join(', '));
}

/** Whether the values of a change cannot contain a secret. */
export function isSafeChange({ path, before, after }: FieldChange): boolean {
  return SAFE_PATHS.test(path) && !isRecord(before) && !isRecord(after);
}

function summarizeOne(change: FieldChange): string {
  const { path, before, after } = change;
  return isSafeChange(change) ? `${path} ${toText(before)} -> ${toText(after)}` : path;
}

export function toText(value: unknown): string {
  return value === undefined ? 'unset' : typeof value === 'string' ? value : JSON.stringify(value);
}

function isObjectList(value: unknown): value is unknown[] {
  return Array.isArray(value) && value.some(isRecord);
}

/** Docker clients send these defaults explicitly when they update a service. */
const DEFAULTS: Readonly<Record<string, unknown>> = {
  'endpoint.mode': 'vip',
  'task.restart.condition': 'any',
  'task.restart.maxAttempts': 0,
  'update.failureAction': 'pause',
  'update.maxFailurePerMille': 0,
  'update.parallelism': 1,
};

/** Returns the changed fields of a spec, except for those that only add or remove a default value of `service`. */
export function significantChanges(
  before: unknown,
  after: unknown,
  service: Service | undefined,
): FieldChange[] {
  return fieldChanges(before, after).filter(
    (change) =>
      !isDefault(change.path, change.before, service) || !isDefault(change.path, change.after, service),
  );
}

function isDefault(path: string, value: unknown, service: Service | undefined): boolean {
  if (typeof value === 'object' && value !== null) {
    return Object.entries(value).every(([key, item]) => isDefault(`${path}.${key}`, item, service));
  }
  // An explicit `start-first` differs from that default, which falls back to `stop-first` without spare capacity.
  if (value === 'stop-first' && service !== undefined && /^(?:update|rollback)\.order$/.test(path)) {
    return value === defaultOrderOf(service, path === 'update.order' ? 'update' : 'rollback');
  }
  return value === undefined || value === DEFAULTS[path.replace(/^rollback\./, 'update.')];
}
