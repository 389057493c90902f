import type { CheckView, Client, FindingView } from '@skep/contract';
import { CLUSTER, checkHost, keyOf, type Finding } from '@skep/health/host';
import { errorMessage } from '@skep/kernel';
import { evidenceOf, explainReason, type Reason } from '@skep/reasons';

import type { Connection } from '../../connection/connection.ts';
import { readFindings } from '../../connection/findings.ts';
import { hostInfo } from '../../connection/host-info.ts';
import { terminalReader } from '../../terminal/locale.ts';

/** A check with its findings. */
export interface Section extends CheckView {
  readonly findings: readonly FindingView[];
  /** Describes a check that has passed. */
  readonly summary?: string;
}

const HOST = 'this host';

/** Returns the checks of the local host and of the cluster. A request that fails becomes a finding. */
export async function collectSections(connection: Connection): Promise<Section[]> {
  const { target, client } = connection;
  if (target.kind !== 'socket') {
    return [singleFinding(HOST, 'info', 'unchecked.remote', { url: target.url }), ...(await cluster(client))];
  }
  try {
    const info = await hostInfo(connection);
    const findings = checkHost(info).map((finding) => toView(HOST, finding));
    const host = sectionOf(HOST, findings, `active, ${info.role ?? 'no role'}`);
    if (info.role === 'worker') {
      return [host, singleFinding('cluster', 'unknown', 'unchecked.worker')];
    }
    return info.state === 'inactive' ? [host] : [host, ...(await cluster(client))];
  } catch (error) {
    return [singleFinding(HOST, 'error', 'unchecked.request', { error: errorMessage(error) })];
  }
}

async function cluster(client: Client): Promise<Section[]> {
  try {
    const health = await readFindings(client);
    const byCheck = Map.groupBy(health.items, ({ check }) => check);
    return health.checks.map((check) => ({ ...check, findings: byCheck.get(check.name) ?? [] }));
  } catch (error) {
    return [singleFinding('cluster', 'error', 'unchecked.request', { error: errorMessage(error) })];
  }
}

function sectionOf(name: string, findings: readonly FindingView[], summary = ''): Section {
  return { name, findings, summary, checked: 1, status: findings.length === 0 ? 'ok' : 'error' };
}

function singleFinding(
  name: string,
  severity: Finding['severity'],
  code: string,
  params: Reason['params'] = {},
): Section {
  return sectionOf(name, [toView(name, { subject: CLUSTER, severity, reason: { code, params } })]);
}

function toView(check: string, finding: Finding): FindingView {
  const { subject, severity, reason } = finding;
  const nowMs = Date.now();
  return {
    id: keyOf(finding),
    check,
    subject,
    affects: [],
    severity,
    sinceMs: nowMs,
    ...explainReason(reason, terminalReader(nowMs)),
    evidence: [reason, reason.cause ?? []].flat().map(evidenceOf),
  };
}
