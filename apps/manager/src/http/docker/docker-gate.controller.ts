import { Controller, Get, Inject, Post, Req } from '@nestjs/common';
import {
  DOCKER_GATE_PATHS,
  DockerAccessRequest,
  type DockerGrant,
  type DockerProjects,
  type DockerServerSettings,
} from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { issueDockerServer } from '@skep/controlplane/certificates';
import { SwarmError, isWithinLast, type Clock } from '@skep/kernel';
import { activeDockerListener, requireDockerListener } from '@skep/orchestrator/admin/access/docker-listener';
import { completeState, hasProjects, type ReadTx } from '@skep/store';
import type { Request } from 'express';
import { z } from 'zod';

import { admit, type Admission } from '../../access/admit.ts';
import { authorize, permissionsOfPrincipal } from '../../access/authorization.ts';
import type { Principal } from '../../access/principal.ts';
import { AuditLog } from '../../audit/audit-log.ts';
import { FailureAudit } from '../../audit/failure-audit.ts';
import { Authenticator } from '../../auth/authenticator.ts';
import { listenAddress, type ManagerConfig } from '../../core/config.ts';
import { LeaderClient } from '../../core/leader-client.ts';
import { CLOCK, CONFIG, CONTROL_PLANE } from '../../core/tokens.ts';
import { isMaskedFor } from '../../masking/mask.ts';
import { contextOf, isFromAgent } from '../../request/request-context.ts';
import { unknownRoute } from '../../request/unknown-route.ts';
import { validateValue } from '../../request/validate.ts';

/** How long open connections remain authorized on a manager that has no leader. */
const LEADERLESS_MS_MAX = 15_000;

const KeyBody = z.strictObject({ publicKeyPem: z.string() });

/** Serves the internal API on which swarmd's TLS listener for Docker clients depends. */
@Controller()
export class DockerGateController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Authenticator) private readonly authenticator: Authenticator,
    @Inject(LeaderClient) private readonly leader: LeaderClient,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(FailureAudit) private readonly failures: FailureAudit,
    @Inject(CONFIG) private readonly config: ManagerConfig,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Get(DOCKER_GATE_PATHS.settings.slice(1))
  settings(@Req() request: Request): { readonly settings?: DockerServerSettings } {
    this.#principalOf(request, 'local');
    const listener = this.controlPlane.view(activeDockerListener);
    if (listener === undefined) {
      return {};
    }
    const { port, ca, hosts } = listener;
    return {
      settings: { address: this.#address(), port, caPem: ca.certificatePem, hosts: this.#names(hosts) },
    };
  }

  @Post(DOCKER_GATE_PATHS.certificate.slice(1))
  async certificate(@Req() request: Request): Promise<{ readonly certificatePem: string }> {
    this.#principalOf(request, 'local');
    const { ca, hosts } = this.controlPlane.view(requireDockerListener);
    const certificatePem = await issueDockerServer(ca, {
      ...validateValue(KeyBody, request.body),
      name: this.config.hostname,
      hosts: this.#names(hosts),
      nowMs: this.clock.nowMs(),
    });
    return { certificatePem };
  }

  /** A request is audited before swarmd executes it, so the entry means that it was permitted. */
  @Post(DOCKER_GATE_PATHS.authorize.slice(1))
  async authorize(@Req() request: Request): Promise<DockerGrant> {
    const authenticated = this.#principalOf(request, 'token');
    const body = validateValue(DockerAccessRequest, request.body);
    await this.#requireCurrentState(body);
    const { principal, scope } = this.controlPlane.view((tx) => {
      const selected = tx.get('apiToken', authenticated.tokenId ?? '')?.limit?.project;
      const scopeRequest = { access: 'signed-in', scope: 'project', selected, isRead: false } as const;
      return admit(tx, authenticated, scopeRequest, this.clock.nowMs());
    });
    const caller = { principal, requestId: contextOf(request).requestId };
    const target = { kind: 'node', id: this.controlPlane.nodeId, name: this.config.hostname };
    const note = { action: 'docker.request', target, detail: body.request };
    let grant: DockerGrant;
    try {
      grant = this.#grant({ principal, scope }, body);
    } catch (error: unknown) {
      if (body.audit !== 'none') {
        this.failures.recordDenial(caller, note);
      }
      throw error;
    }
    if (body.audit === 'all') {
      await this.auditLog.record(caller, { ...note, outcome: 'ok' });
    }
    return grant;
  }

  /** A partitioned manager misses revocations and cannot write audit entries, so it must not grant access to its host. */
  async #requireCurrentState({ isRecheck = false }: DockerAccessRequest): Promise<void> {
    const sinceMs = this.leader.leaderlessSinceMs;
    if (sinceMs !== undefined && !isWithinLast(LEADERLESS_MS_MAX, sinceMs, this.clock.nowMs())) {
      throw new SwarmError(
        'unavailable',
        'this manager cannot verify client certificates, because it has no leader; use another manager, or connect with SSH',
      );
    }
    if (!isRecheck) {
      await this.controlPlane.catchUp();
    }
  }

  #grant({ principal, scope }: Admission, { access, request }: DockerAccessRequest): DockerGrant {
    const { name, role } = principal;
    if (access !== 'admin') {
      this.controlPlane.view((tx) => authorize(tx, principal, { access, nowMs: this.clock.nowMs() }));
    } else if (role !== 'admin') {
      throw new SwarmError(
        'permission_denied',
        `${name} has the role ${role}, but ${request} acts on the host and requires the role admin`,
      );
    }
    return this.controlPlane.view((tx) => ({
      role,
      permissions: permissionsOfPrincipal(tx, principal),
      isMasked: isMaskedFor(tx, scope.role),
      projects: role === 'admin' ? undefined : projectsOf(completeState(tx), scope),
    }));
  }

  /** These routes do not exist for anyone but swarmd. */
  #principalOf(request: Request, kind: Principal['kind']): Principal {
    const principal = isFromAgent(request) ? this.authenticator.authenticate(request) : undefined;
    if (principal?.kind !== kind) {
      throw unknownRoute();
    }
    return principal;
  }

  #address(): string {
    return listenAddress('api-addr', this.config.apiAddr).host;
  }

  #names(hosts: readonly string[]): string[] {
    const { advertiseIp, hostname } = this.config;
    const names = new Set([
      advertiseIp,
      this.#address(),
      hostname,
      'localhost',
      '127.0.0.1',
      '::1',
      ...hosts,
    ]);
    return [...names].filter((name) => name !== '0.0.0.0' && name !== '::');
  }
}

/** Returns undefined if there is nothing to hide. */
function projectsOf(tx: ReadTx, { project, visibility }: Admission['scope']): DockerProjects | undefined {
  const hasRole = visibility?.projects.has(project) === true;
  const stack = visibility?.stack;
  return hasRole && stack === undefined && !hasProjects(tx)
    ? undefined
    : { selected: project, hasRole, stack, all: tx.list('project').map(({ name }) => name) };
}
