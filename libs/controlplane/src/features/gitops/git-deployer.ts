import {
  STACK_IMAGES,
  asRebuild,
  folderOf,
  formatBuiltImages,
  parseBuiltImages,
  type BuiltImages,
} from '@skep/compose';
import type { BodyOf, Plan } from '@skep/contract';
import { SwarmError, assert, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { GitCommit, Stack, StackGit } from '@skep/model';
import { changeStackGit } from '@skep/orchestrator/features/stacks/stack-git';

import type { GitAttempt } from '../deployments/git-attempt.ts';
import type { ParsedCompose, ComposeText } from '../stacks/parse-compose.ts';
import { FOLLOWS_GIT, type DeployResult } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import { planGitBuild, type GitBuildPlan } from './build-plan.ts';
import { isFailedBuild } from './commit-builder.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import { StackFetcher, type GitLocation, type FetchedStack } from './stack-fetcher.ts';

const ERROR_LENGTH_MAX = 2000;
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'cancelled', 'internal']);

/** Errors of the cluster, not of the repository. They are retried but not recorded on the stack. */
export const isTransient = ({ code, details }: SwarmError): boolean =>
  TRANSIENT_CODES.has(code) || details['retryAfterSeconds'] !== undefined;

/** The Git sync settings of a stack, without the state of its last deploy. */
export type GitSettings = GitLocation &
  Pick<StackGit, 'everyMs' | 'webhookSecret' | 'isPruneOff' | 'build' | 'owner' | 'setAtMs'>;

export interface GitDeployRequest<C> {
  readonly name: string;
  readonly caller: C;
  readonly timeoutMs: number;
  /** New settings, which are stored if the deploy succeeds. Default: the stored ones. */
  readonly settings?: GitSettings;
  /** Deploys the head commit even if it is already deployed. */
  readonly isForced?: boolean;
  /** The manager started it, on a schedule or after a webhook. */
  readonly isPoll?: boolean;
  readonly attempt?: GitAttempt;
  /** Deploys the stored commit again, instead of the head commit. It requires `isForced`. */
  readonly isRetry?: boolean;
  /** Reverts manual changes. */
  readonly reset?: boolean | undefined;
  /** Builds all images again, with new base images. */
  readonly rebuild?: boolean | undefined;
}

/** A fetched commit that is ready to be built and deployed. */
export interface PreparedDeploy<C> {
  readonly request: GitDeployRequest<C>;
  /** The stack before the fetch. */
  readonly stored: Stack | undefined;
  readonly settings: GitSettings;
  readonly fetched: FetchedStack;
  readonly plans: readonly GitBuildPlan[];
}

/** Deploys stacks from git during one term. The caller must hold the lock of the stack. */
export class GitDeployer<C extends Requester> {
  readonly #ports: GitOpsPorts<C>;
  readonly #fetcher: StackFetcher<C>;
  readonly #signal: AbortSignal;

  constructor(ports: GitOpsPorts<C>, signal: AbortSignal) {
    this.#ports = ports;
    this.#fetcher = new StackFetcher(ports);
    this.#signal = signal;
  }

  #parser({ build }: Pick<StackGit, 'build'>): (text: ComposeText) => Promise<ParsedCompose> {
    const isBuilding = build === undefined ? undefined : true;
    return ({ name, source, variables, files }) =>
      this.#ports.stacks.sources.read(name, { source, ...defined({ variables, files, isBuilding }) });
  }

  /** Returns the plan of a deploy from a repository. Builds and stores nothing. */
  async plan(
    {
      prune,
      reset,
      resolveImage,
      build,
      ...location
    }: GitLocation & Pick<StackGit, 'build'> & Pick<StackBody, 'prune' | 'reset' | 'resolveImage'>,
    { name, caller, timeoutMs }: GitDeployRequest<C>,
  ): Promise<Plan> {
    const fetched = await this.#fetcher.read(name, location, {
      caller,
      purpose: 'plan',
      timeoutMs,
      parse: this.#parser({ build }),
      signal: this.#signal,
    });
    assert(fetched !== undefined, 'without a known commit there are files');
    const { builds, warnings } = fetched.stack;
    const deployed = this.#ports.view((tx) => tx.byName('stack', name)?.variables?.[STACK_IMAGES]);
    const images = new Map([...placeholderImages(planBuilds(fetched)), ...parseBuiltImages(deployed ?? '')]);
    const plan = await this.#ports.stacks.plan(
      name,
      { ...bodyOf(fetched, images), ...defined({ prune, reset, resolveImage }) },
      caller,
    );
    const planned = builds.map(({ services, recipe }) => ({
      path: `services.${services[0] ?? ''}`,
      code: 'will_build',
      message: `a deploy will build ${services.join(', ')} from ${recipe.context}; the plan does not show whether the image changes`,
    }));
    // A file with errors has no builds, so its warnings would claim that its images are not built.
    const hasLostBuilds = build !== undefined && fetched.stack.problem !== undefined;
    const others = hasLostBuilds ? [] : plan.warnings.filter(({ code }) => code !== FOLLOWS_GIT);
    return { ...plan, warnings: [...warnings, ...planned, ...others] };
  }

  /**
   * Fetches the head commit. Returns undefined if it is already deployed. If it has builds, the deploy is planned too,
   * so that it does not fail only after them.
   */
  async prepare(request: GitDeployRequest<C>): Promise<PreparedDeploy<C> | undefined> {
    const { name, caller, timeoutMs, settings, isForced } = request;
    const stored = this.#ports.view((tx) => tx.byName('stack', name));
    const effective = settings ?? stored?.git;
    if (effective === undefined) {
      throw settingsChanged(name);
    }

    const deployedCommit = settings === undefined && isForced !== true ? stored?.git?.commit.id : undefined;
    const fetched = await this.#fetcher.read(name, locationOf(request, effective, stored), {
      caller,
      owner: effective.owner,
      purpose: request.isPoll === true ? 'poll' : 'deploy',
      timeoutMs,
      deployedCommit,
      attempt: request.attempt,
      parse: this.#parser(effective),
      signal: this.#signal,
    });
    if (fetched === undefined) {
      await this.#clearError(name, caller);
      return undefined;
    }
    if (fetched.stack.problem !== undefined) {
      throw fetched.stack.problem;
    }
    const prepared = {
      request,
      stored,
      settings: effective,
      fetched,
      plans: planBuilds(fetched, request.rebuild),
    };
    if (prepared.plans.length > 0) {
      const { blockers } = await this.#ports.stacks.plan(
        name,
        deployBodyOf(prepared, placeholderImages(prepared.plans)),
        caller,
      );
      if (blockers.length > 0) {
        throw new SwarmError('failed_precondition', blockers.map(({ message }) => message).join('\n'));
      }
    }
    return prepared;
  }

  /** Deploys a prepared commit with its built images, unless the stack has changed since or `signal` is aborted. */
  async deploy(
    prepared: PreparedDeploy<C>,
    images: BuiltImages = new Map(),
    signal?: AbortSignal,
  ): Promise<DeployResult> {
    const { request, settings, fetched } = prepared;
    const { name, caller } = request;
    const { id, subject } = fetched.commit;
    const body = {
      ...deployBodyOf(prepared, images),
      message: `commit ${id.slice(0, 7)}: ${subject}`,
      deploymentId: request.attempt?.id,
    };
    const deployed = await this.#ports.stacks.deploy(name, body, caller, (current, nowMs) => {
      // Another leader may have deployed a newer commit since this term ended.
      this.#signal.throwIfAborted();
      signal?.throwIfAborted();
      const conflict = conflictOf(prepared, current);
      if (conflict !== undefined) {
        throw conflict;
      }
      const git = gitState(settings, fetched, {
        deployedAtMs: nowMs,
        revision: (current?.revision ?? 0) + 1,
      });
      // Their token and their approvals belong to one repository.
      return current?.git?.address === git.address
        ? defined({ ...git, previews: current.git.previews })
        : git;
    });
    return {
      ...deployed,
      plan: { ...deployed.plan, warnings: [...fetched.stack.warnings, ...deployed.plan.warnings] },
    };
  }

  #errorOf(name: string): string | undefined {
    return this.#ports.view((tx) => tx.byName('stack', name)?.git?.error?.message);
  }

  async #clearError(name: string, { actor, requestId }: C): Promise<void> {
    if (this.#errorOf(name) !== undefined) {
      await this.#ports.update({ actor, requestId }, (tx) => {
        changeStackGit(tx, name, ({ error: _error, ...git }) => git);
      });
    }
  }

  /** Records an error of the stored settings on the stack and emits an event, unless it is already recorded. */
  async recordError({ name, caller }: GitDeployRequest<C>, error: unknown): Promise<void> {
    const message = errorMessage(error).slice(0, ERROR_LENGTH_MAX);
    if (!isSwarmError(error) || isTransient(error) || this.#errorOf(name) === message) {
      return;
    }
    const { actor, requestId } = caller;
    const target = { kind: 'stack', name };
    const text = `Git sync of stack ${name} failed: ${message}`;
    const attributes = { why: message };
    const code = isFailedBuild(error) ? ({ code: 'build_failed' } as const) : {};
    const events = [
      { action: 'stack.gitFailed', severity: 'error', target, message: text, attributes } as const,
    ];
    try {
      await this.#ports.update({ actor, requestId, events }, (tx) => {
        const sinceMs = tx.nowMs;
        changeStackGit(tx, name, (git) => ({ ...git, error: { message, sinceMs, ...code } }));
      });
    } catch (failure) {
      this.#ports.log.warn(
        { stack: name, reason: errorMessage(failure) },
        'failed to record a git sync error',
      );
    }
  }
}

/** Returns why a prepared deploy no longer applies to the stack. */
export function conflictOf<C>(
  { request, stored, plans }: PreparedDeploy<C>,
  current: Stack | undefined,
): SwarmError | undefined {
  const { name, settings, isForced } = request;
  if (current?.restoredFrom !== undefined && current.revision !== stored?.revision) {
    return new SwarmError('cancelled', `stack ${name} was restored from a backup during the sync`);
  }
  // Builds run without the lock of the stack, so anything may have happened to it.
  const hasBuilds = plans.length > 0;
  if (isReplaced(stored, current) && (settings === undefined || hasBuilds)) {
    return hasBuilds
      ? new SwarmError('cancelled', `stack ${name} or its Git settings changed during the build; try again`)
      : settingsChanged(name);
  }
  // An earlier deploy that timed out may have been committed during the fetch.
  const isForAnyCommit = !hasBuilds && (settings !== undefined || isForced === true);
  return isForAnyCommit || commitIdOf(current) === commitIdOf(stored)
    ? undefined
    : new SwarmError('cancelled', `stack ${name} was deployed during the sync; try again`);
}

/** Whether the stack has other Git settings than before, or was removed. */
function isReplaced(before: Stack | undefined, current: Stack | undefined): boolean {
  return (
    current?.git?.setAtMs !== before?.git?.setAtMs || (before !== undefined && current?.id !== before.id)
  );
}

const commitIdOf = (stack: Stack | undefined): string | undefined => stack?.git?.commit.id;

function locationOf<C>(
  { isRetry }: GitDeployRequest<C>,
  settings: GitSettings,
  stored: Stack | undefined,
): GitLocation {
  return isRetry === true ? { ...settings, ref: commitIdOf(stored) } : settings;
}

export function planBuilds({ stack: { builds, paths } }: FetchedStack, rebuild = false): GitBuildPlan[] {
  return builds.map((build) => planGitBuild(rebuild ? asRebuild(build) : build, folderOf(paths[0] ?? '')));
}

export function placeholderImages(plans: readonly GitBuildPlan[]): BuiltImages {
  return new Map(
    plans.flatMap(({ images }) => images.map((name) => [name, `${name}@sha256:${'0'.repeat(64)}`])),
  );
}

type StackBody = BodyOf<'planStack'>;

export function bodyOf({ stack: { text, builds } }: FetchedStack, images: BuiltImages): StackBody {
  const built = builds.length === 0 ? {} : { [STACK_IMAGES]: formatBuiltImages(images) };
  return defined({ source: text.source, files: text.files, variables: { ...text.variables, ...built } });
}

function deployBodyOf<C>({ request, settings, fetched }: PreparedDeploy<C>, images: BuiltImages): StackBody {
  return {
    ...bodyOf(fetched, images),
    ...defined({ reset: request.reset }),
    prune: settings.isPruneOff !== true,
  };
}

function gitState(
  settings: GitSettings,
  { stack, hostKeys, commit }: FetchedStack,
  deployed: { readonly deployedAtMs: number; readonly revision: number },
): StackGit {
  const { address, ref, secret, everyMs, webhookSecret, variables, isPruneOff, build, owner, setAtMs } =
    settings;
  return defined({
    address,
    ref,
    secret,
    everyMs,
    webhookSecret,
    variables,
    isPruneOff,
    build,
    owner,
    setAtMs,
    paths: [...stack.paths],
    hostKeys,
    commit: commit satisfies GitCommit,
    ...deployed,
  });
}

/** The error for settings that were removed or replaced during a sync. */
function settingsChanged(name: string): SwarmError {
  return new SwarmError('cancelled', `stack ${name} no longer syncs from this repository`);
}
