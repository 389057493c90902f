import { createHash } from 'node:crypto';

import type {
  ClusterRow,
  ClusterView,
  ConfigView,
  EventView,
  MeView,
  SecretView,
  ServiceView,
  StackRow,
  StackView,
  TaskCounts,
  TokenView,
  UserView,
} from '@skep/contract';
import { certificateExpiryMs } from '@skep/controlplane';
import { defined } from '@skep/kernel';
import {
  currentReleaseOf,
  failoverSettingsOf,
  type ApiToken,
  type Cluster,
  type ClusterCa,
  type Config,
  type HistoryEntry,
  type Secret,
  type Service,
  type Stack,
  type User,
} from '@skep/model';
import { ownerNameOf } from '@skep/orchestrator/admin/access/access';
import { stackRollbackTarget } from '@skep/orchestrator/features/releases/stack-releases';
import { countSlots, countTasks, expectedTasks } from '@skep/reasons';
import type { ReadTx } from '@skep/store';

import { grantsOf, permissionsOfPrincipal } from '../access/authorization.ts';
import type { Principal } from '../access/principal.ts';
import { toGitSummary } from './git-view.ts';

// These views list their fields, so that a newly stored one stays private until it is added here.
const CLUSTER_FIELDS = [
  'id',
  'version',
  'createdAtMs',
  'updatedAtMs',
  'spec',
  'addressPools',
  'subnetPrefixLength',
  'dataPathPort',
  'volumeFailover',
  'restrictLoopback',
  'publishIpv6',
  'reservedPorts',
  'portTakeoverDelayMs',
  'strictNodeAddresses',
  'portReadiness',
  'startFirst',
  'pinDigests',
  'maskSensitiveValues',
  'requireSecondFactor',
  'encryptNetworks',
  'networkKeyIntervalMs',
  'networkKeyGeneration',
  'logDriver',
  'logRetention',
  'historyRetentionMs',
  'alertThresholds',
  'systemReserved',
  'caForceRotate',
  'recovery',
] as const;
const USER_FIELDS = [
  'id',
  'version',
  'createdAtMs',
  'updatedAtMs',
  'name',
  'role',
  'isProjectMember',
  'groups',
  'disabled',
  'locale',
  'signedInAtMs',
] as const;
const SSO_FIELDS = ['issuer', 'subject', 'email', 'domain', 'verifiedAtMs', 'suspension'] as const;

function pick<T, K extends keyof T>(object: T, keys: readonly K[]): Pick<T, K> {
  return Object.fromEntries(
    keys.flatMap((key) => (object[key] === undefined ? [] : [[key, object[key]]])),
  ) as Pick<T, K>;
}

/**
 * Returns the cluster without its secrets. The functions in this file are the only place that removes secrets from
 * stored objects.
 */
export function toClusterView(cluster: Cluster): ClusterRow {
  const { ca, deployerRights: deployerPermissions, failover: failoverOverrides } = cluster;
  const caRotation = toCaRotationView(cluster);
  return {
    ...pick(cluster, CLUSTER_FIELDS),
    deployerPermissions,
    ...(caRotation === undefined ? {} : { caRotation }),
    ...(failoverOverrides === undefined ? {} : { failoverOverrides }),
    failover: failoverSettingsOf(cluster),
    ca: toRootCaView(ca),
  };
}

export function toRootCaView({ certificatePem, externalUrls }: Omit<ClusterCa, 'keyPem'>): ClusterView['ca'] {
  return defined({
    certificatePem,
    fingerprint: fingerprintOf(certificatePem),
    expiresAtMs: certificateExpiryMs(certificatePem),
    externalUrls,
  });
}

export function toCaRotationView({ ca, caRotation }: Cluster): ClusterView['caRotation'] {
  if (caRotation === undefined) {
    return undefined;
  }
  const { phase, stepId, startedAtMs, other, isCancelled = false } = caRotation;
  const [from, to] = phase === 'trust' ? [ca, other] : [other, ca];
  return { phase, stepId, startedAtMs, isCancelled, from: toRootCaView(from), to: toRootCaView(to) };
}

/**
 * Returns the standard SHA-256 fingerprint of a certificate. The stored one is Swarm's digest of the PEM text, which
 * join tokens use.
 */
function fingerprintOf(certificatePem: string): string {
  const [body = ''] = certificatePem.split('-----END', 1);
  const der = Buffer.from(body.replace(/^.*-----BEGIN[^\n]*/s, ''), 'base64');
  return `sha256:${createHash('sha256').update(der).digest('hex')}`;
}

export function toPayloadView(payload: Secret | Config): SecretView & ConfigView {
  const { data: _data, declaredDigest: _digest, ...rest }: Secret = payload;
  return rest;
}

/** `sessions` is the number of open sessions. */
export function toUserView(user: User, sessions: number, nowMs: number): UserView {
  const { secondFactor, link } = user;
  const sso = user.sso && pick(user.sso, SSO_FIELDS);
  const linkExpiresAtMs = link !== undefined && link.expiresAtMs > nowMs ? link.expiresAtMs : undefined;
  const secondFactors = [...new Set(secondFactor?.factors.map(({ type }) => type))].sort();
  return defined({ ...pick(user, USER_FIELDS), sso, secondFactors, sessions, linkExpiresAtMs });
}

/** A token that was created on a manager host has the owner `local:<id>`, which is not a user. */
export function toTokenView(tx: ReadTx, token: ApiToken): TokenView {
  const { tokenSha256: _tokenSha256, certificate: _certificate, ...rest } = token;
  return { ...rest, ownerName: ownerNameOf(tx, token) };
}

export function toServiceView(tx: ReadTx, service: Service): ServiceView {
  return { ...service, tasks: taskCountsOf(tx, service) };
}

export function taskCountsOf(tx: ReadTx, service: Service): TaskCounts {
  return countTasks(service, tx.tasksByService(service.id), (id) => tx.get('node', id));
}

export function servicesOfStack(tx: ReadTx, name: string): Service[] {
  return tx.find('service', 'stack', name);
}

/** Returns a stack without its source and its private Git settings. */
export function toStackRow(stack: Stack): StackRow {
  const {
    source: _source,
    variables: _variables,
    copies: _copies,
    git,
    deployedAtMs,
    releases,
    ...row
  } = stack;
  const { state, hasRolledBackService } = currentReleaseOf(stack);
  const failed = releases.history.filter((each) => each.state === 'failed').map(({ revision }) => revision);
  const lastGoodRevision = releases.good[0]?.revision;
  return {
    ...row,
    ...defined<Partial<StackRow>>({
      releaseState: state,
      failedRevisions: failed.length === 0 ? undefined : failed,
      hasRolledBackService,
      lastGoodRevision,
      lastGoodCommit: releases.history.find(({ revision }) => revision === lastGoodRevision)?.commitId,
      rollbackError: releases.rollbackError,
    }),
    rollbackRevision: stackRollbackTarget(stack) ?? null,
    updatedAtMs: deployedAtMs ?? row.updatedAtMs,
    ...(git === undefined ? {} : { git: toGitSummary(git) }),
  };
}

export type ServiceCounts = Pick<ServiceView, 'tasks'> & {
  readonly slots: NonNullable<ServiceView['slots']>;
};

export function toStackView(
  stack: Stack,
  services: readonly Service[],
  countsOf: (service: Service) => ServiceCounts,
): StackView {
  const counts = services.map((service) => {
    const { tasks, slots } = countsOf(service);
    const desired = expectedTasks(service, tasks);
    // The extra task of a start-first update must not hide a task that another service lacks.
    return {
      running: service.stopped === undefined ? Math.min(tasks.running, desired) : tasks.running,
      desired,
      slots,
    };
  });
  const stoppedServices = services.filter(({ stopped }) => stopped !== undefined).length;
  const sleepingServices = services.filter(({ sleeping }) => sleeping !== undefined).length;
  return {
    ...toStackRow(stack),
    hasSource: stack.source !== undefined,
    services: services.length,
    ...(stoppedServices === 0 ? {} : { stoppedServices }),
    ...(sleepingServices === 0 ? {} : { sleepingServices }),
    tasks: {
      running: counts.reduce((sum, { running }) => sum + running, 0),
      desired: counts.reduce((sum, { desired }) => sum + desired, 0),
    },
    slots: countSlots(counts.map(({ slots }) => slots)),
  };
}

export function toMeView(tx: ReadTx, principal: Principal): MeView {
  const permissions = [...permissionsOfPrincipal(tx, principal)];
  return defined({
    principal: principal.id,
    name: principal.name,
    role: principal.role,
    via: principal.kind === 'token' || principal.kind === 'local' ? principal.kind : 'session',
    permissions,
    allPermissions: permissions,
    project: principal.project,
    isProjectMember: grantsOf(tx, principal).hasDefaultRole ? undefined : true,
    userId: principal.userId,
    tokenId: principal.tokenId,
    locale: principal.locale,
    sessionExpiresAtMs: principal.sessionExpiresAtMs,
  });
}

/** Converts an event that is still in the store. */
export function toEventView(entry: HistoryEntry): EventView | undefined {
  if (entry.record.type !== 'event') {
    return undefined;
  }
  const { type: _type, ...record } = entry.record;
  return { id: historyId(entry.logIndex, entry.seq), logIndex: entry.logIndex, seq: entry.seq, ...record };
}

export function historyId(logIndex: number, seq: number): string {
  return `${String(logIndex)}.${String(seq)}`;
}
