/** Returns a function that builds the audit target of an object whose name is in its spec. */
export function specTarget(kind: string): (object: {
  readonly id: string;
  readonly spec: { readonly name?: string | undefined };
}) => {
  kind: string;
  id: string;
  name: string;
} {
  return (object) => ({ kind, id: object.id, name: object.spec.name ?? object.id });
}

/** Returns the expected version for optimistic concurrency control, if the client sent one. */
export function versionOf(query: { readonly version?: number | undefined }): { readonly version?: number } {
  return query.version === undefined ? {} : { version: query.version };
}
