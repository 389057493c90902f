import { exportStack, withoutSecrets } from '@skep/compose';

import type { ChangesState } from '../../consensus/state/state-access.ts';
import { parseCompose, tryEditCompose } from './parse-compose.ts';
import { parseVariables } from './parse-variables.ts';
import type { Requester, StackPorts } from './stack-ports.ts';

const NO_PROBLEMS = { warnings: [], blockers: [] };

/** Ports for simulations, which allow everything and parse in process. `wait` is the latency of the parser. */
export function inProcessStackPorts(
  state: ChangesState & { readonly newId: () => string },
  wait: () => Promise<void>,
): StackPorts<Requester> {
  const unused = (): Promise<never> => Promise.reject(new Error('not simulated'));
  return {
    ...state,
    appliedRev: () => state.view((tx) => tx.logIndex),
    yieldToEventLoop: () => Promise.resolve(),
    compose: {
      read: (text, kept) => wait().then(() => parseCompose(text, kept)),
      variables: (text) => Promise.resolve(parseVariables(text)),
      clean: (source, variables) => Promise.resolve(withoutSecrets(source, variables)),
      edit: (edit) => Promise.resolve(tryEditCompose(edit)),
      export: (stack) => Promise.resolve(exportStack(stack)),
    },
    history: { stackSource: unused },
    vault: { read: unused },
    authorizer: {
      assertMayDeploy: () => undefined,
      assertHostPermissions: () => undefined,
      reviewHostAccess: () => NO_PROBLEMS,
      maskFor: () => undefined,
    },
    images: {
      qualify: (specs) => Promise.resolve(specs),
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
