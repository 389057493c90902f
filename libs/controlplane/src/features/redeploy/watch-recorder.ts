import { SwarmError, isDeepEqual } from '@skep/kernel';
import { pinnedDigestOf, type RedeployState, type Service } from '@skep/model';
import {
  isBusy,
  requireUnchanged,
  setRedeployState,
  withRedeployState,
} from '@skep/orchestrator/features/redeploy/redeploy';
import type { PatchFields } from '@skep/store';

import { detailFields } from '../../cluster/audit/audit-detail.ts';
import { leaderContext, type ChangesState, type EventDraft } from '../../consensus/state/state-access.ts';
import { commitRedeploy, redeployChange, type RedeployPlan } from './redeploy.ts';
import { watchSettingOf } from './watch-schedule.ts';

const ERROR_LENGTH_MAX = 2000;
const NO_WATCH = {
  watchedImage: undefined,
  isLocalImage: undefined,
  availableImage: undefined,
  watchError: undefined,
} as const;

type StateChanges = PatchFields<RedeployState>;

interface Ports extends ChangesState {
  readonly newId: () => string;
}

/** Writes the outcomes of the image watch to the store. A poll that finds nothing new writes nothing. */
export class WatchRecorder {
  readonly #ports: Ports;
  readonly #signal: AbortSignal;

  /** `signal` aborts at the end of the term. */
  constructor(ports: Ports, signal: AbortSignal) {
    this.#ports = ports;
    this.#signal = signal;
  }

  /** Applies a plan. The update and the record of its digest are one entry. @throws SwarmError `version_conflict`. */
  async apply(plan: RedeployPlan): Promise<void> {
    const { service, image, decision } = plan;
    const changes = stateAfter(plan);
    if (decision.type !== 'update') {
      const isSkipped = decision.type === 'rolledBack' && service.redeploy?.watchedImage !== image;
      await this.#write(service, changes, isSkipped ? [skippedEvent(service, image)] : []);
      return;
    }
    const context = leaderContext(this.#ports);
    const { action, target, detail, events } = redeployChange(plan, context.actor);
    const audit = { action, target, ...detailFields(detail) };
    await this.#ports.update({ ...context, audit, events }, (tx) => {
      this.#signal.throwIfAborted();
      const current = requireUnchanged(tx, service);
      if (isBusy(tx, current) || watchSettingOf(current).type !== 'on') {
        throw new SwarmError('version_conflict', `service ${service.spec.name} changed during the check`);
      }
      setRedeployState(tx, commitRedeploy(tx, plan, context.actor, this.#ports.newId()), changes);
    });
  }

  /** Records the image of a plan instead of deploying it. @throws SwarmError `version_conflict`. */
  report(plan: RedeployPlan, nowMs: number): Promise<void> {
    const { service, image, decision } = plan;
    const previous = service.redeploy?.availableImage;
    if (decision.type !== 'update') {
      return this.#write(service, stateAfter(plan), []);
    }
    return previous?.image === image
      ? this.#write(service, { ...stateAfter(plan), availableImage: previous }, [])
      : this.#write(service, { ...stateAfter(plan), availableImage: { image, sinceMs: nowMs } }, [
          availableEvent(service, image),
        ]);
  }

  /** Records an error on the service. Only the first of consecutive errors is an event. */
  fail(service: Service, error: string, nowMs: number): Promise<void> {
    const message = error.slice(0, ERROR_LENGTH_MAX);
    const previous = service.redeploy?.watchError;
    const watchError = { message, sinceMs: previous?.sinceMs ?? nowMs };
    return this.#write(
      service,
      { watchError },
      previous === undefined ? [failedEvent(service, message)] : [],
    );
  }

  /** Removes the state of a watch that was disabled. */
  clear(service: Service): Promise<void> {
    return this.#write(service, NO_WATCH, []);
  }

  async #write(service: Service, changes: StateChanges, events: readonly EventDraft[]): Promise<void> {
    if (!isDeepEqual(withRedeployState(service.redeploy, changes), service.redeploy)) {
      await this.#ports.update(leaderContext(this.#ports, events), (tx) => {
        this.#signal.throwIfAborted();
        setRedeployState(tx, requireUnchanged(tx, service), changes);
      });
    }
  }
}

function stateAfter({ service, image, isLocal }: RedeployPlan): StateChanges {
  // A user deployed this digest again, so it no longer counts as rolled back.
  const pinned = pinnedDigestOf(service.spec.task.container.image);
  const rolledBack = service.redeploy?.rolledBackDigests?.filter((digest) => digest !== pinned);
  return {
    watchedImage: image,
    isLocalImage: isLocal ? true : undefined,
    availableImage: undefined,
    watchError: undefined,
    rolledBackDigests: rolledBack?.length === 0 ? undefined : rolledBack,
  };
}

function availableEvent({ id, spec: { name } }: Service, image: string): EventDraft {
  return {
    action: 'service.imageAvailable',
    severity: 'info',
    target: { kind: 'service', id, name },
    message: `a new image is available for service ${name}: ${image}`,
    attributes: { image },
  };
}

function skippedEvent({ id, spec: { name } }: Service, image: string): EventDraft {
  return {
    action: 'service.imageSkipped',
    severity: 'warning',
    target: { kind: 'service', id, name },
    message: `the image watch of service ${name} skipped ${image}, because it was rolled back`,
    attributes: { image },
  };
}

function failedEvent({ id, spec: { name } }: Service, why: string): EventDraft {
  return {
    action: 'service.watchFailed',
    severity: 'error',
    target: { kind: 'service', id, name },
    message: `the image watch of service ${name} failed: ${why}`,
    attributes: { why },
  };
}
