import type { AuditRecord } from '@skep/model';

type Target = AuditRecord['target'];

/** Returns a function that builds the audit target of an object whose name is in its spec. */
export function specTarget(kind: string): (object: { id: string; spec: { name: string } }) => Target {
  return ({ id, spec }) => ({ kind, id, name: spec.name });
}

export function userTarget({ id, name }: { readonly id: string; readonly name: string }): Target {
  return { kind: 'user', id, name };
}
