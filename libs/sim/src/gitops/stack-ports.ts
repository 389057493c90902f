import type { ControlPlane } from '@skep/controlplane';
import { parseCompose, type Requester, type StackPorts } from '@skep/controlplane/stacks';

const NO_PROBLEMS = { warnings: [], blockers: [] };

/** Ports of a stack deployer that allows everything and parses in process. `wait` is the latency of the parser. */
export function stackPorts(
  state: Pick<ControlPlane, 'view' | 'update'> & { readonly newId: () => string },
  wait: () => Promise<void>,
): StackPorts<Requester> {
  const unused = (): Promise<never> => Promise.reject(new Error('not simulated'));
  return {
    ...state,
    appliedRev: () => state.view((tx) => tx.logIndex),
    yieldToEventLoop: () => Promise.resolve(),
    compose: {
      read: (text, kept) => wait().then(() => parseCompose(text, kept)),
      clean: unused,
      export: () => Promise.resolve(''),
    },
    history: { stackSource: unused },
    authorizer: {
      assertMayDeploy: () => undefined,
      assertHostPermissions: () => undefined,
      reviewHostAccess: () => NO_PROBLEMS,
      maskFor: () => undefined,
    },
    images: {
      settle: () => Promise.resolve(),
      review: () => Promise.resolve(new Map()),
      pinned: (_tx, spec) => spec,
      ofStack: () => new Map(),
      outdatedBuild: () => [],
      volumes: { prepare: unused, problems: () => NO_PROBLEMS },
    },
    writer: { write: ({ actor, requestId }, _change, fn) => state.update({ actor, requestId }, fn) },
  };
}
