import type { Steps } from '@skep/kernel';
import { failoverSettingsOf, type Node, type Subject } from '@skep/model';
import {
  conditionReasons,
  holdReason,
  isDataPathFinding,
  isHeldNode,
  livenessReason,
  servicePortConflict,
  unprobedNodes,
  type Reason,
  formatNodeNames,
} from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import { domainStatesInSteps, domainSubjects } from '../domains/domain-states.ts';
import { openAlertKeys, type Finding } from '../finding.ts';
import { CLUSTER, nodeSubject, serviceSubject } from '../subjects.ts';
import { MINUTE_MS } from '../time.ts';

/** A node has a minute to reconnect, for example after an election. */
const ALERT = { holdMs: MINUTE_MS };

const isProxyReason = ({ code }: Reason): boolean => code.startsWith('node.proxy');

export function* checkNodes(state: ClusterState): Steps<CheckResult> {
  const { nodes } = state;
  const hasProxyProblem = nodes.some((node) => conditionReasons(node).some(isProxyReason));
  const domains = domainSubjects(hasProxyProblem ? yield* domainStatesInSteps(state) : []);
  const findingsOf = (node: Node, reason: Reason): Finding | Finding[] => {
    if (isProxyReason(reason)) {
      return conditionFinding(node, reason, domains);
    }
    if (reason.code === 'node.imageGcFailed') {
      // The alert about the disk's usage already covers it.
      return { ...conditionFinding(node, reason, []), severity: 'warning', alert: false };
    }
    return reason.code.startsWith('node.port')
      ? portFindings(node, reason, state)
      : conditionFinding(node, reason, []);
  };
  return {
    checked: nodes.length,
    findings: [
      ...holdFindings(nodes),
      ...nodes.flatMap((node) => [
        ...stateFindings(node, state),
        ...conditionReasons(node)
          .filter((reason) => !isDataPathFinding(reason))
          .flatMap((reason) => findingsOf(node, reason)),
      ]),
    ],
    unsettled: unsettledKeys(state),
  };
}

/** A node that is not ready reports nothing, so no alert about it resolves, whichever check has raised it. */
function unsettledKeys({ tx, nodes }: ClusterState): string[] {
  const lost = nodes.filter(({ status }) => status.state !== 'ready');
  const ids = new Set(lost.map(({ id }) => id));
  return [
    ...openAlertKeys(tx).filter((key) => ids.has(key.split(':')[1] ?? '')),
    ...lost.flatMap(({ id, status: { conditions = [] } }) => [
      `node:${id}`,
      ...conditions.map(({ kind }) => conditionKey(id, `node.${kind}`)),
    ]),
  ];
}

function holdFindings(nodes: readonly Node[]): Finding[] {
  const reason = holdReason(nodes);
  const affects = nodes.filter(isHeldNode).map(nodeSubject);
  return reason === undefined
    ? []
    : [{ key: 'failover', subject: CLUSTER, affects, severity: 'error', reason, alert: { holdMs: 10_000 } }];
}

function stateFindings(node: Node, { tx }: ClusterState): Finding[] {
  const { id, status, spec, manager } = node;
  if (isHeldNode(node) || (status.state === 'ready' && spec.availability === 'active')) {
    return [];
  }
  const subject = nodeSubject(node);
  const reason = livenessReason(node, failoverSettingsOf(tx.cluster()));
  if (reason === undefined) {
    const code = spec.availability === 'drain' ? 'node.drained' : 'node.paused';
    return [
      { subject, severity: 'info', reason: { code, params: { self: subject.name, node: subject.name } } },
    ];
  }
  const severity = status.state === 'disconnected' ? 'warning' : 'error';
  // One alert per host: an unreachable manager implies its node.
  const alert = manager?.reachability !== 'unreachable' && ALERT;
  return [{ key: `node:${id}`, subject, severity, reason, alert }];
}

/** Disk pressure continues the alert about a disk that fills up, so it has the same key. */
function conditionKey(nodeId: string, code: string): string {
  return code === 'node.diskPressure' ? `disk:${nodeId}` : `node:${nodeId}:${code}`;
}

function conditionFinding(node: Node, reason: Reason, affects: readonly Subject[]): Finding {
  const key = conditionKey(node.id, reason.code);
  return { key, subject: nodeSubject(node), affects, severity: 'error', reason, alert: ALERT };
}

/** A service that publishes only some of the ports gets a finding that names those. The node has one alert for all. */
function portFindings(node: Node, reason: Reason, { services }: ClusterState): Finding[] {
  const affects: Subject[] = [];
  const parts: Finding[] = [];
  for (const { service } of services.filter((each) => (each.service.endpoint?.ports.length ?? 0) > 0)) {
    const own = servicePortConflict(service, reason);
    if (own?.params['ports'] === reason.params['ports']) {
      affects.push(serviceSubject(service));
    } else if (own !== undefined) {
      const key = `${conditionKey(node.id, reason.code)}:${service.id}`;
      parts.push({ ...conditionFinding(node, own, [serviceSubject(service)]), key, alert: false });
    }
  }
  return [conditionFinding(node, reason, affects), ...parts];
}

/** Reports the results of the probes between nodes. Tasks can be running and still be unreachable. */
export function checkDataPath(state: ClusterState): CheckResult {
  const ready = state.nodes.filter(({ status }) => status.state === 'ready');
  const findings = ready.flatMap((node) =>
    conditionReasons(node)
      .filter(isDataPathFinding)
      .map((reason) => {
        const peers = (reason.params['peerIds'] ?? '').split(',').flatMap((id) => state.nodeOf(id) ?? []);
        const affects = [...peers.map(nodeSubject), ...overlayUsers([node, ...peers], state)];
        return conditionFinding(node, reason, affects);
      }),
  );
  const unprobed = unprobedNodes(ready);
  if (unprobed.length > 0) {
    findings.push({
      subject: CLUSTER,
      affects: [...unprobed.map(nodeSubject), ...overlayUsers(unprobed, state)],
      severity: 'unknown',
      reason: { code: 'cluster.unprobed', params: { nodes: formatNodeNames(unprobed) } },
    });
  }
  return { checked: ready.length < 2 ? 0 : ready.length - unprobed.length, findings };
}

/** The services that use an overlay network or the routing mesh on these nodes. */
function overlayUsers(nodes: readonly Node[], { tx }: ClusterState): Subject[] {
  const ids = nodes
    .flatMap(({ id }) => tx.tasksByNode(id))
    .filter(({ status, networks }) => status.state === 'running' && networks.length > 0)
    .map(({ serviceId }) => serviceId);
  return [...new Set(ids)].flatMap((id) => tx.get('service', id) ?? []).map(serviceSubject);
}
