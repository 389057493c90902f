import { escapeLine, SwarmError } from '@skep/kernel';

/** What a command needs besides the transaction and its input. Time is the transaction's. */
export interface ControlEnv {
  /** A new 25-character object id. */
  readonly newId: () => string;
}

/** The refusal of one field. `path` is a JSON path inside the request. */
export function invalidField(path: string, message: string, code = 'invalid'): SwarmError {
  return new SwarmError('invalid_argument', message, { fields: [{ path, code, message }] });
}

interface Versioned {
  readonly version: number;
  readonly changedFrom?: number | undefined;
}

/**
 * The version before somebody's last change: edits must be based on a later one. A write that is no reason to refuse an
 * edit under way leaves it as it is.
 */
export function changedFromOf({ changedFrom, version }: Versioned): number {
  return changedFrom ?? version - 1;
}

/**
 * Checks the version that a client based its change on; undefined means it does not care. What the cluster itself wrote
 * since then is no reason to refuse the change.
 * @throws SwarmError `version_conflict` "update out of sequence".
 */
export function assertVersion(object: Versioned & { readonly id: string }, version?: number): void {
  if (version !== undefined && (version <= changedFromOf(object) || version > object.version)) {
    throw new SwarmError('version_conflict', 'update out of sequence', {
      details: { id: object.id, expectedVersion: version, currentVersion: object.version },
    });
  }
}

/** Refuses a new name with control characters. An unchanged one passes, since older versions accepted any. */
export function assertPrintableName(name: string | undefined, before?: string): void {
  if (name !== undefined && name !== before && escapeLine(name) !== name) {
    throw invalidField('name', 'the name must not contain control characters or line breaks');
  }
}
