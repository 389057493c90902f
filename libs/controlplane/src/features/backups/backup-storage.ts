/** A flat store of backup files. Methods may be called concurrently, and throw SwarmError with a message for the user. */
export interface BackupStorage {
  /** Atomically creates or replaces a file. */
  write(name: string, file: Uint8Array): Promise<void>;
  /** @throws SwarmError `not_found`. */
  read(name: string): Promise<Uint8Array>;
  /** Returns the names that start with `prefix`. */
  list(prefix: string): Promise<string[]>;
  /** A missing file is not an error. */
  remove(name: string): Promise<void>;
  /** Returns warnings for the user that earlier requests have produced. */
  warnings?(): readonly string[];
}
