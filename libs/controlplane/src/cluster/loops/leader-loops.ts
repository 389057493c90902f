import { processTimers } from '@skep/io/timers';
import { errorMessage, isSwarmError, type Timers, type Clock } from '@skep/kernel';
import type { Actor, ControllerFailure } from '@skep/model';
import type { AppliedEntry } from '@skep/store';
import type { Logger } from 'pino';

import type { LeaderDuty } from '../../consensus/leadership/leadership.ts';
import type { ChangesStateInBatches } from '../../consensus/state/state-access.ts';
import { ControlLoops } from './control-loops.ts';

export interface LoopPorts extends ChangesStateInBatches {
  readonly log: Logger;
  readonly clock: Clock;
  readonly newId: () => string;
  /** Returns a function that unsubscribes. */
  onApplied(callback: (applied: AppliedEntry) => void): () => void;
  onRestored(callback: () => void): () => void;
}

const ACTOR: Actor = { name: 'system', from: 'leader', via: 'system' };

/** Adapts the control loops to the ports of the control plane. This is the default of its `loops` option. */
export function leaderLoops(ports: LoopPorts, timers: Timers = processTimers): LeaderDuty {
  let passes = 0;
  let failure: ControllerFailure | undefined;
  const loops = new ControlLoops({
    clock: ports.clock,
    timers,
    log: ports.log,
    newId: ports.newId,
    view: (fn) => ports.view(fn),
    onApplied: (callback) => ports.onApplied(callback),
    onRestored: (callback) => ports.onRestored(callback),
    change: (fn, onDone) => {
      passes += 1;
      const requestId = `loops-${String(passes)}`;
      let hasConflict = false;
      const stop = ports.onApplied((applied) => {
        hasConflict ||= applied.requestId === requestId && applied.error !== undefined;
      });
      ports
        .updateInBatches({ actor: ACTOR, requestId, placesTasks: true }, fn)
        .then(
          () => {
            failure = undefined;
            return !hasConflict;
          },
          (error: unknown) => {
            const sinceMs = failure?.sinceMs ?? ports.clock.nowMs();
            failure = { name: ControlLoops.name, error: errorMessage(error), sinceMs };
            if (isSwarmError(error)) {
              ports.log.debug({ code: error.code, err: error.message }, 'the control loops failed to write');
            } else {
              ports.log.error({ err: errorMessage(error) }, 'reconcile pass failed');
            }
            return false;
          },
        )
        .then((isOk) => {
          stop();
          onDone(isOk);
        })
        .catch((error: unknown) => {
          ports.log.error({ err: errorMessage(error) }, 'the control loops failed');
        });
    },
  });
  return {
    start: () => {
      failure = undefined;
      loops.start();
    },
    stop: () => loops.stop(),
    get failure() {
      return failure;
    },
  };
}
