import { Controller, Inject } from '@nestjs/common';
import type { BodyOf, PreviewsView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import type { GitOpsPorts } from '@skep/controlplane/gitops';
import { encryptCredentials } from '@skep/controlplane/notifications';
import { resolvesWithin } from '@skep/io/timers';
import {
  SwarmError,
  defined,
  isSwarmError,
  newObjectId,
  present,
  type Clock,
  type RandomBytes,
} from '@skep/kernel';
import type { Preview, PreviewOptions, PreviewSettings, StackGit } from '@skep/model';
import { createProject } from '@skep/orchestrator/admin/projects/projects';
import { invalidField } from '@skep/orchestrator/core/commands/env';
import { findProject } from '@skep/orchestrator/core/commands/find-project';
import { resolveStack } from '@skep/orchestrator/core/commands/resolve';
import { PREVIEW_USER, generatedPasswordOf } from '@skep/orchestrator/features/previews/preview-access';
import {
  approvePreview,
  assertPreviewOptions,
  redeployPreview,
  removePreview,
  setPreviewSettings,
  type PreviewTarget,
} from '@skep/orchestrator/features/previews/preview-commands';
import { requireStackGit } from '@skep/orchestrator/features/stacks/stack-git';
import { completeState, type ReadTx, type WriteTx } from '@skep/store';

import { assertPermission, grantsOf } from '../../access/authorization.ts';
import { Writer } from '../../audit/writer.ts';
import { CLOCK, CONTROL_PLANE, RANDOM_BYTES } from '../../core/tokens.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';
import { toPreviewView, toPreviewsView } from '../../views/preview-views.ts';
import { ownerOf } from './git-authorizer.ts';
import { GIT_OPS_PORTS } from './git-sync.provider.ts';
import { changedRepository, patchedOptions } from './preview-settings.ts';
import { PREVIEWS, forgeFor, type Previews } from './previews.provider.ts';

/** A follower that forwarded the request gives up after 30 s. */
const VERIFY_TIMEOUT_MS = 15_000;
const SYNC_WAIT_MS = 10_000;

@Controller()
export class PreviewsController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(RANDOM_BYTES) private readonly randomBytes: RandomBytes,
    @Inject(GIT_OPS_PORTS) private readonly git: GitOpsPorts<Caller>,
    @Inject(PREVIEWS) private readonly previews: Previews,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Handles('listPreviews')
  list(@Input() { params }: RequestOf<'listPreviews'>): PreviewsView {
    return this.#view(params.stack);
  }

  @Handles('getPreviewPassword')
  password(
    @Input() { params: { stack } }: RequestOf<'getPreviewPassword'>,
  ): ResponseOf<'getPreviewPassword'> {
    const { previews } = this.controlPlane.view((tx) => requireStackGit(tx, stack));
    const password = previews && generatedPasswordOf(previews);
    if (password === undefined) {
      throw new SwarmError(
        'failed_precondition',
        `the previews of ${stack} are off or public, or use --basic-auth; see "swarm preview settings ${stack}"`,
      );
    }
    return { user: PREVIEW_USER, password };
  }

  @Handles('updatePreviews')
  async update(
    @Input() { params: { stack: name }, body }: RequestOf<'updatePreviews'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'updatePreviews'>> {
    const git = this.controlPlane.view((tx) => requireStackGit(tx, name));
    const options = patchedOptions(git, body);
    const hasToken = body.token === undefined ? git.previews?.forge !== undefined : body.token !== null;
    const check = (tx: ReadTx): void => {
      assertMaySet(tx, caller, options);
      assertPreviewOptions(tx, name, options, hasToken);
    };
    this.controlPlane.view((tx) => check(completeState(tx)));
    const forge = await this.#forgeOf(git, body, caller);
    const change = {
      action: 'previews.update',
      target: { kind: 'stack', name },
      detail: Object.keys(body).join(', '),
    };
    const { rev } = await this.writer.write(caller, change, (tx) => {
      const { address, previews } = requireStackGit(tx, name);
      if (address !== git.address || previews?.setAtMs !== git.previews?.setAtMs) {
        throw new SwarmError(
          'version_conflict',
          `the settings of stack ${name} changed during the request; try again`,
        );
      }
      check(tx);
      if (findProject(tx, options.project) === undefined) {
        createProject(tx, { name: options.project, description: 'Previews of pull requests and branches' });
      }
      const setAtMs = Math.max(tx.nowMs, (previews?.setAtMs ?? 0) + 1);
      const password = (body.resetPassword ? undefined : previews?.password) ?? newObjectId(this.randomBytes);
      setPreviewSettings(
        tx,
        name,
        defined({ ...options, forge, password, owner: ownerOf(caller.principal), setAtMs }),
      );
    });
    return this.#synced(name, rev);
  }

  /** A new token is tested before it is stored. */
  async #forgeOf(
    git: StackGit,
    body: BodyOf<'updatePreviews'>,
    caller: Caller,
  ): Promise<PreviewSettings['forge']> {
    const [repository, token] = [changedRepository(git, body), body.token];
    if (repository === undefined || typeof token !== 'string') {
      return token === null ? undefined : git.previews?.forge;
    }
    const access = { repository, token, owner: ownerOf(caller.principal) };
    await forgeFor(this.git, access, AbortSignal.timeout(VERIFY_TIMEOUT_MS))
      .verify()
      .catch((cause: unknown) => {
        // The Git server's 401 or 503 must not look like one of the cluster.
        throw isSwarmError(cause) && cause.details['reason'] === undefined
          ? invalidField('token', cause.message)
          : cause;
      });
    const cluster = this.controlPlane.view((tx) => present(tx.cluster(), 'the cluster'));
    return { ...repository, encryptedToken: encryptCredentials(cluster, { token }, this.randomBytes) };
  }

  @Handles('disablePreviews')
  async disable(
    @Input() { params: { stack: name } }: RequestOf<'disablePreviews'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'disablePreviews'>> {
    const change = { action: 'previews.disable', target: { kind: 'stack', name } };
    const { rev } = await this.writer.write(caller, change, (tx) => setPreviewSettings(tx, name, undefined));
    return this.#synced(name, rev);
  }

  @Handles('syncPreviews')
  sync(@Input() { params: { stack: name } }: RequestOf<'syncPreviews'>): Promise<ResponseOf<'syncPreviews'>> {
    if (this.#view(name).settings === null) {
      throw new SwarmError(
        'failed_precondition',
        `stack ${name} has no previews; see "swarm preview enable --help"`,
      );
    }
    return this.#synced(name, this.controlPlane.appliedRev());
  }

  @Handles('approvePreview')
  approve(
    @Input() { params, body: { commit } }: RequestOf<'approvePreview'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'approvePreview'>> {
    return this.#change('preview.approve', params, caller, (tx, target) => {
      if (grantsOf(tx, caller.principal).stack !== undefined) {
        throw new SwarmError(
          'permission_denied',
          'a token that is limited to one stack cannot approve a preview',
        );
      }
      return approvePreview(tx, { ...target, commit, by: caller.actor.name });
    });
  }

  @Handles('redeployPreview')
  redeploy(
    @Input() { params }: RequestOf<'redeployPreview'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'redeployPreview'>> {
    return this.#change('preview.redeploy', params, caller, redeployPreview);
  }

  @Handles('removePreview')
  remove(
    @Input() { params }: RequestOf<'removePreview'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'removePreview'>> {
    return this.#change('preview.remove', params, caller, removePreview);
  }

  async #change(
    action: string,
    { stack, preview }: RequestOf<'removePreview'>['params'],
    caller: Caller,
    change: (tx: WriteTx, target: PreviewTarget) => Preview,
  ): Promise<ResponseOf<'removePreview'>> {
    const source = this.controlPlane.view((tx) => resolveStack(tx, stack).name);
    const { value, rev } = await this.writer.write<Preview>(
      caller,
      {
        action,
        target: { kind: 'stack', name: source },
        detail: ({ id, head }) => `${id}, commit ${head.commit}`,
      },
      (tx) => change(tx, { source, preview }),
    );
    this.previews.current?.wake();
    return {
      rev,
      item: this.controlPlane.view((tx) => toPreviewView(completeState(tx), value, this.clock.nowMs())),
    };
  }

  /** A slow Git server does not fail the request. Its result appears later. */
  async #synced(name: string, rev: number): Promise<ResponseOf<'syncPreviews'>> {
    await resolvesWithin(this.previews.current?.sync(name) ?? Promise.resolve(), SYNC_WAIT_MS);
    return { rev, item: this.#view(name) };
  }

  #view(ref: string): PreviewsView {
    return this.controlPlane.view((tx) => {
      const { name } = resolveStack(tx, ref);
      return toPreviewsView(
        completeState(tx),
        name,
        this.previews.current?.healthOf(name),
        this.clock.nowMs(),
      );
    });
  }
}

/** The previews get the permissions of the caller, who must therefore have them now. */
function assertMaySet(tx: ReadTx, { principal }: Caller, { project, seed }: PreviewOptions): void {
  const { clusterRole, permissionsIn, stack } = grantsOf(tx, principal);
  if (clusterRole !== 'admin' && (stack !== undefined || !permissionsIn(project).includes('stack.write'))) {
    const message = `previews run in project ${project}, where ${principal.name} cannot deploy; ask an administrator for that project and the role deployer in it`;
    throw new SwarmError('permission_denied', message, {
      fields: [{ path: 'project', code: 'denied', message }],
    });
  }
  if (seed !== undefined) {
    assertPermission(tx, principal, 'cluster.backup');
  }
}
