import { escapeLine, SwarmError } from '@skep/kernel';

/** The dependencies of a command. The time comes from the transaction. */
export interface ControlEnv {
  /** Returns a new 25-character object ID. */
  readonly newId: () => string;
}

/** Builds a validation error for one field. `path` is a JSON path in the request. */
export function invalidField(path: string, message: string, code = 'invalid'): SwarmError {
  return new SwarmError('invalid_argument', message, { fields: [{ path, code, message }] });
}

interface Versioned {
  readonly version: number;
  readonly changedFrom?: number | undefined;
}

/** Returns the version before the last user edit. New edits need a later one; non-conflicting writes preserve it. */
export function changedFromOf({ changedFrom, version }: Versioned): number {
  return changedFrom ?? version - 1;
}

/**
 * Optimistic concurrency check of the version that a client based its edit on. Skipped if `version` is undefined.
 * Writes by the control plane since that version do not conflict.
 * @throws SwarmError `version_conflict` "update out of sequence".
 */
export function assertVersion(object: Versioned & { readonly id: string }, version?: number): void {
  if (version !== undefined && (version <= changedFromOf(object) || version > object.version)) {
    throw new SwarmError('version_conflict', 'update out of sequence', {
      details: { id: object.id, expectedVersion: version, currentVersion: object.version },
    });
  }
}

/** Rejects a new name with control characters. An unchanged name passes, so that the object can still be updated. */
export function assertPrintableName(name: string | undefined, before?: string): void {
  if (name !== undefined && name !== before && escapeLine(name) !== name) {
    throw invalidField('name', 'the name must not contain control characters or line breaks');
  }
}

export interface ServiceTarget {
  readonly service: string;
  readonly version?: number | undefined;
}
