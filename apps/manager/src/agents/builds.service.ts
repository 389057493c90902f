import { Inject, Injectable } from '@nestjs/common';
import { deployedImagesOf } from '@skep/compose';
import type { BuildEvent, BuildView, MissingNode } from '@skep/contract';
import { getHelperCredentials } from '@skep/controlplane';
import { coded, detailFields } from '@skep/controlplane/audit';
import { admitBuild, assertCanBuild, readBuildMessages, restrictionsOf } from '@skep/controlplane/builds';
import { processTimers } from '@skep/io/timers';
import { SwarmError, defined, errorMessage, every, toErrorRecord, type Clock } from '@skep/kernel';
import {
  DEFAULT_PROJECT,
  qualifiedImage,
  qualifiedName,
  type BuildOptions,
  type RegistryCredentials,
} from '@skep/model';
import { credentialsFor } from '@skep/orchestrator/features/images/credentials';
import { objectsOfStack } from '@skep/orchestrator/features/stacks/stack';
import { canSee, canSeeStack, hasProjects, imageScopeOf } from '@skep/store';
import { tooManyBuilds, type BuildJob } from '@skep/wire';

import { buildPermissionsOf, ownerOfBuild, projectOfBuild } from '../access/build-permissions.ts';
import { AuditLog } from '../audit/audit-log.ts';
import { Ids } from '../core/ids.ts';
import { nodeName } from '../core/lookup.ts';
import { CLOCK } from '../core/tokens.ts';
import type { Caller } from '../request/request-context.ts';
import { HostsService, type NodeRef } from './hosts.service.ts';

/** A build stops within this time after its user has lost the permission to build. */
const AUTHORIZE_INTERVAL_MS = 5000;

export interface BuildRequest {
  /** Absent for the upload of an image archive. */
  readonly options?: BuildOptions | undefined;
  readonly input: AsyncIterable<Uint8Array>;
  readonly node?: string | undefined;
  readonly stack?: string | undefined;
  readonly commit?: string | undefined;
  readonly timeoutMs?: number | undefined;
  /** Cancels the build. */
  readonly signal: AbortSignal;
}

interface PreparedBuild {
  readonly node: NodeRef;
  readonly job: BuildJob;
  /** The tags have the prefix of the project. */
  readonly options: BuildOptions | undefined;
}

/** Runs builds and image uploads on nodes, with the permissions of their user. It works on every manager. */
@Injectable()
export class BuildsService {
  constructor(
    @Inject(HostsService) private readonly hosts: HostsService,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(Ids) private readonly ids: Ids,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /**
   * Yields the events of a new build. After `started` it does not throw: `finished` reports every failure, including the
   * loss of the node.
   */
  async *run(request: BuildRequest, caller: Caller): AsyncGenerator<BuildEvent> {
    const { input } = request;
    const { node, job, options } = this.#prepare(request, caller);
    const revoked = new AbortController();
    const signal = AbortSignal.any([request.signal, revoked.signal]);
    const stopAuthorizing = every(processTimers, AUTHORIZE_INTERVAL_MS, () => {
      try {
        this.hosts.view((tx) => buildPermissionsOf(tx, caller.principal, this.clock.nowMs()));
      } catch (error: unknown) {
        revoked.abort(error);
      }
    });
    let build: BuildView | undefined;
    try {
      const open =
        options === undefined
          ? ({ kind: 'uploadImage', job } as const)
          : ({ kind: 'build', job, options } as const);
      const output = await this.hosts.client.exchange(node.nodeId, open, input);
      for await (const message of readBuildMessages(output, signal)) {
        if (message.type === 'credentials') {
          yield* this.#sendCredentials({ node, job, caller }, message.repository);
        } else if (message.type === 'output') {
          yield message;
        } else {
          build = { ...message.build, ...node };
          if (message.type === 'finished') {
            break;
          }
          await this.#assertConcurrency(job);
          yield { type: 'started', build };
        }
      }
      if (build === undefined || build.state === 'running') {
        throw new SwarmError('unavailable', `node ${node.node} closed the stream before the build finished`);
      }
    } catch (error: unknown) {
      if (build === undefined) {
        throw error;
      }
      build = interrupted(build, signal.aborted ? signal.reason : error, this.clock.nowMs());
    } finally {
      stopAuthorizing();
      if (build !== undefined) {
        await this.#audit(caller, build);
      }
    }
    yield { type: 'finished', build };
  }

  /** Returns the builds that the request may see, of all nodes or of those in `refs`. */
  async list(refs?: readonly string[]): Promise<{ builds: BuildView[]; missing: MissingNode[] }> {
    const { builds, missing } = await this.#listAll(refs);
    return {
      builds: this.hosts.view((tx) =>
        builds.filter((build) =>
          build.stack === undefined ? canSee(tx, ownerOfBuild(build)) : canSeeStack(tx, build.stack),
        ),
      ),
      missing,
    };
  }

  async #listAll(refs?: readonly string[]): Promise<{ builds: BuildView[]; missing: MissingNode[] }> {
    const { responses, missing } = await this.hosts.queryAll(refs, { ask: 'builds' });
    return {
      builds: responses.flatMap(({ at, response }) => response.map((build) => ({ ...build, ...at }))),
      missing,
    };
  }

  /** Finds a build by its ID or a prefix. @throws SwarmError `not_found`, or `invalid_argument` if it is ambiguous. */
  async find(ref: string): Promise<BuildView> {
    const { builds, missing } = await this.list();
    const [build, other] = builds.filter(({ id }) => id.startsWith(ref));
    if (build === undefined) {
      const unreachable = missing.map(({ node }) => node).join(', ');
      const hint = unreachable === '' ? '' : `; it may be on a node that did not respond: ${unreachable}`;
      throw new SwarmError('not_found', `build ${ref} not found${hint}`);
    }
    if (other !== undefined) {
      throw new SwarmError(
        'invalid_argument',
        `several build IDs start with ${ref}; specify more characters`,
      );
    }
    return build;
  }

  async *readLog(
    { id, nodeId, node }: BuildView,
    follow: boolean,
    signal: AbortSignal,
  ): AsyncGenerator<BuildEvent> {
    const output = await this.hosts.client.read(nodeId, { kind: 'buildLog', build: id, follow });
    for await (const message of readBuildMessages(output, signal)) {
      if (message.type !== 'credentials') {
        yield message.type === 'output' ? message : { ...message, build: { ...message.build, nodeId, node } };
      }
    }
  }

  async cancel({ id, nodeId, node }: BuildView, caller: Caller): Promise<BuildView> {
    const record = await this.hosts.send(nodeId, {
      ask: 'cancelBuild',
      build: id,
      cancelledBy: caller.principal.id,
    });
    await this.hosts.audit(
      caller,
      { nodeId, node },
      { action: 'build.cancel', target: { kind: 'build', id, name: id } },
    );
    return { ...record, nodeId, node };
  }

  /**
   * Counts the builds of a project on all nodes. Each build is recorded before it counts the others, so two concurrent
   * ones cannot both miss each other. @throws SwarmError `resource_exhausted`.
   */
  async #assertConcurrency({ id, restrictions: { limits } }: BuildJob): Promise<void> {
    if (limits?.concurrent === undefined) {
      return;
    }
    const { builds } = await this.#listAll();
    const others = builds.filter(
      (each) => each.state === 'running' && each.quotaProject === limits.project && each.id !== id,
    );
    if (others.length >= limits.concurrent) {
      throw tooManyBuilds(limits.project, limits.concurrent);
    }
  }

  #prepare(request: BuildRequest, { principal }: Caller): PreparedBuild {
    const { stack, commit } = request;
    const requestedId = request.node === undefined ? undefined : this.hosts.resolveNode(request.node).nodeId;
    return this.hosts.viewAll((tx) => {
      const permissions = buildPermissionsOf(tx, principal, this.clock.nowMs());
      const nodes = tx.list('node');
      const tags = request.options?.tags ?? [];
      const project = projectOfBuild(tx, principal, { stack, tags });
      const options = request.options && {
        ...request.options,
        tags: [...new Set(tags.map((tag) => qualifiedImage(project, tag)))],
      };
      const imageScope = hasProjects(tx) ? imageScopeOf(tx, project) : undefined;
      const restrictions = restrictionsOf(
        permissions,
        { network: options?.network, stack },
        { nodes, services: tx.list('service'), imageScope },
      );
      const { node, timeoutMs, limits } = admitBuild({
        project,
        quota: tx.get('project', project)?.quota,
        nodes,
        node: nodes.find(({ id }) => id === requestedId),
        platform: options?.platform,
        timeoutMs: request.timeoutMs,
      });
      assertCanBuild(node);
      const tagOwner = stack === undefined ? `user:${permissions.userId}` : `stack:${stack}`;
      return {
        node: { nodeId: node.id, node: nodeName(node) },
        options,
        job: defined({
          id: this.ids.newId(),
          requestedBy: principal.id,
          stack,
          commit,
          timeoutMs,
          tagOwner,
          restrictions: defined({ ...restrictions, limits }),
          deployedImages:
            stack !== undefined
              ? deployedImagesOf(objectsOfStack(tx, stack).services, options?.tags ?? [])
              : undefined,
        }),
      };
    });
  }

  /** Sends the project's most specific credentials for a repository. Yields a warning if a helper has none. */
  async *#sendCredentials(
    { node, job, caller }: { readonly node: NodeRef; readonly job: BuildJob; readonly caller: Caller },
    repository: string,
  ): AsyncGenerator<BuildEvent> {
    const project = job.restrictions.imageScope?.project;
    const [login] = this.hosts.view((tx) =>
      credentialsFor(tx, { serviceId: '', project, image: repository }),
    );
    let credentials: RegistryCredentials | undefined;
    if (login !== undefined) {
      const { id, registry, helper = '' } = login;
      const use = {
        target: { kind: 'registryLogin', id, name: registry },
        sentTo: `node ${node.node} for a build`,
      };
      try {
        credentials = login.credentials ?? (await getHelperCredentials(helper, registry));
        void this.auditLog.recordRepeatedCredentialUse(use, caller);
      } catch (error: unknown) {
        void this.auditLog.recordRepeatedCredentialUse({ ...use, error }, caller);
        yield { type: 'output', text: `WARNING: ${errorMessage(error)}\n` };
      }
    }
    // It fails if the build has just ended. If the request is lost, the build reports a timeout.
    await this.hosts
      .send(node.nodeId, { ask: 'buildCredentials', build: job.id, repository, ...defined({ credentials }) })
      .catch(() => undefined);
  }

  /** A build that is still running here was left by its client. */
  #audit(
    caller: Caller,
    { id, kind, node, project = DEFAULT_PROJECT, state, tags, images, error }: BuildView,
  ): Promise<void> {
    const result =
      error?.message ?? (images.map(({ digest }) => digest).join(', ') || 'the client disconnected');
    const failure = error?.code === 'permission_denied' ? 'denied' : 'failed';
    return this.auditLog.record(caller, {
      action: `image.${kind}`,
      target: { kind: 'image', name: (tags[0] ?? qualifiedName(project, id)).slice(0, 256) },
      outcome: state === 'complete' ? 'ok' : failure,
      ...detailFields([...coded('onNode', node), ...coded('text', `build ${id}: ${result}`)]),
    });
  }
}

function interrupted(build: BuildView, cause: unknown, nowMs: number): BuildView {
  const { code } = toErrorRecord(cause);
  const error = { code, message: `the build was interrupted: ${errorMessage(cause)}` };
  return { ...build, state: code === 'cancelled' ? 'cancelled' : 'failed', finishedAtMs: nowMs, error };
}
