import type { Node } from '@skep/model';
import { conditionReasons, isDataPathFinding, nodeName, unprobedNodes } from '@skep/reasons';

import type { HostInfo } from '../../connection/host-info.ts';
import type { Finding } from './finding.ts';

const NAMES_MAX = 8;

/** Joins names and truncates a long list. */
export function formatNames(names: readonly string[]): string {
  const rest = names.length - NAMES_MAX;
  return [...names.slice(0, NAMES_MAX), ...(rest > 0 ? [`+${String(rest)}`] : [])].join(', ');
}

export function formatNodeNames(nodes: readonly Node[]): string {
  return formatNames(nodes.map(nodeName));
}

/** Summarizes the data path probe. Individual failures are node conditions and are listed with the nodes. */
export function checkDataPath(nodes: readonly Node[]): Finding[] {
  const unprobed = unprobedNodes(nodes);
  const probed = nodes.filter((node) => node.status.state === 'ready' && !unprobed.includes(node));
  const failing = nodes.filter((node) => conditionReasons(node).some(isDataPathFinding));
  const findings: Finding[] = [];
  if (failing.length > 0) {
    findings.push({ isOk: false, text: `data path: probes to ${formatNodeNames(failing)} are lost` });
  } else if (probed.length > 1) {
    const text = `data path: small and full-size probes pass between ${String(probed.length)} nodes`;
    findings.push({ isOk: true, text });
  }
  if (unprobed.length > 0) {
    const why = 'older version, no probe result yet, or no peer that probes';
    findings.push({
      isOk: true,
      isHint: true,
      text: `data path: not checked on ${formatNodeNames(unprobed)} (${why})`,
    });
  }
  return findings;
}

/** Returns the network problems that the host detects without the managers. */
export function checkHostNetwork(info: HostInfo): Finding[] {
  const { state, isConnected, certificateProblem, networkProblems = [] } = info;
  const connectionProblem =
    state === 'active' && isConnected === false
      ? `not connected to the leader; ${certificateProblem ?? `check that this host can reach ${managersOf(info)}`}`
      : certificateProblem;
  const texts = [connectionProblem ?? [], networkProblems].flat();
  return texts.map((text) => ({ isOk: false, text: `this host: ${text}` }));
}

function managersOf({ managers = [] }: HostInfo): string {
  return managers.length === 0 ? 'the managers' : managers.map(({ addr }) => addr).join(', ');
}
