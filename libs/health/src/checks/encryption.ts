import { encryptionProblemOf } from '@skep/model/network-encryption';
import { formatNames, nodeName } from '@skep/reasons';

import type { CheckResult, ClusterState } from '../check.ts';
import type { Finding } from '../finding.ts';
import { plainNetworkNames } from '../host/open-ports.ts';
import { nodeSubject } from '../subjects.ts';
import { clusterHint } from './cluster-hint.ts';

/** Reports the nodes that cannot encrypt, and the networks that the cluster's default does not cover. */
export function checkEncryption({ tx }: Pick<ClusterState, 'tx'>): CheckResult {
  const isDefault = tx.cluster()?.encryptNetworks === true;
  const plain = plainNetworkNames(tx.list('network'));
  const all = tx.list('node');
  const isUsed =
    isDefault || plain.length < tx.count('network') || all.some((node) => node.hasEncryptedLinks);
  const nodes = isUsed ? all.filter(({ status }) => status.state === 'ready') : [];
  const findings = nodes.flatMap((node): Finding[] => {
    const cause = encryptionProblemOf(node);
    const reason = { code: 'encryption.unavailable', params: { node: nodeName(node), cause } };
    return cause === undefined ? [] : [{ subject: nodeSubject(node), severity: 'warning', reason }];
  });
  if (isDefault && plain.length > 0) {
    findings.push(clusterHint('encryption.partial', { networks: formatNames(plain) }));
  }
  return { checked: nodes.length, findings };
}
