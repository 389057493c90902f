import { isDeepEqual } from '@skep/kernel';
import {
  isRollbackRollout,
  isUpdateUnfinished,
  liveSpecs,
  parseBooleanOption,
  type Service,
  type ServiceSpec,
} from '@skep/model';
import type { WireTask } from '@skep/wire';

/** Requests the checks for a task of an update. Other tasks replace nothing that runs, and fail at their start, as in Docker. */
export function withPreflight(task: WireTask, service: Service | undefined): WireTask {
  if (service?.specVersion !== task.specVersion || !isUpdateUnfinished(service)) {
    return task;
  }
  const heldPorts = [service, ...liveSpecs(service)]
    .flatMap(({ endpoint }) => endpoint?.ports ?? [])
    .filter(({ publishMode }) => publishMode === 'ingress')
    .map(({ protocol, publishedPort }) => `${protocol}/${String(publishedPort)}`);
  return {
    ...task,
    preflight: { heldPorts: [...new Set(heldPorts)], hasNewLogReceiver: hasNewLogReceiver(service) },
  };
}

/** An outage of the receiver must block neither a rollback nor a release that keeps the receiver. */
function hasNewLogReceiver({ spec, lastGood, updateStatus }: Service): boolean {
  const { logDriver } = spec.task;
  const isAsync = ['fluentd-async', 'fluentd-async-connect'].some(
    (name) => parseBooleanOption(logDriver?.options?.[name]) === true,
  );
  return (
    logDriver !== undefined &&
    lastGood !== undefined &&
    !isRollbackRollout({ updateStatus }) &&
    !isAsync &&
    !isDeepEqual(receiverOf(spec), receiverOf(lastGood.spec))
  );
}

function receiverOf({ task: { logDriver } }: ServiceSpec): object {
  const options = Object.entries(logDriver?.options ?? {}).filter(([name]) => /-address$|-tls-/.test(name));
  return [logDriver?.name, Object.fromEntries(options)];
}
