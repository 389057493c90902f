import { Controller, Get, Inject, Param, Post, Query, Req, Res } from '@nestjs/common';
import type { Request, Response } from 'express';

import { settingsSchema } from '@skep/compose';
import { API_PREFIX, toOpenApi, type HealthView } from '@skep/contract';

import { assertSignedIn } from '../../access/authorization.ts';
import type { Principal } from '../../access/principal.ts';
import { AUDIT_PATH, AuditLog, parseNote } from '../../audit/audit-log.ts';
import { Authenticator } from '../../auth/authenticator.ts';
import { HealthService } from '../../health/health.service.ts';
import { Handles } from '../../request/endpoint.decorator.ts';
import { contextOf, type RequestContext } from '../../request/request-context.ts';
import { selectedProject } from '../../request/request-refs.ts';
import { unknownRoute } from '../../request/unknown-route.ts';
import { EXEC_AUDIT_PATH, ExecAuditor } from '../../ws/exec-auditor.ts';
import { MetricsService } from './metrics.service.ts';
import { USAGE_METRICS_PATH, UsageMetricsService } from './usage-metrics.service.ts';
import type { UsageMetrics } from './usage-metrics.ts';

@Controller()
export class SystemController {
  #openApi: string | undefined;
  #settingsSchema: string | undefined;

  constructor(
    @Inject(HealthService) private readonly health: HealthService,
    @Inject(MetricsService) private readonly metrics: MetricsService,
    @Inject(UsageMetricsService) private readonly usage: UsageMetricsService,
    @Inject(Authenticator) private readonly authenticator: Authenticator,
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(ExecAuditor) private readonly auditor: ExecAuditor,
  ) {}

  @Handles('getHealth')
  getHealth(): HealthView {
    return this.health.view();
  }

  /** Liveness probe. */
  @Get('healthz')
  healthz(@Res() response: Response): void {
    response.setHeader('cache-control', 'no-store');
    response.type('text/plain').send('ok\n');
  }

  /** Readiness probe: the manager has a leader and its state is current. */
  @Get('readyz')
  readyz(@Res() response: Response): void {
    const reason = this.health.notReadyReason();
    response.setHeader('cache-control', 'no-store');
    response
      .status(reason === undefined ? 200 : 503)
      .type('text/plain')
      .send(`${reason ?? 'ok'}\n`);
  }

  /** Prometheus metrics. Requires an API token with any role, except on the local socket. */
  @Get('metrics')
  async metricsText(@Req() request: Request, @Res() response: Response): Promise<void> {
    const principal = this.authenticator.authenticate(request);
    assertSignedIn(principal);
    response
      .type('text/plain; version=0.0.4')
      .send(await this.metrics.text(principal, selectedProject(request)));
  }

  @Get(`${API_PREFIX.slice(1)}/openapi.json`)
  openApi(@Res() response: Response): void {
    this.#openApi ??= JSON.stringify(toOpenApi(), null, 2);
    response.setHeader('cache-control', 'no-cache');
    response.type('application/json').send(this.#openApi);
  }

  @Get(`${API_PREFIX.slice(1)}/x-skep.schema.json`)
  settingsSchema(@Res() response: Response): void {
    this.#settingsSchema ??= JSON.stringify(settingsSchema(), null, 2);
    response.setHeader('cache-control', 'no-cache');
    response.type('application/json').send(this.#settingsSchema);
  }

  /** Serves the leader's usage metrics to the other managers. */
  @Get(USAGE_METRICS_PATH.slice(1))
  usageMetrics(@Req() request: Request): Promise<readonly UsageMetrics[]> {
    if (!contextOf(request).isForwarded) {
      throw unknownRoute();
    }
    return this.usage.local();
  }

  /** Writes an audit entry that a follower forwarded. */
  @Post(AUDIT_PATH.slice(1))
  async audit(@Req() request: Request, @Res() response: Response): Promise<void> {
    const { principal, context } = this.#forwardedBy(request);
    await this.auditLog.write(principal, context.requestId, parseNote(request.query));
    response.status(204).end();
  }

  /** Audits an exec session that a follower serves. */
  @Post(`${EXEC_AUDIT_PATH.slice(1)}/:task`)
  async auditExec(
    @Req() request: Request,
    @Param('task') taskId: string,
    @Query('program') program: string,
    @Res() response: Response,
  ): Promise<void> {
    const { principal, context } = this.#forwardedBy(request);
    await this.auditor.write({ principal, context }, taskId, program);
    response.status(204).end();
  }

  /** Internal routes do not exist for a request that no follower forwarded. */
  #forwardedBy(request: Request): { principal: Principal; context: RequestContext } {
    const context = contextOf(request);
    const principal = this.authenticator.authenticate(request);
    if (!context.isForwarded || principal === undefined) {
      throw unknownRoute();
    }
    return { principal, context };
  }
}
