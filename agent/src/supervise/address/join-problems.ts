/** Decides whether a host can work as a node at its addresses. Pure. */
import { isPublicAddress } from '@skep/model/node-addresses';

export interface Reachability {
  readonly role: 'worker' | 'manager';
  readonly advertiseAddr: string;
  /** The source address of this host's connection, as the leader sees it. */
  readonly observedAddr: string;
  readonly localAddresses: readonly string[];
  /** The port that the leader has tried, and the addresses at which it reached this host. */
  readonly port: number;
  readonly reachable: readonly string[];
}

export interface JoinProblem {
  readonly message: string;
  /** The node can work, with the limit that the message names. */
  readonly isWarning?: boolean;
  /** It rejects the join also in a cluster without strict node addresses. */
  readonly isBinding?: boolean;
}

export function reachabilityProblem(facts: Reachability): JoinProblem | undefined {
  const { role, advertiseAddr, observedAddr, localAddresses, reachable } = facts;
  if (reachable.includes(advertiseAddr)) {
    return undefined;
  }
  const port = `port ${String(facts.port)}/tcp`;
  const failure = `the leader cannot reach this host at ${advertiseAddr}, ${port}`;
  if (reachable.includes(observedAddr)) {
    return { message: `${failure}, but reaches it at ${observedAddr}; use --advertise-addr ${observedAddr}` };
  }
  if (!localAddresses.includes(observedAddr)) {
    return {
      message:
        `${failure}. The host is behind NAT (its connections come from ${observedAddr}), and the NAT or a firewall blocks inbound connections; ` +
        "open or forward Skep's ports, or connect the hosts with a VPN and set --advertise-addr to its address",
    };
  }
  if (!localAddresses.includes(advertiseAddr)) {
    return {
      message: `${failure}, and no interface of this host has that address; correct --advertise-addr, or open the port`,
    };
  }
  const remedy = 'open the port to the other nodes, or correct --advertise-addr';
  return role === 'manager'
    ? { message: `${failure}, which a manager needs; ${remedy}` }
    : { message: `${failure}, so other nodes cannot get its images and volumes; ${remedy}`, isWarning: true };
}

export interface ClusterEncryption {
  /** Whether the ingress network is encrypted. */
  readonly isEncrypted: boolean;
  readonly hasEncryptedLinks?: boolean | undefined;
  /** Names the nodes that cannot encrypt. */
  readonly encryptionProblems?: string | undefined;
}

/** `obstacle` is the reason that this host cannot encrypt. */
export function encryptionProblem(
  { isEncrypted, hasEncryptedLinks = false, encryptionProblems }: ClusterEncryption,
  dataPathAddr: string,
  obstacle: string | undefined,
): JoinProblem | undefined {
  if (obstacle !== undefined && isEncrypted) {
    return { message: `the cluster encrypts its networks, and this host cannot: ${obstacle}` };
  }
  if (isPublicAddress(dataPathAddr) && !isEncrypted && (obstacle ?? encryptionProblems) !== undefined) {
    const cause =
      obstacle === undefined
        ? `these nodes cannot encrypt: ${encryptionProblems ?? ''}`
        : `this host cannot encrypt: ${obstacle}`;
    return {
      message: `traffic to the public address ${dataPathAddr} must be encrypted, but ${cause}. Alternatively, use a private --data-path-addr`,
      isBinding: true,
    };
  }
  return obstacle !== undefined && hasEncryptedLinks
    ? {
        message: `traffic to the cluster's public nodes is encrypted, and this host cannot encrypt: ${obstacle}`,
        isBinding: true,
      }
    : undefined;
}
