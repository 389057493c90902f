import { SwarmError, assertNever, defined } from '@skep/kernel';
import { isUpdatePaused, type Service, type StagedUpdate } from '@skep/model';
import { FULL_WEIGHT, activeStageOf } from '@skep/model/staged-update';
import type { WriteTx } from '@skep/store';

import { assertVersion, changedFromOf } from '../../core/commands/env.ts';
import { resolveService } from '../../core/commands/resolve.ts';
import { afterVerdict } from '../../core/revisions/revisions.ts';
import { failRollout } from '../../core/rollout/rollout-status.ts';
import { recordEvent } from '../../core/slots/apply-task-plan.ts';
import type { PlannedEvent } from '../../core/slots/task-plan.ts';
import { applyRuling } from '../rollouts/apply-ruling.ts';
import { resumeRollout, type RolloutInput } from '../rollouts/rollout.ts';
import type { StageDecision } from './advance-stage.ts';

/**
 * Approves the switch of a canary or blue-green update, and skips its remaining steps. The switch still waits for the
 * complete new set. Idempotent.
 * @throws SwarmError `failed_precondition` if the service has no such update.
 */
export function promoteUpdate(tx: WriteTx, input: RolloutInput): Service {
  const stored = resolveService(tx, input.service);
  assertVersion(stored, input.version);
  const stage = activeStageOf(stored);
  if (stage === undefined) {
    throw new SwarmError(
      'failed_precondition',
      `service ${stored.spec.name} has no canary or blue-green update in progress`,
    );
  }
  const service = isUpdatePaused(stored) ? resumeRollout(tx, input) : stored;
  return stage.promotedBy !== undefined
    ? service
    : write(tx, service, {
        stagedUpdate: {
          ...(service.stagedUpdate ?? stage),
          target: FULL_WEIGHT,
          waitsFor: 'tasks',
          sinceMs: tx.nowMs,
          promotedBy: input.by,
        },
      });
}

/** The spec is unchanged, so the version that a client has read remains valid. */
const write = (tx: WriteTx, service: Service, fields: Partial<Service>): Service =>
  tx.update('service', defined({ ...service, changedFrom: changedFromOf(service), ...fields }));

/** Applies a decision of `advanceStage`, with its event. */
export function applyStageDecision(tx: WriteTx, service: Service, decision: StageDecision): void {
  switch (decision.type) {
    case 'clear':
      write(tx, service, { stagedUpdate: undefined });
      break;
    case 'advance':
      write(tx, service, { stagedUpdate: decision.stage });
      stepEvents(service, decision.stage).forEach((event) => recordEvent(tx, service, event));
      break;
    case 'switch':
      write(tx, service, switchFields(service, decision.keepMs, tx.nowMs));
      recordEvent(tx, service, {
        action: 'rollout.completed',
        severity: 'info',
        message: 'update completed',
      });
      break;
    case 'abort': {
      // The write makes the rollback conflict with a concurrent change of the service.
      write(tx, service, {});
      const failure = { cause: 'canary', message: `the canary was aborted: ${decision.reason}` } as const;
      applyRuling(tx, service, failRollout({ service, nowMs: tx.nowMs }, { failure }));
      break;
    }
    default:
      assertNever(decision, 'stage decision');
  }
}

/** The switch, the proof and the end of the update are one write, so no state has two live revisions. */
function switchFields(service: Service, keepMs: number, nowMs: number): Partial<Service> {
  const { stagedUpdate, specVersion, updateStatus } = service;
  return {
    ...afterVerdict(service, { state: 'good' }),
    stagedUpdate: stagedUpdate && {
      ...stagedUpdate,
      weight: FULL_WEIGHT,
      liveVersion: specVersion,
      waitsFor: 'cleanup',
      sinceMs: nowMs,
      keepUntilMs: nowMs + keepMs,
    },
    updateStatus: {
      state: 'completed',
      startedAtMs: updateStatus?.startedAtMs ?? nowMs,
      completedAtMs: nowMs,
      message: 'update completed',
    },
  };
}

function stepEvents({ spec }: Service, { waitsFor, weight }: StagedUpdate): PlannedEvent[] {
  const attributes = { weight: String(weight) };
  if (waitsFor === 'duration') {
    const message = `the canary of ${spec.name} gets ${attributes.weight}% of the requests`;
    return [{ action: 'rollout.step', severity: 'info', message, attributes }];
  }
  const message = `the new revision of ${spec.name} waits for its promotion`;
  return waitsFor === 'promotion'
    ? [{ action: 'rollout.awaiting-promotion', severity: 'info', message }]
    : [];
}
