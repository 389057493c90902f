import type { Plan } from '@skep/contract';
import { SwarmError, assert, defined, errorMessage, isSwarmError } from '@skep/kernel';
import type { GitCommit, StackGit } from '@skep/model';
import { changeStackGit } from '@skep/orchestrator/control/stacks/stack-git';

import type { ParsedCompose, ComposeText } from '../stacks/parse-compose.ts';
import { FOLLOWS_GIT, type DeployResult } from '../stacks/stack-deployer.ts';
import type { Requester } from '../stacks/stack-ports.ts';
import type { GitOpsPorts } from './gitops-ports.ts';
import { StackFetcher, type GitLocation, type FetchedStack } from './stack-fetcher.ts';

const ERROR_LENGTH_MAX = 2000;
/** Errors of the cluster, not of the repository. They are retried but not recorded on the stack. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'cancelled', 'internal']);

/** The Git sync settings of a stack, without the state of its last deploy. */
export type GitSettings = GitLocation &
  Pick<StackGit, 'everyMs' | 'webhookSecret' | 'isPruneOff' | 'owner' | 'setAtMs'>;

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
  /** Reverts manual changes. */
  readonly reset?: boolean | undefined;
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

  readonly #parse = ({ name, source, variables, files }: ComposeText): Promise<ParsedCompose> =>
    this.#ports.stacks.sources.read(name, { source, ...defined({ variables, files }) });

  /** Deploys the head commit. Returns undefined if it is already deployed. */
  async deploy(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    try {
      return await this.#deploy(request);
    } catch (error) {
      // New settings that fail are not stored, and neither is their error.
      if (request.settings === undefined) {
        await this.#recordError(request, error);
      }
      throw error;
    }
  }

  /** Returns the plan of a deploy from a repository. Stores nothing. */
  async plan(
    { prune, reset, ...location }: GitLocation & { readonly prune?: boolean; readonly reset?: boolean },
    { name, caller, timeoutMs }: GitDeployRequest<C>,
  ): Promise<Plan> {
    const fetched = await this.#fetcher.read(name, location, {
      caller,
      purpose: 'plan',
      timeoutMs,
      parse: this.#parse,
      signal: this.#signal,
    });
    assert(fetched !== undefined, 'without a known commit there are files');
    const { source, variables, files } = fetched.stack.text;
    const body = { source, ...defined({ variables, files, prune, reset }) };
    const plan = await this.#ports.stacks.plan(name, body, caller);
    return {
      ...plan,
      warnings: [...fetched.stack.warnings, ...plan.warnings.filter(({ code }) => code !== FOLLOWS_GIT)],
    };
  }

  async #deploy(request: GitDeployRequest<C>): Promise<DeployResult | undefined> {
    const { name, caller, timeoutMs, settings, isForced, reset } = request;
    const stored = this.#ports.view((tx) => tx.byName('stack', name)?.git);
    const effective = settings ?? stored;
    if (effective === undefined) {
      throw settingsChanged(name);
    }
    const deployedCommit = settings === undefined && isForced !== true ? stored?.commit.id : undefined;
    const purpose = request.isPoll === true ? 'poll' : 'deploy';
    const fetched = await this.#fetcher.read(name, effective, {
      caller,
      owner: effective.owner,
      purpose,
      timeoutMs,
      deployedCommit,
      parse: this.#parse,
      signal: this.#signal,
    });
    if (fetched === undefined) {
      await this.#clearError(name, caller);
      return undefined;
    }
    const { commit, stack } = fetched;
    if (stack.problem !== undefined) {
      throw stack.problem;
    }
    const body = {
      source: stack.text.source,
      ...defined({ variables: stack.text.variables, files: stack.text.files, reset }),
      prune: effective.isPruneOff !== true,
      message: `commit ${commit.id.slice(0, 7)}: ${commit.subject}`,
    };
    const deployed = await this.#ports.stacks.deploy(name, body, caller, (current, nowMs) => {
      // Another leader may have deployed a newer commit since this term ended.
      this.#signal.throwIfAborted();
      if (settings === undefined && current?.git?.setAtMs !== stored?.setAtMs) {
        throw settingsChanged(name);
      }
      // An earlier deploy that timed out may have been committed during the fetch.
      if (deployedCommit !== undefined && current?.git?.commit.id !== deployedCommit) {
        throw new SwarmError('cancelled', `stack ${name} was deployed during the sync; try again`);
      }
      return gitState(effective, fetched, { deployedAtMs: nowMs, revision: (current?.revision ?? 0) + 1 });
    });
    return {
      ...deployed,
      plan: { ...deployed.plan, warnings: [...stack.warnings, ...deployed.plan.warnings] },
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

  /** Records an error on the stack and emits an event, unless the same error is already recorded. */
  async #recordError({ name, caller }: GitDeployRequest<C>, error: unknown): Promise<void> {
    const message = errorMessage(error).slice(0, ERROR_LENGTH_MAX);
    if (!isSwarmError(error) || TRANSIENT_CODES.has(error.code) || this.#errorOf(name) === message) {
      return;
    }
    const { actor, requestId } = caller;
    const target = { kind: 'stack', name };
    const text = `Git sync of stack ${name} failed: ${message}`;
    const attributes = { why: message };
    const events = [
      { action: 'stack.gitFailed', severity: 'error', target, message: text, attributes } as const,
    ];
    try {
      await this.#ports.update({ actor, requestId, events }, (tx) => {
        const sinceMs = tx.nowMs;
        changeStackGit(tx, name, (git) => ({ ...git, error: { message, sinceMs } }));
      });
    } catch (failure) {
      this.#ports.log.warn(
        { stack: name, reason: errorMessage(failure) },
        'failed to record a git sync error',
      );
    }
  }
}

function gitState(
  settings: GitSettings,
  { stack, hostKeys, commit }: FetchedStack,
  deployed: { readonly deployedAtMs: number; readonly revision: number },
): StackGit {
  const { address, ref, secret, everyMs, webhookSecret, variables, isPruneOff, owner, setAtMs } = settings;
  return defined({
    address,
    ref,
    secret,
    everyMs,
    webhookSecret,
    variables,
    isPruneOff,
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
