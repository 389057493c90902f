import { SwarmError, defined } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  isDataDirectory,
  type Stack,
  type StackGitOwner,
  type StackMove,
} from '@skep/model';
import { ENTRY_CHANGES_MAX, projectOf, type WriteTx } from '@skep/store';

import { changedFromOf, type ControlEnv } from '../../core/commands/env.ts';
import { ensureCopy } from '../../storage/bindings/bindings.ts';
import { NO_DOUBTS, markCopy, retireCopy } from '../../storage/copies/marks.ts';
import { precondition } from '../../storage/copies/transfer-plan.ts';
import { createPayload } from '../payloads/payload.ts';
import { assertStackDomains } from '../routes/service-routes.ts';
import { applyService } from '../stack-restore/apply-definition.ts';
import { quarantineStack } from '../stacks/stack-quarantine.ts';
import { stopAll } from '../stacks/stack-stop.ts';
import { putStack, removeStack, type DeployStackResult } from '../stacks/stack.ts';
import type { MovedData } from './moved-data.ts';
import type { MovedPayload, MovedStack } from './moved-stack.ts';
import { planMove, type MovePlan } from './plan-move.ts';

/** The last entry of a move also writes its deployment, and the counter of a quota. */
const CHANGES_MAX = ENTRY_CHANGES_MAX - 2;

/** @throws SwarmError as {@link planMove}, and `failed_precondition` if the stack differs from the confirmed plan. */
export function confirmedPlan(tx: WriteTx, { stack, target, digest }: StackMove): MovePlan {
  const plan = planMove(tx, stack, projectOf(tx, target));
  if (plan.digest !== digest) {
    throw precondition('a service, secret or volume of the stack has changed since the move began');
  }
  return plan;
}

/** Returns the secrets and configs that the new project does not have yet. */
export const missingPayloads = (tx: WriteTx, { payloads }: MovedStack): MovedPayload[] =>
  payloads.filter(({ kind, spec }) => tx.byName(kind, spec.name) === undefined);

export function stagePayload(
  tx: WriteTx,
  { kind, spec, data, declaredDigest }: MovedPayload,
  env: ControlEnv,
): void {
  createPayload(tx, kind, { spec, data, declaredDigest }, env);
}

/**
 * Replaces a stack with its successor in the new project, in one atomic change. It also serves as the dry run of a move.
 * @throws SwarmError as {@link confirmedPlan}, the errors of a deploy, and `too_large`.
 */
export function applyMove(tx: WriteTx, move: StackMove, env: ControlEnv): DeployStackResult {
  const { moved, data } = confirmedPlan(tx, move);
  const { stack, target, services } = moved;
  const before = tx.byName('stack', stack);
  const logins = tx.list('login');
  const wasStopped = move.wasStopped ?? tx.stoppedServices(stack).length > 0;
  const missing = missingPayloads(tx, moved);
  tx.patch('stackMove', move.id, { phase: 'completed', endedAtMs: tx.nowMs });
  missing.forEach((payload) => stagePayload(tx, payload, env));
  moved.networks.forEach((network) => tx.update('network', network));
  removeStack(tx, stack, new Set());
  const changes = services.map((service) => {
    const change = applyService(tx, service, env);
    for (const login of logins.filter(({ serviceId }) => serviceId === service.original.id)) {
      tx.create('login', { ...login, id: env.newId(), serviceId: change.id });
    }
    return change;
  });
  assertStackDomains(tx, target, []);
  data.forEach((each) => rebind(tx, each));
  if (wasStopped) {
    stopAll(tx, target, move.actor.name);
  }
  followSettings(tx, moved);
  const result = { stack: putMovedStack(tx, { moved, move, before }, env), changes };
  if ([...tx.changes()].length - missing.filter(({ isExternal }) => !isExternal).length > CHANGES_MAX) {
    throw new SwarmError(
      'too_large',
      `stack ${stack} has too many services and volumes for one atomic move; split it, or deploy it in the other project and use "swarm volume restore --as"`,
    );
  }
  return result;
}

/** The old copy becomes stale, so that a deploy under the old name cannot run on outdated data. */
function rebind(tx: WriteTx, { source, name, users, method }: MovedData): void {
  if (method === 'copy') {
    const { id } = ensureCopy(tx, source.nodeId, name);
    // If the copy disappears before its node confirms it, the tasks wait instead of starting empty.
    const expectedDataId = source.observed?.lineage?.dataId;
    const target = tx.patch('volume', id, { ...NO_DOUBTS, stale: undefined, users, expectedDataId });
    markCopy(tx, target, { supersedes: {} });
    retireCopy(tx, source, 'moved');
  } else if (source.users !== undefined) {
    tx.patch('volume', source.id, { users: isDataDirectory(name) ? users : undefined });
  }
}

/** Backups and alerts of the stack must not end with its old name. */
function followSettings(tx: WriteTx, { stack, target }: MovedStack): void {
  for (const { id, stacks = [] } of tx.list('backupPlan')) {
    const schedule = stacks.find((each) => each.stack === stack);
    if (schedule !== undefined) {
      const others = stacks.filter((each) => each !== schedule && each.stack !== target);
      tx.patch('backupPlan', id, {
        stacks: [...others, { ...schedule, stack: target }].sort((a, b) => (a.stack < b.stack ? -1 : 1)),
      });
    }
  }
  const cluster = tx.cluster();
  if (cluster?.notificationChannels?.some(({ stacks }) => stacks?.includes(stack)) === true) {
    const notificationChannels = cluster.notificationChannels.map((channel) =>
      defined<typeof channel>({
        ...channel,
        stacks: channel.stacks && [
          ...new Set(channel.stacks.map((name) => (name === stack ? target : name))),
        ],
      }),
    );
    tx.update('cluster', { ...cluster, notificationChannels, changedFrom: changedFromOf(cluster) });
  }
}

interface Succession {
  readonly moved: MovedStack;
  readonly move: StackMove;
  /** Absent for a stack of `docker stack deploy`. */
  readonly before: Stack | undefined;
}

function putMovedStack(tx: WriteTx, { moved, move, before }: Succession, env: ControlEnv): Stack {
  const { source, variables, failureAction, git, copies = [], revision, restoredFrom } = before ?? {};
  const payloads = moved.payloads
    .filter(({ isExternal }) => !isExternal)
    .map(({ kind, spec }) => [`${kind}/${spec.name}`, tx.byName(kind, spec.name)?.id ?? ''] as const);
  // The owner stays the same. Otherwise everyone who can push would get the administrator's permissions.
  const owner =
    git &&
    defined<StackGitOwner>({ ...git.owner, project: moved.to === DEFAULT_PROJECT ? undefined : moved.to });
  const stack = putStack(
    tx,
    defined({
      name: moved.target,
      source,
      variables,
      failureAction,
      packed: copies.find((copy) => copy.revision === revision)?.packed,
      payloads: Object.fromEntries(payloads),
      git: git && owner && defined({ ...git, owner, secret: moved.gitSecret, revision: 1 }),
      deployedBy: move.actor.name,
      message: 'moved from another project',
    }),
    env,
  );
  const marked = restoredFrom === undefined ? stack : tx.update('stack', { ...stack, restoredFrom });
  return before?.isQuarantined === true ? quarantineStack(tx, marked) : marked;
}
