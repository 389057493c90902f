import { isSwarmError } from '@skep/kernel';
import { isActiveTask, expandTemplate, slotOrNodeOf, taskNameOf, type Node, type Task } from '@skep/model';

/** The host name of a container without a configured one is this many digits of its id. */
const SHORT_ID_LENGTH = 12;
const DNS_NAME_LENGTH_MAX = 253;

/** The default host name of a task's container, once its node has reported the container. */
export function defaultHostnameOf({ spec, status }: Task): string | undefined {
  return spec.container.hostname ? undefined : status.container?.containerId?.slice(0, SHORT_ID_LENGTH);
}

/**
 * Returns the host name of a task, also with its domain name, on a network that its service has joined. A task that is
 * shutting down gives up these names to its replacement.
 */
export function hostnamesOf(task: Task, networkId: string, node: Node | undefined): string[] {
  const isJoined = task.spec.networks?.some(({ target }) => target === networkId) === true;
  if (!isJoined || task.oneOff !== undefined || !isActiveTask(task)) {
    return [];
  }
  const hostname = defaultHostnameOf(task) ?? expandHostname(task, node);
  if (hostname === '' || hostname.length > DNS_NAME_LENGTH_MAX) {
    return [];
  }
  const { domainname } = task.spec.container;
  return domainname ? [hostname, `${hostname}.${domainname}`] : [hostname];
}

/** Empty for an invalid template: the node rejects such a task and reports the error. */
function expandHostname(task: Task, node: Node | undefined): string {
  const { hostname = '', platform } = node?.description ?? {};
  const context = {
    Service: { ID: task.serviceId, Name: task.serviceName, Labels: task.labels ?? {} },
    Node: {
      ID: task.nodeId ?? '',
      Hostname: hostname,
      Platform: { Architecture: platform?.architecture ?? '', OS: platform?.os ?? '' },
    },
    Task: { ID: task.id, Name: taskNameOf(task), Slot: slotOrNodeOf(task) },
  };
  try {
    return expandTemplate(task.spec.container.hostname ?? '', context, 'hostname');
  } catch (error) {
    if (isSwarmError(error)) {
      return '';
    }
    throw error;
  }
}
