import type { Node, Service, Subject } from '@skep/model';
import { nodeName, stackOf } from '@skep/reasons';

export const CLUSTER: Subject = { kind: 'cluster', id: 'cluster', name: 'cluster' };

export function nodeSubject(node: Node): Subject {
  return { kind: 'node', id: node.id, name: nodeName(node) };
}

export function serviceSubject({ id, spec }: Service): Subject {
  return { kind: 'service', id, name: spec.name, stack: stackOf(spec.labels) };
}

export function stackSubject(name: string): Subject {
  return { kind: 'stack', id: name, name, stack: name };
}
