import { dockerPortOf } from '@skep/model';
import { certificateConfigOf } from '@skep/orchestrator';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { CLUSTER } from '../subjects.ts';
import { clusterHint } from './cluster-hint.ts';

const dnsKey = (nodeId: string): string => `node:${nodeId}:dnsProgram.missing`;

function notProbed(key: string): Finding {
  return { key, subject: CLUSTER, severity: 'unknown', reason: { code: 'unchecked.probe', params: {} } };
}

/** Checks that every manager has the program of the DNS provider, because any of them can become the leader. */
export function checkDnsProgram({ tx, dnsProgram }: Pick<ClusterState, 'tx' | 'dnsProgram'>): CheckResult {
  if (certificateConfigOf(tx).settings.dnsProvider === undefined) {
    return { checked: 0, findings: [] };
  }
  if (dnsProgram?.program === undefined) {
    const unsettled = tx.list('node').map(({ id }) => dnsKey(id));
    return { checked: 0, findings: [notProbed('probe:dns')], unsettled };
  }
  const {
    program: { names, remedy },
    managers,
    missing,
  } = dnsProgram;
  const program = names.join('/');
  const lacking = managers
    .filter(({ isInstalled }) => !isInstalled)
    .map(({ nodeId, node }): Finding => ({
      key: dnsKey(nodeId),
      subject: { kind: 'node', id: nodeId, name: node },
      severity: 'warning',
      reason: { code: 'dnsProgram.missing', params: { program, node, remedy } },
    }));
  const silent = missing.map(({ nodeId, node, reason }): Finding => ({
    subject: { kind: 'node', id: nodeId, name: node },
    severity: 'unknown',
    reason: { code: 'dnsProgram.unchecked', params: { program, node, cause: reason } },
  }));
  const unsettled = missing.map(({ nodeId }) => dnsKey(nodeId));
  return { checked: managers.length, findings: [...lacking, ...silent], unsettled };
}

/** A failed TLS handshake leaves the state of a listener unknown, because a firewall may admit only clients. */
export function dockerListenerFindings({
  tx,
  dockerEndpoints,
}: Pick<ClusterState, 'tx' | 'dockerEndpoints'>): Finding[] {
  if (dockerPortOf(tx.cluster()) === undefined) {
    return [];
  }
  const failures = dockerEndpoints
    ?.filter(({ error }) => error !== undefined)
    .map(({ node, error }): Finding => ({
      ...clusterHint('dockerApi.unreachable', { node, cause: error }),
      severity: 'unknown',
      key: `probe:docker:${node}`,
    }));
  return failures ?? [notProbed('probe:docker')];
}
