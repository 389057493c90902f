import type { Node, Service, Task } from '@skep/model';
import { shownDesiredState } from '@skep/model/lost-task';
import { STACK_LABEL } from '@skep/model/stack-label';

/** The objects that this package explains. A task has only its image instead of its spec, as in the console. */
export type NodeFacts = Node;
export type ServiceFacts = Service;
export type TaskFacts = Omit<Task, 'spec' | 'assignedGenericResources' | 'requestId'> & {
  readonly image: string;
};

export type NodeLookup = (id: string) => NodeFacts | undefined;

/** Converts a stored task to {@link TaskFacts}. */
export function taskFacts(task: Task): TaskFacts {
  return { ...task, desiredState: shownDesiredState(task), image: task.spec.container.image };
}

export function stackOf(labels: Readonly<Record<string, string>> | undefined): string | undefined {
  return labels?.[STACK_LABEL];
}

export function nodeName(node: NodeFacts): string {
  const name = node.spec.name ?? '';
  return name === '' ? (node.description?.hostname ?? node.id.slice(0, 12)) : name;
}
