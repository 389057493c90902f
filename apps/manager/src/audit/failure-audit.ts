import { Inject, Injectable } from '@nestjs/common';
import type { Request } from 'express';
import type { Logger } from 'pino';

import type { Operation } from '@skep/contract';
import { errorMessage, isSwarmError } from '@skep/kernel';
import { DEFAULT_PROJECT, qualifiedName } from '@skep/model';

import { LOGGER } from '../core/tokens.ts';
import { contextOf, type Caller, type RequestContext } from '../request/request-context.ts';
import { AuditLog, type AuditNote } from './audit-log.ts';

/** Maximum number of concurrent audit writes. Further rejections are only logged. */
const PENDING_MAX = 8;

/** Audits rejected requests, on any manager. It never delays or changes the response. */
@Injectable()
export class FailureAudit {
  #pending = 0;

  constructor(
    @Inject(AuditLog) private readonly auditLog: AuditLog,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  record(operation: Operation, request: Request, error: unknown): void {
    const { principal, requestId } = contextOf(request);
    if (!isSwarmError(error) || UNAUDITED_CODES.has(error.code) || principal === undefined) {
      return;
    }
    this.logger.info({ requestId, op: operation, code: error.code }, 'request rejected');
    this.#write(() =>
      this.auditLog.record(
        { principal, requestId },
        {
          action: actionOf(operation, request.body),
          target: targetOf(operation, request),
          outcome: error.code === 'permission_denied' ? 'denied' : 'failed',
          detail: error.message.slice(0, 500),
        },
      ),
    );
  }

  /** Audits the denial of a request that is not an operation of the REST API. */
  recordDenial(caller: Pick<Caller, 'principal' | 'requestId'>, note: Omit<AuditNote, 'outcome'>): void {
    this.#write(() => this.auditLog.record(caller, { ...note, outcome: 'denied' }));
  }

  /** Audits a failed sign-in or setup. Leader only. `user` is the account that was tried, if it exists. */
  recordFailedAuthentication(
    { requestId, from }: RequestContext,
    attempt: { readonly action: string; readonly user?: { readonly id: string; readonly name: string } },
    detail: string,
  ): void {
    const { action, user } = attempt;
    this.#write(() =>
      this.auditLog.write({ name: 'unknown', from, via: 'console' }, requestId, {
        action,
        target: { kind: 'user', ...(user === undefined ? {} : { id: user.id, name: user.name }) },
        outcome: 'denied',
        detail,
      }),
    );
  }

  #write(write: () => Promise<void>): void {
    if (this.#pending >= PENDING_MAX) {
      return;
    }
    this.#pending += 1;
    write()
      .catch((failure: unknown) => {
        this.logger.warn({ reason: errorMessage(failure) }, 'failed to audit a rejected request');
      })
      .finally(() => {
        this.#pending -= 1;
      });
  }
}

/** These codes describe the state of the cluster, not a decision about the request. */
const UNAUDITED_CODES: ReadonlySet<string> = new Set([
  'unavailable',
  'not_leader',
  'deadline_exceeded',
  'cancelled',
  'internal',
  'data_loss',
]);

/** Returns the target of a request, from its path or the name in its body. */
function targetOf(operation: Operation, request: Request): { kind: string; name?: string } {
  const params: Readonly<Record<string, unknown>> = request.params;
  const body: unknown = request.body;
  const kind = actionOf(operation).split('.')[0] ?? 'request';
  const fromBody = typeof body === 'object' && body !== null && 'name' in body ? body.name : undefined;
  const name = Object.values(params)[0] ?? fromBody;
  // The prefix puts the entry in the audit log of the project.
  const project = 'project' in params ? undefined : contextOf(request).principal?.project;
  return typeof name === 'string' && name !== ''
    ? { kind, name: qualifiedName(project ?? DEFAULT_PROJECT, name).slice(0, 256) }
    : { kind };
}

const VERBS: Readonly<Record<string, string>> = { put: 'update', patch: 'update' };

/** Operations whose audit action cannot be derived from their name. */
const ACTIONS: Partial<Record<Operation, string>> = {
  acceptNodeClone: 'node.accept',
  failOverNodes: 'node.failover',
  createPasswordLink: 'user.update',
  endUserSessions: 'session.remove',
  pauseRollout: 'service.pause',
  promoteRollout: 'service.promote',
  resumeRollout: 'service.resume',
  statTaskPath: 'task.read',
  downloadTaskArchive: 'task.read',
  downloadTaskFile: 'task.read',
  uploadTaskArchive: 'task.write',
  uploadTaskFile: 'task.write',
  downloadVolume: 'volume.read',
  downloadVolumeFile: 'volume.read',
  uploadVolumeFile: 'volume.write',
  listVolumeImport: 'volume.write',
  writeVolumeImport: 'volume.write',
  commitVolumeImport: 'volume.write',
  discardVolumeImport: 'volume.write',
  cancelStackMove: 'stack.cancelMove',
  cancelStackRestore: 'stack.cancelRestore',
  putNotificationChannel: 'notificationChannel.set',
  backupCluster: 'cluster.backup',
  choosePassword: 'user.update',
  decideCliLogin: 'token.create',
  completeEnrollment: 'secondFactor.create',
  createPasskeyChallenge: 'session.create',
  startEnrollment: 'secondFactor.create',
  createSetupToken: 'setup.token',
  deployStackGit: 'stack.deploy',
  endRecovery: 'cluster.recover',
  finishSsoSignIn: 'session.create',
  getJoinTokens: 'joinToken.read',
  getUnlockKey: 'unlockKey.read',
  syncStackGit: 'stackGit.poll',
  lookAtStackGit: 'stackGit.poll',
  makeBackup: 'cluster.backup',
  moveNodeVolumes: 'volume.move',
  pullService: 'service.update',
  putBackupSchedule: 'backupSchedule.set',
  putSecondaryBackupDestination: 'backupSchedule.set',
  putProjectRole: 'projectRole.set',
  putRoleBinding: 'roleBinding.set',
  putShare: 'share.set',
  putStackBackupSchedule: 'backupSchedule.set',
  removeSecondaryBackupDestination: 'backupSchedule.remove',
  removeStackBackupSchedule: 'backupSchedule.remove',
  recoverVolumes: 'cluster.recover',
  setUp: 'setup',
  signIn: 'session.create',
  signOut: 'session.remove',
  startBackupJob: 'cluster.backup',
  startVolumeRestore: 'volume.restore',
  updateMe: 'user.update',
};

/** Returns the audit action of an operation: `createService` is `service.create`. */
export function actionOf(operation: Operation, body?: unknown): string {
  const job =
    operation === 'startBackupJob' ? (body as { type?: unknown } | null | undefined)?.type : undefined;
  if (job === 'restore-images' || job === 'drill') {
    return job === 'drill' ? 'backup.drill' : 'backupImages.restore';
  }
  const explicit = ACTIONS[operation];
  if (explicit !== undefined) {
    return explicit;
  }
  const match = /^([a-z]+)([A-Z]\w*)$/.exec(operation);
  const [, verb = operation, noun = 'Request'] = match ?? [];
  return `${noun.charAt(0).toLowerCase()}${noun.slice(1)}.${VERBS[verb] ?? verb}`;
}
