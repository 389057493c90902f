import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

import { SwarmError, parseHostPort, unwrap } from '@skep/kernel';
import { PREVIOUS_RELEASE } from '@skep/model';
import { DEFAULT_DATA_PATH_PORT } from '@skep/model/defaults';
import { ADDRESS_CHECK_TIMEOUT_MS, type RpcResponse } from '@skep/wire';

import { fetchJoinInfo, type JoinChecks } from '../../cluster/certificate-client.ts';
import { chooseAddresses, hostAddresses, managerAddress } from '../address/address.ts';
import {
  assertDataPathPortIsFree,
  imagePortOf,
  managerPortOf,
  observePortHost,
  withNodePorts,
  type NodePorts,
} from '../address/cluster-ports.ts';
import {
  encryptionProblem,
  reachabilityProblem,
  type JoinProblem,
  type Reachability,
} from '../address/join-problems.ts';
import type { MembershipOptions } from './membership-options.ts';
import type { SwarmJoinOptions } from './node-control.ts';

type ClusterFacts = NonNullable<RpcResponse<'joinInfo'>['cluster']>;
type FetchInfo = (checks?: JoinChecks) => Promise<RpcResponse<'joinInfo'>>;

interface JoinPlan {
  readonly addresses: NodePorts & { readonly dataPathPort: number };
  readonly warnings: readonly string[];
}

/**
 * Chooses and checks the addresses and ports of a joining node, before the cluster has a record of it.
 * @throws SwarmError `failed_precondition` if the host cannot work as a node.
 */
export async function planJoin(request: SwarmJoinOptions, parts: MembershipOptions): Promise<JoinPlan> {
  const fetchInfo: FetchInfo = (checks) =>
    fetchJoinInfo(request.remoteAddrs.map(managerAddress), request.joinToken, checks);
  const host = observePortHost();
  const choose = (fallback?: string): NodePorts =>
    withNodePorts(
      chooseAddresses(request, {
        ...parts,
        ...(fallback === undefined ? {} : { defaultAdvertiseAddr: fallback }),
      }),
      request,
      parts.ports,
      host,
    );
  const explicit = (request.advertiseAddr ?? parts.defaultAdvertiseAddr ?? '') === '' ? undefined : choose();
  const { dataPathPort, cluster } = await fetchInfo();
  if (cluster === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `cannot join: the leader runs a version before ${PREVIOUS_RELEASE}. Stop Skep on all managers, upgrade them, and start them again`,
    );
  }
  assertDataPathPortIsFree(dataPathPort, host, 'join');
  const planOf = (addresses: NodePorts, warnings: readonly string[] = []): JoinPlan => ({
    addresses: { ...addresses, dataPathPort: dataPathPort ?? DEFAULT_DATA_PATH_PORT },
    warnings,
  });
  // As in Docker, the default is the address from which this host reaches the manager.
  const source = hostAddresses().find(
    ({ address, internal, family }) => !internal && family === 'IPv4' && address === cluster.observedAddr,
  );
  const first = explicit ?? choose(source?.address);
  const port = cluster.role === 'manager' ? managerPortOf(first) : imagePortOf(first, parts.ports);
  const [facts, ...managerProblems] = await Promise.all([
    checkReachability(first.advertiseAddr, port, cluster, fetchInfo),
    ...cluster.managerAddrs.map((addr) => managerProblem(addr, addr === cluster.leaderAddr)),
  ]);
  // Behind 1:1 NAT, only the translated address may be reachable.
  const addresses = explicit ?? choose(facts?.reachable[0] ?? first.advertiseAddr);
  const { advertiseAddr, dataPathAddr = advertiseAddr } = addresses;
  if (dataPathAddr !== cluster.observedAddr) {
    await fetchInfo({ dataPathAddr });
  }
  const problems = [
    ...managerProblems,
    facts && reachabilityProblem({ ...facts, advertiseAddr }),
    encryptionProblem(cluster, dataPathAddr, await parts.networks.encryption.checkObstacle()),
  ];
  const warnings = warningsOf(problems, cluster.isStrict, request.skipChecks === true);
  warnings.forEach((warning) => parts.log.warn({ warning }, 'joining despite a failed check'));
  return planOf(addresses, warnings);
}

function warningsOf(
  found: readonly (JoinProblem | undefined)[],
  isStrict: boolean,
  isSkipped: boolean,
): string[] {
  const problems = found.filter((problem) => problem !== undefined);
  const error = problems.find(
    ({ isWarning, isBinding }) => isWarning !== true && (isStrict || isBinding === true),
  );
  if (!isSkipped && error !== undefined) {
    throw new SwarmError(
      'failed_precondition',
      `cannot join: ${error.message}. To join anyway, use "swarm join --skip-checks"`,
    );
  }
  return problems.map(({ message }) => message);
}

/** After the join, a node uses only the addresses that the managers advertise. */
async function managerProblem(addr: string, isLeader: boolean): Promise<JoinProblem | undefined> {
  const { host, port = 0 } = unwrap(parseHostPort(addr));
  const socket = connect({ host, port, signal: AbortSignal.timeout(ADDRESS_CHECK_TIMEOUT_MS) });
  try {
    await once(socket, 'connect');
    return undefined;
  } catch {
    return {
      // Another manager may be down, and this host may be its replacement.
      isWarning: !isLeader,
      message: `a manager advertises ${addr}, which this host cannot reach; open that port, or give the managers an --advertise-addr that all nodes can reach`,
    };
  } finally {
    socket.destroy();
  }
}

/** Lets the leader connect back to a temporary listener. Returns undefined if there is nothing to check. */
async function checkReachability(
  advertiseAddr: string,
  port: number,
  { role, observedAddr }: ClusterFacts,
  fetchInfo: FetchInfo,
): Promise<Reachability | undefined> {
  const localAddresses = hostAddresses().map(({ address }) => address);
  const isDirect = advertiseAddr === observedAddr && localAddresses.includes(advertiseAddr);
  if (port === 0 || (isDirect && role === 'worker')) {
    return undefined;
  }
  const nonce = randomUUID();
  const server = createServer((socket) =>
    socket.on('error', () => undefined).end(nonce, () => socket.destroy()),
  );
  // Another program may have the port on another address.
  const isListening = await once(server.listen(port), 'listening').then(
    () => true,
    () => false,
  );
  if (!isListening) {
    return undefined;
  }
  try {
    const addresses = [...new Set([advertiseAddr, observedAddr])];
    const { reachable } = await fetchInfo({ check: { addresses, port, nonce } });
    return reachable && { role, advertiseAddr, observedAddr, localAddresses, port, reachable };
  } finally {
    server.close();
  }
}
