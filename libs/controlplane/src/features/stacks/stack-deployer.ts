import type { FieldProblem, Plan, PlanAction, RequestOf, ResponseOf } from '@skep/contract';
import { defined, isSwarmError, runSteps, type Steps } from '@skep/kernel';
import type { GitCommit, Service, Stack, StackGit } from '@skep/model';
import { admissionNotes } from '@skep/orchestrator/admin/projects/quota';
import { assertNoStackOperation } from '@skep/orchestrator/core/commands/stack-hold';
import {
  deployStackBatch,
  deployStackInSteps,
  objectsOfStack,
  type DeployStackInput,
  removeStack,
  removeStackBatch,
} from '@skep/orchestrator/features/stacks/stack';
import type { StackChange } from '@skep/orchestrator/features/stacks/stack-service';
import type { WriteTx } from '@skep/store';

import type { UpdateResult } from '../../consensus/state/state-access.ts';
import { recordStackDeployment, type StackRelease } from '../deployments/record.ts';
import {
  deployEvent,
  recordHistory,
  recordServiceChanges,
  removalEvents,
  summaryOf,
  type Deployed,
} from './deploy-history.ts';
import { STEPS_PER_SLICE, dryRunInSteps, dryRunWithReview, inOneStep } from './dry-run.ts';
import { imageWarnings } from './image-warnings.ts';
import { composeError } from './parse-compose.ts';
import { assertPlan, toPlan, toPlanAction, releaseCapacity } from './plan-builder.ts';
import { restrictionWarnings } from './restriction-warnings.ts';
import { assertCurrentRevision, resolveRevisionRequest, servedSpecs } from './rollback-request.ts';
import { routeWarnings } from './route-warnings.ts';
import { withSecretValues } from './secret-resolver.ts';
import { settingWarnings } from './setting-warnings.ts';
import { StackBatches, fitsInBatches, withinOneEntry } from './stack-batches.ts';
import { stackBlockers, stackError } from './stack-errors.ts';
import { isOldVersion, managedPayloads, snapshotOf } from './stack-objects.ts';
import type { Requester, StackPorts } from './stack-ports.ts';
import { StackSources, type DesiredStack, type ParsedStack } from './stack-sources.ts';
import {
  ignoredNetworkWarnings,
  orderWarnings,
  socketWarnings,
  removalWarnings,
  addressWarnings,
  secretWarnings,
} from './stack-warnings.ts';
import {
  assertNoBlockers,
  volumeProblemsInSteps,
  type ServiceUpdate,
  type VolumeProblems,
} from './volume-problems.ts';

type DeployBody = RequestOf<'deployStack'>['body'] & {
  /** The deploy fails unless the stack is still at this revision. */
  readonly replaces?: number;
  /** Continues the deployment that built the images. */
  readonly deploymentId?: string | undefined;
  /** The commit of a stack that stores no Git state. */
  readonly commit?: GitCommit;
};
type PlanBody = RequestOf<'planStack'>['body'];

type DeployOptions = Pick<
  DeployStackInput,
  'prune' | 'isReset' | 'toRevision' | 'isBlind' | 'message' | 'packed' | 'git' | 'deployed'
>;

/** The code of the warning that the next commit will overwrite a manual deploy. */
export const FOLLOWS_GIT = 'follows_git';

/** Returns the Git state to store with a deploy. It runs in the transaction, and throws to cancel the deploy. */
export type GitStateUpdate = (former: Stack | undefined, nowMs: number) => StackGit | undefined;

export interface DeployResult extends Omit<ResponseOf<'deployStack'>, 'item'> {
  readonly stack: Stack;
}

type DeployedService = NonNullable<DeployResult['services']>[number];

interface Outcome extends Deployed {
  readonly services: readonly DeployedService[];
  /** Warnings about conditions of the cluster that may prevent tasks from starting. */
  readonly warnings: readonly FieldProblem[];
  readonly volumes: VolumeProblems;
  readonly deploymentId?: string | undefined;
}

interface DeployRequest<C> extends Pick<StackRelease, 'batched' | 'isResumed'> {
  readonly commit: GitCommit | undefined;
  readonly deploymentId: string;
  readonly stack: DesiredStack;
  readonly options: DeployOptions;
  readonly packed: string | undefined;
  readonly planId: string | undefined;
  readonly replaces: number | undefined;
  readonly follow: GitStateUpdate | undefined;
  /** The earlier revision that a rollback deploys. */
  readonly toRevision: number | undefined;
  readonly caller: C;
  /** The actions of a recent dry run for unchanged objects, by ID. They are not computed again. */
  readonly kept?: ReadonlyMap<string | undefined, PlanAction>;
}

/** Plans, deploys and removes stacks. Use one instance per manager, because it holds the locks of batched changes. */
export class StackDeployer<C extends Requester> {
  readonly sources: StackSources;
  readonly #batches: StackBatches<C>;
  readonly #ports: StackPorts<C>;

  constructor(ports: StackPorts<C>) {
    this.#ports = ports;
    this.sources = new StackSources(ports);
    this.#batches = new StackBatches(ports);
  }

  async #read(name: string, body: PlanBody): Promise<ParsedStack> {
    return withSecretValues(this.#ports, await this.sources.read(name, body));
  }

  async plan(name: string, body: PlanBody, caller: C): Promise<Plan> {
    const { revision, toRevision } = this.#ports.view((tx) => resolveRevisionRequest(tx, name, body));
    const { stack, errors, warnings, missing } = await this.#read(name, { ...body, revision });
    const base = { baseRev: this.#ports.appliedRev(), warnings, missingFiles: missing };
    if (stack === undefined) {
      return toPlan({ ...base, actions: [], blockers: errors });
    }
    try {
      const built = [...stack.builtNames.values()];
      const served = this.#ports.view((tx) => servedSpecs(tx, stack, toRevision));
      const imageProblems = await this.#ports.images.review(
        [...served, ...stack.services],
        caller,
        built,
        body.resolveImage,
      );
      await this.#ports.yieldToEventLoop();
      const { value, ...review } = await dryRunWithReview(
        this.#ports,
        caller,
        (tx) => {
          // The builds run after the plan.
          for (const { image } of stack.services.map(({ task }) => task.container)) {
            admissionNotes(tx).images.set(image, { isLocal: built.includes(image.split('@')[0] ?? '') });
          }
          return this.#deploy(tx, stack, {
            options: { prune: body.prune !== false, isReset: body.reset === true, isBlind: true, toRevision },
            caller,
          });
        },
        stack,
      );
      const { actions, warnings: clusterWarnings, volumes } = value;
      return toPlan({
        ...base,
        actions,
        warnings: orderWarnings(warnings, [
          ...imageWarnings(imageProblems, actions),
          ...secretWarnings(stack, actions),
          ...clusterWarnings,
          ...volumes.warnings,
          ...review.warnings,
          ...this.#stopWarnings(name),
          ...this.#gitWarnings(name),
        ]),
        blockers: [...volumes.blockers, ...review.blockers],
      });
    } catch (error: unknown) {
      return toPlan({
        ...base,
        actions: [],
        ...this.#ports.view((tx) => stackBlockers(tx, error, stack)),
      });
    }
  }

  /** @throws SwarmError `invalid_argument` with the position of each error, or `version_conflict` for a stale plan. */
  async deploy(name: string, body: DeployBody, caller: C, follow?: GitStateUpdate): Promise<DeployResult> {
    const { revision, toRevision, ...defaults } = this.#ports.view((tx) =>
      resolveRevisionRequest(tx, name, body),
    );
    const { prune, reset, message = defaults.message } = body;
    const { stack, errors, warnings } = await this.#read(name, { ...body, revision });
    if (stack === undefined) {
      throw composeError(errors);
    }
    const baseRev = this.#ports.appliedRev();
    const packed = await this.sources.pack(stack);
    const served = this.#ports.view((tx) => servedSpecs(tx, stack, toRevision));
    await this.#ports.images.settle([...served, ...stack.services], caller);
    await this.#ports.yieldToEventLoop();
    const allWarnings =
      follow === undefined
        ? [...warnings, ...this.#stopWarnings(name), ...this.#gitWarnings(name)]
        : warnings;
    const options = defined<DeployOptions>({
      prune: prune !== false,
      isReset: reset === true,
      toRevision,
      message,
    });
    const deploymentId = body.deploymentId ?? this.#ports.newId();
    const isResumed = this.#ports.view((tx) => tx.byName('stack', name)?.incompleteDeploy) !== undefined;
    const request = {
      stack,
      options,
      deploymentId,
      isResumed,
      packed,
      planId: body.planId,
      replaces: body.replaces,
      commit: body.commit,
      follow,
      toRevision,
      caller,
    };
    this.#batches.assertUnlocked(name);
    const { value, rev } = await this.#writeAtomically(request)
      .catch((error: unknown) => {
        if (!isSwarmError(error, 'too_large')) {
          throw error;
        }
        return this.#writeInBatches(request, error);
      })
      .catch((error: unknown) => {
        throw this.#ports.view((tx) => stackError(tx, error, stack));
      });
    const messages = orderWarnings(allWarnings, value.volumes.warnings).map(formatProblem);
    return {
      rev,
      stack: value.stack,
      deploymentId: value.deploymentId,
      services: [...value.services],
      plan: toPlan({
        baseRev,
        actions: value.actions,
        warnings: orderWarnings(allWarnings, [...value.warnings, ...value.volumes.warnings]),
      }),
      ...(messages.length === 0 ? {} : { warnings: messages }),
    };
  }

  /** A write cannot yield to the event loop, so a dry run first does most of the work for a large stack. */
  async #writeAtomically(request: DeployRequest<C>): Promise<UpdateResult<Outcome>> {
    const { stack, caller } = request;
    if (stack.services.length <= STEPS_PER_SLICE) {
      return this.#write(request);
    }
    const outcome = await dryRunInSteps(this.#ports, caller, (tx) =>
      withinOneEntry(this.#deploy(tx, stack, request)),
    );
    await this.#ports.yieldToEventLoop();
    this.#batches.assertUnlocked(stack.name);
    return this.#write({ ...request, kept: keptActionsOf(outcome) });
  }

  /** Deploys in one Raft entry. `validated` is the outcome of the complete deploy, if batches have done most of it. */
  #write(request: DeployRequest<C>, validated?: Outcome): Promise<UpdateResult<Outcome>> {
    const { stack, packed, follow, toRevision, caller } = request;
    const { name } = stack;
    const write = (options: DeployOptions, isRecorded = true) =>
      this.#ports.writer.write<Outcome>(
        caller,
        {
          action: 'stack.deploy',
          target: (deployed) => ({ kind: 'stack', id: deployed.stack.id, name }),
          detail: (deployed) => summaryOf({ ...deployed, toRevision }),
          events: (deployed) => [deployEvent({ ...deployed, toRevision }, caller)],
        },
        (tx) => {
          assertCurrentRevision(tx, name, request.replaces);
          const git = follow?.(tx.byName('stack', name), tx.nowMs);
          const steps = this.#deploy(tx, stack, {
            ...request,
            options: defined({ ...request.options, git, ...options }),
          });
          const deployed = runSteps(withinOneEntry(steps));
          assertNoBlockers(deployed.volumes);
          assertPlan(request.planId, deployed.actions);
          recordHistory(tx, { ...deployed, toRevision }, caller);
          const outcome = { ...(validated ?? deployed), stack: deployed.stack, services: deployed.services };
          return isRecorded ? withDeployment(tx, request, outcome) : outcome;
        },
      );
    return write(defined({ packed })).catch(async (error: unknown) => {
      // A deploy that is just small enough omits the copy that a rollback to it would need, and is recorded afterwards.
      if (isSwarmError(error, 'too_large') && error.details['limit'] !== 'changes') {
        const { value } = await write({}, false);
        const context = { actor: caller.actor, requestId: this.#ports.newId() };
        return this.#ports.update<Outcome>(context, (tx) => withDeployment(tx, request, value));
      }
      throw error;
    });
  }

  #writeInBatches(request: DeployRequest<C>, tooLarge: unknown): Promise<UpdateResult<Outcome>> {
    const { stack, options, toRevision, caller } = request;
    const { name } = stack;
    const after = (done: readonly StackChange[]): DeployOptions => {
      const services = done.filter(({ kind, op }) => kind === 'service' && op !== 'remove');
      return { ...options, deployed: new Map(services.map((service) => [service.name, service.id])) };
    };
    // A service of an early batch can roll back before the last entry is written.
    const services = new Map<string, DeployedService>();
    const record = (some: readonly DeployedService[]): void =>
      some.forEach((each) => services.set(each.id, each));
    return this.#batches.apply(caller, {
      name,
      action: 'stack.deploy',
      validate: (tx) => {
        assertCurrentRevision(tx, name, request.replaces);
        if (!fitsInBatches(tx, this.#input(tx, stack, { options, caller }))) {
          throw tooLarge;
        }
        return this.#validate(tx, request);
      },
      batch: (tx, limit, done) => {
        const input = this.#input(tx, stack, { options: after(done), caller });
        const changes = deployStackBatch(tx, { ...input, limit }, this.#ports);
        const revision = (tx.byName('stack', name)?.revision ?? 0) + 1;
        recordServiceChanges(tx, { name, revision, message: options.message, toRevision }, changes, caller);
        record(deployedServices(tx, changes));
        return changes;
      },
      finish: async (outcome, done) => {
        const last = { ...request, options: after(done), planId: undefined, kept: keptActionsOf(outcome) };
        const result = await this.#write({ ...last, batched: services }, outcome);
        record(result.value.services);
        return { ...result, value: { ...result.value, services: [...services.values()] } };
      },
    });
  }

  *#validate(tx: WriteTx, request: DeployRequest<C>): Steps<Outcome> {
    const outcome = yield* this.#deploy(tx, request.stack, request);
    assertNoBlockers(outcome.volumes);
    assertPlan(request.planId, outcome.actions);
    return outcome;
  }

  async remove(name: string, caller: C): Promise<ResponseOf<'removeStack'>> {
    const write = (remove: (tx: WriteTx) => readonly StackChange[]) =>
      this.#ports.writer.write<readonly StackChange[]>(
        caller,
        {
          action: 'stack.remove',
          target: { kind: 'stack', name },
          events: (changes) => removalEvents(name, changes, caller),
        },
        remove,
      );
    this.#batches.assertUnlocked(name);
    this.#ports.view((tx) => assertNoStackOperation(tx, name));
    const { rev } = await write((tx) => removeStack(tx, name)).catch((error: unknown) => {
      if (!isSwarmError(error, 'too_large')) {
        throw error;
      }
      return this.#batches.apply(caller, {
        name,
        action: 'stack.remove',
        validate: inOneStep((tx) => removeStack(tx, name)),
        batch: (tx, limit) => {
          const changes = removeStackBatch(tx, name, limit);
          recordServiceChanges(tx, { name, revision: 0 }, changes, caller);
          return changes;
        },
        // Objects of the docker CLI have only the label, so there may be no stack left to remove.
        finish: () => write((tx) => (tx.byName('stack', name) === undefined ? [] : removeStack(tx, name))),
      });
    });
    return { rev };
  }

  #stopWarnings(name: string): FieldProblem[] {
    const { services } = this.#ports.view((tx) => objectsOfStack(tx, name));
    const message = `stack ${name} is stopped, and a deploy does not start it; run "swarm stack start ${name}"`;
    return services.some(({ stopped }) => stopped !== undefined)
      ? [{ path: '', code: 'stack_stopped', message }]
      : [];
  }

  /** Warns about a manual deploy of a stack that syncs from Git. */
  #gitWarnings(name: string): FieldProblem[] {
    const git = this.#ports.view((tx) => tx.byName('stack', name)?.git);
    const message = `stack ${name} syncs from ${git?.address ?? ''}: the next commit will overwrite this deploy; run "swarm stack git ${name} --stop" to stop syncing`;
    return git === undefined ? [] : [{ path: '', code: FOLLOWS_GIT, message }];
  }

  #input(
    tx: WriteTx,
    stack: DesiredStack,
    { options, caller }: Pick<DeployRequest<C>, 'options' | 'caller'>,
  ): DeployStackInput {
    return {
      name: stack.name,
      networks: stack.networks.filter(({ isExternal }) => !isExternal).map(({ spec }) => spec),
      secrets: managedPayloads('secret', stack),
      configs: managedPayloads('config', stack),
      services: stack.services,
      images: this.#ports.images.ofStack(tx, [
        ...servedSpecs(tx, stack, options.toRevision),
        ...stack.services,
      ]),
      oneShotCandidates: stack.oneShotCandidates,
      failureAction: stack.failureAction,
      ...options,
      ...stack.stored,
      // The name of a token alone does not identify its owner.
      deployedBy: caller.actor.name.replace(/^\w+:/, ''),
    };
  }

  *#deploy(
    tx: WriteTx,
    stack: DesiredStack,
    { options, caller, kept }: Pick<DeployRequest<C>, 'options' | 'caller' | 'kept'>,
  ): Generator<StackChange | undefined, Outcome, undefined> {
    // The caller may have lost the permission while the file was parsed.
    this.#ports.authorizer.assertMayDeploy(tx, caller);
    assertNoStackOperation(tx, stack.name);
    const before = snapshotOf(tx, stack.name);
    const result = yield* deployStackInSteps(tx, this.#input(tx, stack, { options, caller }), this.#ports);
    const actions: PlanAction[] = [];
    releaseCapacity(tx, result.changes);
    for (const change of result.changes) {
      const { kind, op, id } = change;
      if (op !== 'remove' || !isOldVersion(before.get(id))) {
        const known = op === 'none' ? kept?.get(id) : undefined;
        actions.push(
          known ?? toPlanAction(tx, { ...change, before: before.get(id), after: tx.get(kind, id) }),
        );
        yield;
      }
    }
    const waiting = new Set(actions.flatMap((action) => (action.waiting === undefined ? [] : [action.name])));
    const updates = result.changes
      .filter(({ kind }) => kind === 'service')
      .map(({ op, id, name }): ServiceUpdate => ({
        before: before.get(id) as Service | undefined,
        after: op === 'remove' ? undefined : tx.get('service', id),
        isForecastWaiting: waiting.has(name),
      }));
    const volumes = yield* volumeProblemsInSteps(updates, STEPS_PER_SLICE, (group) =>
      this.#ports.images.volumes.problems(tx, group),
    );
    const builds = updates.flatMap(({ after }) =>
      after === undefined ? [] : this.#ports.images.outdatedBuild(tx, after.spec),
    );
    const changed = updates.flatMap(({ before: old, after }) =>
      after === undefined || after === old ? [] : [after.spec],
    );
    return {
      stack: result.stack,
      services: deployedServices(tx, result.changes),
      actions,
      warnings: [
        ...settingWarnings(stack),
        ...restrictionWarnings(tx, result),
        ...routeWarnings(tx, changed),
        ...socketWarnings(changed, tx.list('node').length),
        ...changed.flatMap((spec) => ignoredNetworkWarnings(tx, spec)),
        ...addressWarnings(tx, stack.name),
        ...builds,
        ...removalWarnings(result.changes, actions),
      ],
      volumes,
    };
  }
}

function withDeployment(tx: WriteTx, request: DeployRequest<Requester>, outcome: Outcome): Outcome {
  const { deploymentId: id, batched, isResumed, follow, toRevision, caller } = request;
  const { git, message } = outcome.stack;
  const cause =
    follow === undefined
      ? ({ trigger: toRevision === undefined ? 'manual' : 'rollback', message } as const)
      : ({ trigger: 'git', commit: request.commit ?? git?.commit } as const);
  const origin = { ...cause, id, actor: caller.actor };
  return { ...outcome, deploymentId: recordStackDeployment(tx, { ...outcome, batched, isResumed }, origin) };
}

function keptActionsOf({ actions }: Outcome): Map<string | undefined, PlanAction> {
  return new Map(actions.filter(({ op }) => op === 'keep').map((action) => [action.id, action]));
}

function deployedServices(tx: WriteTx, changes: readonly StackChange[]): DeployedService[] {
  return changes
    .flatMap(({ kind, op, id }) => (kind === 'service' && op !== 'remove' ? (tx.get(kind, id) ?? []) : []))
    .map(({ id, specVersion, updateStatus }) =>
      defined({ id, specVersion, updateState: updateStatus?.state }),
    );
}

function formatProblem({ line, column, message }: FieldProblem): string {
  return line === undefined ? message : `line ${String(line)}, column ${String(column ?? 1)}: ${message}`;
}
