import { defined } from '@skep/kernel';
import { STACK_LABEL, type Deployment, type Stack, type StackRelease } from '@skep/model';

import type { Draft, MigrationStep } from '../migration.ts';

type OldReleases = Omit<Stack['releases'], 'history'> & { readonly unproven: readonly number[] };

/** What other objects show about a stack. */
interface Evidence {
  readonly deployments: readonly Deployment[];
  /** Whether all of its services have completed their updates. */
  readonly isSettled: boolean;
}

/** Gives every stack a state for each release. Before, a stack listed its good and unproven revisions, or neither. */
export const stackReleases: MigrationStep = {
  run(draft) {
    const evidenceOf = readEvidence(draft);
    for (const stack of draft.list('stack').filter(isOld)) {
      draft.put('stack', withStates(stack, evidenceOf(stack)));
    }
  },
  convert: {
    stack: (stack) => (isOld(stack) ? withStates(stack, { deployments: [], isSettled: false }) : stack),
  },
};

const isOld = ({ releases }: { readonly releases?: object }): boolean =>
  releases === undefined || !('history' in releases);

function readEvidence(draft: Draft): (stack: Stack) => Evidence {
  const deployments = Map.groupBy(draft.list('deployment'), ({ targetId }) => targetId);
  const unsettled = new Set(
    draft
      .list('service')
      .filter(({ pendingDelete }) => pendingDelete !== true)
      .filter(
        (each) => each.waitingFor !== undefined || (each.updateStatus?.state ?? 'completed') !== 'completed',
      )
      .map(({ spec }) => spec.labels?.[STACK_LABEL]),
  );
  return ({ id, name }) => ({ deployments: deployments.get(id) ?? [], isSettled: !unsettled.has(name) });
}

function withStates(stack: Stack, { deployments, isSettled }: Evidence): Stack {
  const old = stack.releases as unknown as OldReleases | undefined;
  const { unproven, ...rest } = old ?? withoutRecord(stack);
  const good = new Set(rest.good.map(({ revision }) => revision));
  if (old === undefined && isSettled && stack.incompleteDeploy === undefined) {
    good.add(stack.revision);
  }
  const history = [...new Set([stack.revision, ...good, ...unproven])]
    .sort((a, b) => b - a)
    .map((revision) => {
      const { state, trigger, sequence, commit } =
        deployments.find((each) => each.revision === revision) ?? {};
      const hasFailed = state === 'failed' || state === 'rolledBack';
      return defined<StackRelease>({
        revision,
        state: good.has(revision) ? 'good' : hasFailed ? 'failed' : 'candidate',
        specVersion: sequence ?? 0,
        commitId: commit?.id ?? (stack.git?.revision === revision ? stack.git.commit.id : undefined),
        isRollback: trigger === 'rollback' || undefined,
        isUnproven: unproven.includes(revision) || undefined,
      });
    });
  return { ...stack, releases: { ...rest, history } };
}

/** A stack without a record rolled back to its previous revision, of which nothing else is known. */
function withoutRecord({ revision }: Stack): OldReleases {
  const previous = { revision: revision - 1, services: [], objectIds: [], volumes: [] };
  return { good: revision > 1 ? [previous] : [], unproven: [] };
}
