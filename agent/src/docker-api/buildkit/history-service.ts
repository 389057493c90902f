import {
  CONTROL,
  GRPC,
  HISTORY,
  HISTORY_EVENT,
  unaryMethod,
  serverStreamingMethod,
  type GrpcMethod,
  type HistoryEvent,
  type HistoryRecord,
} from '@skep/buildkit';
import { SwarmError } from '@skep/kernel';

import { toGrpcError } from './build-failure.ts';
import type { BuildHistory } from './build-history.ts';

const PENDING_EVENTS_MAX = 1000;
const ERROR_LENGTH_MAX = 8192;

/** The methods of `moby.buildkit.v1.Control` behind `docker buildx history`. */
export function historyMethods(history: BuildHistory): Record<string, GrpcMethod> {
  return {
    ListenBuildHistory: serverStreamingMethod(HISTORY.request, async (request, { send, signal }) => {
      const hasRef = ({ ref }: HistoryRecord): boolean => request.ref === '' || request.ref === ref;
      // buildx applies its filters itself, so it needs every record when it has one.
      const limit = request.limit > 0 && request.filter.length === 0 ? request.limit : undefined;
      const pending: HistoryEvent[] = (await history.list())
        .filter((record) => hasRef(record) && (!request.activeOnly || record.completedAt === null))
        .slice(0, limit)
        .map((record) => ({
          record,
          type: HISTORY_EVENT[record.completedAt === null ? 'started' : 'completed'],
        }));
      let wake: (() => void) | undefined;
      if (!request.earlyExit) {
        signal.addEventListener('abort', () => wake?.(), { once: true });
        history.watch((event) => {
          if (hasRef(event.record) && pending.length < PENDING_EVENTS_MAX) {
            pending.push(event);
            wake?.();
          }
        }, signal);
      }
      while (!signal.aborted && (pending.length > 0 || !request.earlyExit)) {
        if (pending.length >= PENDING_EVENTS_MAX) {
          throw new SwarmError('unavailable', 'the client reads build history events too slowly: reconnect');
        }
        const event = pending.shift();
        await (event === undefined
          ? new Promise<void>((resolve) => (wake = resolve))
          : send(HISTORY.event.encode(event)));
      }
    }),
    UpdateBuildHistory: unaryMethod(HISTORY.update, CONTROL.empty, async (update) => {
      if (update.delete) {
        await history.remove(update.ref);
      } else if (update.pinned) {
        throw new SwarmError(
          'unimplemented',
          'pinning a build is not supported: save the output of "docker buildx history logs"',
        );
      } else if (update.finalize) {
        throw new SwarmError(
          'unimplemented',
          'build traces are not recorded: use "docker buildx history logs"',
        );
      }
      return {};
    }),
  };
}

/** The error of a build record. buildx recognizes a cancelled build by its exact message. */
export function recordedError(error: unknown): HistoryRecord['error'] {
  const { code, message } = toGrpcError(error);
  return { code, message: code === GRPC.cancelled ? 'context canceled' : message.slice(0, ERROR_LENGTH_MAX) };
}
