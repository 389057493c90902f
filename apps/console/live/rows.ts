import type { EventView, StreamRows } from '@skep/contract';
import { nodeName, stackOf } from '@skep/reasons';

/** The row type of each stream topic. */
export type RowTypes = StreamRows;
export type ServiceRow = StreamRows['services'];
export type NodeRow = StreamRows['nodes'];
export type NetworkRow = StreamRows['networks'];
export type SecretRow = StreamRows['secrets'];
export type ConfigRow = StreamRows['configs'];
export type StackRow = StreamRows['stacks'];
export type DeploymentRow = StreamRows['deployments'];
export type TaskRow = StreamRows['tasks'];
export type EventRow = EventView;

export { nodeName, stackOf };

/** Whether a service has no tasks only because it is idle. A request does not wake a stopped service. */
export const isAsleep = ({ sleeping, stopped }: ServiceRow): boolean =>
  sleeping !== undefined && stopped === undefined;

/** Finds a node by ID, or else by name, preferring a ready node. */
export function findNode(nodes: readonly NodeRow[], name: string, id: string): NodeRow | undefined {
  const named = nodes.filter((node) => nodeName(node) === name);
  return (
    nodes.find((node) => node.id === id) ??
    named.find((node) => node.status.state === 'ready') ??
    named[0] ??
    nodes.find((node) => node.id === name)
  );
}

/** Returns the reference to a node for CLI commands: its name, or its ID if the name is ambiguous. */
export function nodeRef(node: NodeRow, nodes: readonly NodeRow[]): string {
  const name = nodeName(node);
  return nodes.some((other) => other.id !== node.id && nodeName(other) === name) ? node.id : name;
}

type NamedTask = Pick<TaskRow, 'id' | 'serviceName' | 'slot' | 'nodeId'>;

/** Returns a name such as `web.3`. A task of a global service is named after its node. */
export function taskName(task: NamedTask, node: NodeRow | undefined): string {
  if (task.slot > 0) {
    return `${task.serviceName}.${String(task.slot)}`;
  }
  return `${task.serviceName}.${node === undefined ? (task.nodeId ?? task.id).slice(0, 8) : nodeName(node)}`;
}

/** Returns the title of a task's terminal, such as `web.3@worker-2`. */
export function shellName(task: NamedTask, node: NodeRow | undefined): string {
  return node === undefined ? taskName(task, node) : `${taskName(task, node)}@${nodeName(node)}`;
}

/** Splits `registry/app:tag@sha256:abc` into the name and a short digest. */
export function splitImage(image: string): { readonly name: string; readonly digest: string | undefined } {
  const at = image.indexOf('@');
  const name = at < 0 ? image : image.slice(0, at);
  const digest = at < 0 ? undefined : image.slice(at + 1).replace(/^sha256:/, '');
  return { name, digest: digest?.slice(0, 7) };
}

/** Whether the node is connected. Otherwise its version and usage are only the last known values. */
export function isReporting(node: NodeRow): boolean {
  return node.status.state === 'ready';
}
