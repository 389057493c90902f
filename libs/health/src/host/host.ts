import type { ObservedCondition } from '@skep/model';
import { conditionReason, type Reason } from '@skep/reasons';

import type { Finding } from '../finding.ts';

/** What swarmd knows about its host without a manager. Most fields are empty outside a cluster. */
export interface HostState {
  readonly hostname?: string;
  readonly state?: string;
  readonly nodeId?: string;
  readonly error?: string;
  readonly conditions?: readonly ObservedCondition[];
  /** Whether the node has a session with the leader. */
  readonly isConnected?: boolean;
  readonly certificateProblem?: string;
  readonly networkProblems?: readonly string[];
  readonly managers?: readonly { readonly nodeId: string; readonly addr: string }[];
}

/** Checks the membership, the session, the network and the conditions of the local host. */
export function checkHost(host: HostState): Finding[] {
  const { hostname = '', nodeId = '', networkProblems = [], conditions = [] } = host;
  const subject = { kind: 'host', id: hostname, name: hostname } as const;
  const failure = (reason: Reason): Finding => ({ subject, severity: 'error', reason });
  return [
    ...[membershipProblem(host) ?? [], sessionProblem(host) ?? []].flat().map(failure),
    ...networkProblems.map((problem) => ({
      ...failure({ code: 'host.network', params: { problem } }),
      key: `host:${hostname}:${problem}`,
    })),
    // A clone does not know the host name of its original.
    ...conditions.map(({ kind, params }) =>
      failure(conditionReason(kind, kind === 'cloned' ? nodeId : hostname, params)),
    ),
  ];
}

function membershipProblem({ state = 'unknown', error = '' }: HostState): Reason | undefined {
  if (state === 'locked' || (state === 'inactive' && error === '')) {
    return { code: `host.${state}`, params: {} };
  }
  const params = { state: error === '' ? state : `${state} (${error})` };
  return state === 'active' ? undefined : { code: 'host.notActive', params };
}

/** An invalid certificate prevents the session, although the network works. */
function sessionProblem({
  state,
  isConnected,
  certificateProblem,
  managers = [],
}: HostState): Reason | undefined {
  const cause =
    certificateProblem === undefined
      ? undefined
      : { code: 'host.certificate', params: { problem: certificateProblem } };
  const params = { managers: managers.map(({ addr }) => addr).join(', ') };
  return state === 'active' && isConnected === false ? { code: 'host.disconnected', params, cause } : cause;
}
