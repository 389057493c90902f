import { Inject, Injectable } from '@nestjs/common';

import type { Plan, ResponseOf } from '@skep/contract';
import { type ControlPlane } from '@skep/controlplane';
import { withTimeout } from '@skep/io/timers';
import { SwarmError, assert, defined, errorMessage, isSwarmError, type Clock } from '@skep/kernel';
import type { GitCommit, StackGit } from '@skep/model';
import { changeStackGit } from '@skep/orchestrator';
import type { Logger } from 'pino';

import type { Caller } from '../../../../apps/manager/src/request/request-context.ts';
import { FOLLOWS_GIT, StacksService } from '../stacks/stack-deployer.ts';
import { WantedStacks } from '../stacks/stack-sources.ts';
import type { ComposeReading, ComposeText } from '../stacks/parse-compose.ts';
import { CLOCK, CONTROL_PLANE, LOGGER } from '../../../../apps/manager/src/core/tokens.ts';
import { callerFor } from '../../../../apps/manager/src/http/stacks/git-authorizer.ts';
import { GitReader, type GitPlace, type GitReading } from './stack-fetcher.ts';
import { NO_LOOKS, type LookMemory } from './poll-schedule.ts';

const ERROR_LENGTH_MAX = 2000;
/** Conditions of the cluster, not of the repository: the next look tells. */
const PASSING: ReadonlySet<string> = new Set(['unavailable', 'not_leader', 'cancelled', 'internal']);

/** How a stack is to follow git, before anything of it is deployed. */
export type GitSettings = GitPlace &
  Pick<StackGit, 'everyMs' | 'webhookSecret' | 'isPruneOff' | 'owner' | 'setAtMs'>;

export interface GitOrder {
  readonly name: string;
  readonly caller: Caller;
  readonly limitMs: number;
  /** What it follows from now on, once that is deployed; absent: what it follows already. */
  readonly settings?: GitSettings;
  /** Deploys the commit that was deployed last as well. */
  readonly isWhole?: boolean;
  /** The manager started it, on a schedule or after a webhook. */
  readonly isPoll?: boolean;
  /** Undoes what others changed since. */
  readonly reset?: boolean | undefined;
}

export type GitDeployed = ResponseOf<'deployStack'>;

/** Deploys stacks from git, one look at a time for each, and remembers when it looked. On the leader. */
@Injectable()
export class GitDeployer {
  readonly #turns = new Map<string, Promise<unknown>>();
  readonly #memories = new Map<string, LookMemory>();

  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(GitReader) private readonly reader: GitReader,
    @Inject(StacksService) private readonly stacks: StacksService,
    @Inject(WantedStacks) private readonly wanted: WantedStacks,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  readonly #parse = ({ name, source, variables, files }: ComposeText): Promise<ComposeReading> =>
    this.wanted.read(name, { source, ...defined({ variables, files }) });

  memoryOf(name: string): LookMemory {
    return this.#memories.get(name) ?? NO_LOOKS;
  }

  remember(name: string, memory: Partial<LookMemory>): void {
    this.#memories.set(name, { ...this.memoryOf(name), ...memory });
  }

  /** Another manager leads, and knows by itself. */
  forgetAll(): void {
    this.#memories.clear();
  }

  forget(name: string): void {
    this.#memories.delete(name);
  }

  isBusy(name: string): boolean {
    return this.#turns.has(name);
  }

  /**
   * Looks at the repository and deploys what is new; undefined when there is nothing.
   * @throws SwarmError that says in a sentence why not. Nothing is changed then.
   */
  deploy(order: GitOrder): Promise<GitDeployed | undefined> {
    return this.alone(order.name, order.limitMs, async () => {
      const { name, settings } = order;
      this.remember(name, { isAsked: false });
      try {
        const deployed = await this.#deploy(order);
        this.remember(name, { lookedAtMs: this.clock.nowMs(), failures: 0 });
        return deployed;
      } catch (error) {
        // What was only tried leaves no trace.
        if (settings === undefined) {
          const failures = this.memoryOf(name).failures + 1;
          this.remember(name, { lookedAtMs: this.clock.nowMs(), failures });
          await this.#noteError(order, error);
        }
        throw error;
      }
    });
  }

  /** What deploying from a repository would do. Nothing is remembered. */
  async plan(
    { prune, reset, ...place }: GitPlace & { readonly prune?: boolean; readonly reset?: boolean },
    { name, caller, limitMs }: GitOrder,
  ): Promise<Plan> {
    const reading = await this.reader.read(name, place, {
      caller,
      purpose: 'plan',
      limitMs,
      parse: this.#parse,
    });
    assert(reading !== undefined, 'without a known commit there are files');
    const { source, variables, files } = reading.stack.text;
    const body = { source, ...defined({ variables, files, prune, reset }) };
    const plan = await this.stacks.plan(name, body, caller);
    return {
      ...plan,
      warnings: [...reading.stack.warnings, ...plan.warnings.filter(({ code }) => code !== FOLLOWS_GIT)],
    };
  }

  /** Runs `work` when nothing else goes on with the stack's repository. @throws SwarmError `unavailable`. */
  async alone<T>(name: string, waitMs: number, work: () => Promise<T>): Promise<T> {
    const former = this.#turns.get(name);
    if (former !== undefined) {
      const text = `a Git sync of stack ${name} is still in progress; try again in a minute`;
      await withTimeout(
        former.catch(() => undefined),
        waitMs,
        text,
      );
      return this.alone(name, waitMs, work);
    }
    const turn = work();
    this.#turns.set(name, turn);
    try {
      return await turn;
    } finally {
      this.#turns.delete(name);
    }
  }

  async #deploy(order: GitOrder): Promise<GitDeployed | undefined> {
    const { name, caller, limitMs, settings, isWhole, reset } = order;
    const former = this.controlPlane.view((tx) => tx.byName('stack', name)?.git);
    const wanted = settings ?? former;
    if (wanted === undefined) {
      throw gone(name);
    }
    const known = settings === undefined && isWhole !== true ? former?.commit.id : undefined;
    const owner = callerFor(wanted.owner, caller.principal.from, caller.requestId).principal;
    const purpose = order.isPoll === true ? 'poll' : 'deploy';
    const reading = await this.reader.read(name, wanted, {
      caller,
      owner,
      purpose,
      limitMs,
      known,
      parse: this.#parse,
    });
    if (reading === undefined) {
      await this.#clearError(name, caller);
      return undefined;
    }
    const { commit, stack } = reading;
    if (stack.problem !== undefined) {
      throw stack.problem;
    }
    const body = {
      source: stack.text.source,
      ...defined({ variables: stack.text.variables, files: stack.text.files, reset }),
      prune: wanted.isPruneOff !== true,
      message: `commit ${commit.id.slice(0, 7)}: ${commit.subject}`,
    };
    const deployed = await this.stacks.deploy(name, body, caller, (present, nowMs) => {
      if (settings === undefined && present?.git?.setAtMs !== former?.setAtMs) {
        throw gone(name);
      }
      return gitState(wanted, reading, { deployedAtMs: nowMs, revision: (present?.revision ?? 0) + 1 });
    });
    return {
      ...deployed,
      plan: { ...deployed.plan, warnings: [...stack.warnings, ...deployed.plan.warnings] },
    };
  }

  #errorOf(name: string): string | undefined {
    return this.controlPlane.view((tx) => tx.byName('stack', name)?.git?.error?.message);
  }

  async #clearError(name: string, { actor, requestId }: Caller): Promise<void> {
    if (this.#errorOf(name) !== undefined) {
      await this.controlPlane.update({ actor, requestId }, (tx) => {
        changeStackGit(tx, name, ({ error: _error, ...git }) => git);
      });
    }
  }

  /** One entry and one event for an error, however often it is met. */
  async #noteError({ name, caller }: GitOrder, error: unknown): Promise<void> {
    const message = errorMessage(error).slice(0, ERROR_LENGTH_MAX);
    if (!isSwarmError(error) || PASSING.has(error.code) || this.#errorOf(name) === message) {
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
      await this.controlPlane.update({ actor, requestId, events }, (tx) => {
        const sinceMs = tx.nowMs;
        changeStackGit(tx, name, (git) => ({ ...git, error: { message, sinceMs } }));
      });
    } catch (failure) {
      this.logger.warn({ stack: name, reason: errorMessage(failure) }, 'failed to record a git sync error');
    }
  }
}

function gitState(
  settings: GitSettings,
  { stack, hostKeys, commit }: GitReading,
  deployed: { readonly deployedAtMs: number; readonly revision: number },
): StackGit {
  const { address, ref, secret, everyMs, webhookSecret, variables, isPruneOff, owner, setAtMs } = settings;
  return defined({
    ...{ address, ref, secret, everyMs, webhookSecret, variables, isPruneOff, owner, setAtMs },
    paths: [...stack.paths],
    hostKeys,
    commit: commit satisfies GitCommit,
    ...deployed,
  });
}

/** It was removed or set anew while this was under way. */
function gone(name: string): SwarmError {
  return new SwarmError('cancelled', `stack ${name} no longer syncs from this repository`);
}
