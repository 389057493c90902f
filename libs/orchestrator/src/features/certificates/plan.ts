import { defined } from '@skep/kernel';
import type { Certificate } from '@skep/model';
import type { PatchFields, ReadTx, WriteTx } from '@skep/store';

import { certificateConfigOf, type EffectiveConfig } from './config.ts';
import { automaticHostsOf, certificateIdOf, successionTimeOf, type AutomaticSource } from './demand.ts';
import { heldPreviewOrders } from './preview-orders.ts';
import { renewalPollTimeOf } from './renewal-info.ts';
import { isNotYetValid } from './status.ts';

const HOUR_MS = 3_600_000;
/** How long an unused certificate is kept. A redeploy within this time needs no new order. */
const RETENTION_MS = { acme: 30 * 24 * HOUR_MS, internal: HOUR_MS } as const;

interface Issuer {
  readonly source: AutomaticSource;
  readonly directoryUrl: string | undefined;
}

export type CertificateChange =
  | { readonly op: 'create'; readonly id: string; readonly name: string; readonly issuer: Issuer }
  | { readonly op: 'patch'; readonly id: string; readonly fields: PatchFields<Certificate> }
  | { readonly op: 'remove'; readonly id: string };

export interface CertificatePlan {
  /** Writes that make the automatic certificates match the domains and the settings. */
  readonly changes: CertificateChange[];
  /** Certificates to obtain or renew now, the longest overdue first. */
  readonly due: Certificate[];
  /** Certificates whose challenge record is no longer needed. */
  readonly cleanups: Certificate[];
  /** Certificates whose renewal information is due. */
  readonly polls: Certificate[];
  /** The next time at which the plan changes without a write. */
  readonly nextAtMs: number | undefined;
}

/** Decides what to do with each automatic certificate. A certificate is in at most one list of the plan. */
export function planCertificates(tx: ReadTx, nowMs: number): CertificatePlan {
  const config = certificateConfigOf(tx);
  const issuerOf = (source: AutomaticSource): Issuer => ({
    source,
    directoryUrl: source === 'acme' ? config.settings.directoryUrl : undefined,
  });
  const hosts = automaticHostsOf(tx, nowMs);
  const changes: CertificateChange[] = [];
  const due: Certificate[] = [];
  const cleanups: Certificate[] = [];
  const waiting: Waiting[] = [];
  const held = heldPreviewOrders(tx, nowMs);
  for (const certificate of tx.list('certificate').filter(({ source }) => source !== 'uploaded')) {
    const { id, name, challengeRecord, order } = certificate;
    const source = hosts.get(name);
    hosts.delete(name);
    const fields =
      source === undefined ? retire(certificate, nowMs) : retarget(certificate, issuerOf(source));
    const ownAtMs = source === undefined ? removalTimeOf(certificate) : attemptTimeOf(certificate, config);
    const atMs = held.has(id) ? nowMs + HOUR_MS : ownAtMs;
    if (fields !== undefined) {
      changes.push({ op: 'patch', id, fields });
    } else if (challengeRecord !== undefined && order === undefined) {
      cleanups.push(certificate);
    } else if (atMs > nowMs && !isNotYetValid(certificate, nowMs)) {
      waiting.push({ certificate, atMs });
    } else if (source === undefined) {
      changes.push({ op: 'remove', id });
    } else {
      due.push(certificate);
    }
  }
  for (const [name, source] of hosts) {
    changes.push({ op: 'create', id: certificateIdOf('automatic', name), name, issuer: issuerOf(source) });
  }
  due.sort((a, b) => attemptTimeOf(a, config) - attemptTimeOf(b, config) || (a.name < b.name ? -1 : 1));
  return { changes, due, cleanups, ...planWaiting(waiting, nowMs, nextSuccessionOf(tx, nowMs)) };
}

function nextSuccessionOf(tx: ReadTx, nowMs: number): number | undefined {
  return tx
    .list('certificate')
    .filter(({ source }) => source === 'uploaded')
    .map(successionTimeOf)
    .filter((atMs) => atMs > nowMs)
    .sort((a, b) => a - b)[0];
}

/** A certificate, and the time of its next attempt or its removal. */
interface Waiting {
  readonly certificate: Certificate;
  readonly atMs: number;
}

function planWaiting(
  waiting: readonly Waiting[],
  nowMs: number,
  successionAtMs: number | undefined,
): Pick<CertificatePlan, 'polls' | 'nextAtMs'> {
  const polls: Certificate[] = [];
  let nextAtMs = successionAtMs;
  for (const { certificate, atMs } of waiting) {
    const pollAtMs = renewalPollTimeOf(certificate);
    if (pollAtMs <= nowMs) {
      polls.push(certificate);
    }
    nextAtMs = Math.min(nextAtMs ?? atMs, atMs, pollAtMs > nowMs ? pollAtMs : atMs);
  }
  return { polls, nextAtMs };
}

/** A change of issuer restarts the issuance. The old certificate is served until the new one exists. */
function retarget(certificate: Certificate, issuer: Issuer): PatchFields<Certificate> | undefined {
  if (certificate.source !== issuer.source || certificate.directoryUrl !== issuer.directoryUrl) {
    return {
      ...issuer,
      nextAttemptAtMs: undefined,
      failure: undefined,
      order: undefined,
      unusedSinceMs: undefined,
    };
  }
  return certificate.unusedSinceMs === undefined ? undefined : { unusedSinceMs: undefined };
}

/** Marks a certificate as unused. Before its removal, it drops the order so that the challenge record is removed. */
function retire(certificate: Certificate, nowMs: number): PatchFields<Certificate> | undefined {
  if (certificate.unusedSinceMs === undefined) {
    return { unusedSinceMs: nowMs };
  }
  return certificate.order !== undefined && removalTimeOf(certificate) <= nowMs
    ? { order: undefined }
    : undefined;
}

/** An unused object is kept while its certificate, its order or its backoff could save a request to the CA. */
function removalTimeOf(certificate: Certificate): number {
  const { source, bundle, order, failure, nextAttemptAtMs = 0, unusedSinceMs = 0 } = certificate;
  const retentionMs = RETENTION_MS[source === 'acme' ? 'acme' : 'internal'];
  return Math.max(
    Math.min(unusedSinceMs + retentionMs, bundle?.notAfterMs ?? 0),
    order === undefined ? 0 : unusedSinceMs + HOUR_MS,
    (failure?.rejections ?? 0) > 0 ? nextAttemptAtMs : 0,
  );
}

/** New settings may have fixed a failure, so they end its backoff. They do not end a wait that the CA demands. */
function attemptTimeOf({ nextAttemptAtMs = 0, failure }: Certificate, config: EffectiveConfig): number {
  const isOutdated = failure !== undefined && failure.settingsRevision !== config.settingsRevision;
  return Math.max(isOutdated ? 0 : nextAttemptAtMs, failure?.retryAtMs ?? 0);
}

export function applyCertificateChanges(tx: WriteTx, changes: readonly CertificateChange[]): void {
  for (const change of changes) {
    const { id } = change;
    if (change.op === 'create') {
      tx.create('certificate', defined({ id, name: change.name, ...change.issuer }));
    } else if (change.op === 'patch') {
      tx.patch('certificate', id, change.fields);
    } else {
      tx.remove('certificate', id);
    }
  }
}
