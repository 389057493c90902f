import { Controller, Inject } from '@nestjs/common';
import type { Plan, RequestOf, ResponseOf, StackGitDeployed, StackGitView } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import {
  INITIAL_POLL_STATE,
  patchSettings,
  requestedVariables,
  type GitSettings,
  type GitSyncController,
} from '@skep/controlplane/gitops';
import type { DeployResult } from '@skep/controlplane/stacks';
import { SwarmError, defined, toErrorRecord, type Clock, type RandomBytes } from '@skep/kernel';
import type { StackGit } from '@skep/model';
import { currentGitDeployment } from '@skep/orchestrator/core/commands/deployments';
import { resolveStack } from '@skep/orchestrator/core/commands/resolve';
import { changeStackGit, requireStackGit } from '@skep/orchestrator/features/stacks/stack-git';

import { isSameCredential } from '../../access/principal.ts';
import { Writer } from '../../audit/writer.ts';
import type { ManagerConfig } from '../../core/config.ts';
import { publicUrl } from '../../core/public-url.ts';
import { CLOCK, CONFIG, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toGitView, webhookPath } from '../../views/git-view.ts';
import { ownerOf } from './git-authorizer.ts';
import { GIT_SYNC, type GitSync } from './git-sync.provider.ts';

/** Timeout for Git operations. A follower that forwarded the request gives up after 30 s. */
const LIMIT_MS = 20_000;

@Controller()
export class StackGitController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(GIT_SYNC) private readonly sync: GitSync,
  ) {}

  @Handles('getStackGit')
  get(@Input() { params }: RequestOf<'getStackGit'>): ResponseOf<'getStackGit'> {
    return { git: this.#view(params.stack) };
  }

  @Handles('planStackGit')
  plan(
    @Input() { params: { stack: name }, body }: RequestOf<'planStackGit'>,
    @From() caller: Caller,
  ): Promise<Plan> {
    const stored = this.controlPlane.view((tx) => tx.byName('stack', name)?.git);
    const variables = requestedVariables(body, stored?.variables);
    return this.#controller().plan(
      defined({ ...body, variables, build: this.#buildSetting(name, body.build) }),
      {
        name,
        caller,
        timeoutMs: LIMIT_MS,
      },
    );
  }

  /** Deploys from a repository and keeps the stack in sync with it. An existing webhook keeps its secret. */
  @Handles('deployStackGit')
  async deploy(
    @Input() { params: { stack: name }, body }: RequestOf<'deployStackGit'>,
    @From() caller: Caller,
  ): Promise<StackGitDeployed> {
    const { prune, webhook, reset, rebuild, pollIntervalMs, ...source } = body;
    const previous = this.controlPlane.view((tx) => tx.byName('stack', name)?.git);
    const isSameServer = previous?.address === body.address;
    const webhookSecret =
      webhook === false ? undefined : (previous?.webhookSecret ?? this.#newSecret(webhook));
    const settings = defined<GitSettings>({
      ...source,
      variables: requestedVariables(body, previous?.variables),
      everyMs: pollIntervalMs,
      build: this.#buildSetting(name, body.build),
      hostKeys: isSameServer ? previous.hostKeys : undefined,
      isPruneOff: prune === false ? true : undefined,
      webhookSecret,
      ...this.#setBy(caller),
    });
    checkRebuild(name, rebuild, settings.build);
    const deployed = await this.#controller().deploy({
      name,
      caller,
      timeoutMs: LIMIT_MS,
      settings,
      reset,
      rebuild,
    });
    return this.#toResponse(
      name,
      deployed,
      webhookSecret === previous?.webhookSecret ? undefined : webhookSecret,
    );
  }

  /**
   * Updates the given settings. A change of the source is deployed at once, so that settings that do not work are not
   * stored.
   */
  @Handles('updateStackGit')
  async update(
    @Input() { params: { stack: name }, body }: RequestOf<'updateStackGit'>,
    @From() caller: Caller,
  ): Promise<StackGitDeployed> {
    const { webhook, ...patch } = body;
    const newSecret = this.#newSecret(webhook);
    const change = (git: StackGit): StackGit =>
      defined<StackGit>({
        ...patchSettings(git, patch),
        webhookSecret: webhook === undefined ? git.webhookSecret : newSecret,
        ...this.#setBy(caller),
      });
    const { forgetHostKey, pollIntervalMs: _interval, ...source } = patch;
    if (Object.keys(source).length > 0 || forgetHostKey === true) {
      const deployed = await this.#controller().deployChange({ name, caller, timeoutMs: LIMIT_MS }, change);
      return this.#toResponse(name, deployed, newSecret);
    }
    const { rev } = await this.#controller().withLock(name, LIMIT_MS, () =>
      this.writer.write(
        caller,
        { action: 'stackGit.update', target: { kind: 'stack', name }, detail: Object.keys(body).join(', ') },
        (tx) => changeStackGit(tx, name, change),
      ),
    );
    return this.#toResponse(name, { rev }, newSecret);
  }

  /** Deploys the latest commit, unless it is already deployed. */
  @Handles('syncStackGit')
  async syncNow(
    @Input() { params: { stack: name }, body }: RequestOf<'syncStackGit'>,
    @From() caller: Caller,
  ): Promise<StackGitDeployed> {
    const { reset, rebuild } = body ?? {};
    const { revision, build } = this.controlPlane.view((tx) => requireStackGit(tx, name));
    checkRebuild(name, rebuild, build);
    const isForced =
      reset === true ||
      rebuild === true ||
      this.#controller().awaitedImageOf(name) !== undefined ||
      this.controlPlane.view((tx) => resolveStack(tx, name)).revision !== revision;
    const request = { name, caller, timeoutMs: LIMIT_MS, isForced, reset, rebuild };
    const deployed = await this.#controller().deploy(request);
    const drift = deployed === undefined ? await this.#controller().drift(request) : [];
    return { ...this.#toResponse(name, deployed), ...(drift.length === 0 ? {} : { drift }) };
  }

  @Handles('getStackGitSync')
  getSync(
    @Input() { params: { stack: name, sync: id } }: RequestOf<'getStackGitSync'>,
    @From() caller: Caller,
  ): ResponseOf<'getStackGitSync'> {
    const sync = this.#controller().buildingSyncOf(name);
    if (sync?.id !== id) {
      throw new SwarmError(
        'not_found',
        `the sync is unknown, because a newer one has replaced it or the leader has changed; check "swarm stack git ${name}", then deploy again if necessary`,
      );
    }
    const { outcome, prepared } = sync;
    if (outcome === undefined) {
      return sync.view();
    }
    if ('error' in outcome) {
      const { code, message } = toErrorRecord(outcome.error);
      return { ...sync.view(), error: { code, message } };
    }
    // Only the credential that created a webhook gets its secret.
    const { request, settings, stored } = prepared;
    const isNew =
      settings.webhookSecret !== stored?.git?.webhookSecret &&
      isSameCredential(request.caller.principal, caller.principal);
    return {
      ...sync.view(),
      result: this.#toResponse(name, outcome.deployed, isNew ? settings.webhookSecret : undefined),
    };
  }

  @Handles('lookAtStackGit')
  syncByAlias(
    @Input() request: RequestOf<'syncStackGit'>,
    @From() caller: Caller,
  ): Promise<StackGitDeployed> {
    return this.syncNow(request, caller);
  }

  @Handles('removeStackGit')
  async remove(
    @Input() { params: { stack: name } }: RequestOf<'removeStackGit'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removeStackGit'>> {
    const { rev } = await this.#controller().withLock(name, LIMIT_MS, () =>
      this.writer.write(caller, { action: 'stackGit.remove', target: { kind: 'stack', name } }, (tx) =>
        changeStackGit(tx, name, () => undefined),
      ),
    );
    this.sync.current?.forget(name);
    return { rev };
  }

  #view(name: string): StackGitView | null {
    const { git, ...stack } = this.controlPlane.view((tx) => resolveStack(tx, name));
    const sync = this.sync.current?.buildingSyncOf(name);
    const context = {
      runningSync: sync?.isRunning === true ? sync.view() : undefined,
      deployment: this.controlPlane.view((tx) => currentGitDeployment(tx, name)),
      memory: this.sync.current?.stateOf(name) ?? INITIAL_POLL_STATE,
      nowMs: this.clock.nowMs(),
    };
    return git === undefined ? null : toGitView(stack, git, context);
  }

  #controller(): GitSyncController<Caller> {
    if (this.sync.current === undefined) {
      throw new SwarmError('not_leader', 'this manager is no longer the leader');
    }
    return this.sync.current;
  }

  /** A request without the setting keeps the stored one. */
  #buildSetting(name: string, requested: StackGit['build'] | null): StackGit['build'] {
    return requested === undefined
      ? this.controlPlane.view((tx) => tx.byName('stack', name)?.git?.build)
      : (requested ?? undefined);
  }

  #setBy({ principal }: Caller): Pick<GitSettings, 'owner' | 'setAtMs'> {
    return { owner: ownerOf(principal), setAtMs: this.clock.nowMs() };
  }

  #newSecret(isRequested: boolean | undefined): string | undefined {
    return isRequested === true ? Buffer.from(this.randomBytes(32)).toString('base64url') : undefined;
  }

  #toResponse(name: string, deployed: Partial<DeployResult> | undefined, secret?: string): StackGitDeployed {
    const item = this.#view(name);
    if (item === null) {
      throw new SwarmError(
        'cancelled',
        `stack ${name} was disconnected from its Git repository during the request`,
      );
    }
    const path = webhookPath(name);
    return defined({
      rev: deployed?.rev ?? this.controlPlane.appliedRev(),
      item,
      stack: name,
      plan: deployed?.plan,
      services: deployed?.services,
      deploymentId: deployed?.deploymentId,
      warnings: deployed?.warnings,
      webhook:
        secret === undefined
          ? undefined
          : { path, url: `${this.controlPlane.view((tx) => publicUrl(tx, this.config))}${path}`, secret },
    });
  }
}

function checkRebuild(name: string, rebuild: boolean | undefined, build: StackGit['build']): void {
  if (rebuild === true && build === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `cannot rebuild stack ${name}, because its builds are off; turn them on with --build`,
    );
  }
}
