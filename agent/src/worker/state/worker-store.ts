import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';

import { decodeCbor, encodeCbor } from '@skep/kernel';
import { TaskStatus, isTerminalState } from '@skep/model';
import { AssignmentChange, ExecEnded } from '@skep/wire';

import { StateDatabase, type StateDatabaseOptions, type StateWrite } from '../../process/state-database.ts';
import { emptyAssignmentState, tableOf, type AssignmentState } from './assignment-state.ts';

/** `TaskStatus.localData` has its own table, because the previous release drops a status with that field. */
const SCHEMA = `
CREATE TABLE IF NOT EXISTS assignment (kind TEXT NOT NULL, id TEXT NOT NULL, value BLOB NOT NULL, PRIMARY KEY (kind, id)) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS status (taskId TEXT PRIMARY KEY, value BLOB NOT NULL, isAcked INTEGER NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS localData (taskId TEXT PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID;
CREATE TABLE IF NOT EXISTS shellEnd (value BLOB NOT NULL);
`;

/** Secrets, configs and the proxy's assignments are excluded, so that their content stays in memory. */
const PERSISTED_KINDS: ReadonlySet<string> = new Set([
  'task',
  'network',
  'peer',
  'wireguardPeer',
  'service',
  'endpoint',
  'logSettings',
  'portSettings',
  'isolation',
  'policy',
  'hostPorts',
]);

type StatusRow = { taskId: string; value: Uint8Array; isAcked: number; data: Uint8Array | null };

/**
 * Persists this node's assignments and task statuses, so that a restarted swarmd resumes immediately, even without a
 * manager. Secrets and configs are not written. On a full disk, writes are deferred.
 */
export class WorkerStore {
  readonly #database: StateDatabase;

  constructor(path: string, log?: StateDatabaseOptions['log']) {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    this.#database = new StateDatabase(path, { schema: SCHEMA, log });
  }

  /** Returns the stored assignments, without rows that fail validation. */
  load(): AssignmentState {
    const state = emptyAssignmentState();
    for (const row of this.#database.read('SELECT kind, id, value FROM assignment')) {
      const { kind, id, value } = row as { kind: string; id: string; value: Uint8Array };
      const change = AssignmentChange.safeParse({ op: 'put', kind, id, value: decodeCbor(value) });
      if (change.success && change.data.op === 'put' && PERSISTED_KINDS.has(kind)) {
        tableOf(state, change.data.kind).set(id, change.data.value);
      }
    }
    return state;
  }

  loadStatuses(): Map<string, { readonly status: TaskStatus; readonly isAcked: boolean }> {
    const statuses = new Map<string, { status: TaskStatus; isAcked: boolean }>();
    const query =
      'SELECT taskId, s.value, isAcked, d.value AS data FROM status s LEFT JOIN localData d USING (taskId)';
    for (const row of this.#database.read(query)) {
      const { taskId, value, isAcked, data } = row as StatusRow;
      const status = TaskStatus.safeParse({
        ...(decodeCbor(value) as object),
        ...(data && { localData: decodeCbor(data) }),
      });
      if (status.success) {
        statuses.set(taskId, { status: status.data, isAcked: isAcked === 1 });
      }
    }
    return statuses;
  }

  /** Writes an assignment update in one transaction. */
  save(changes: readonly AssignmentChange[], options: { readonly isComplete: boolean }): void {
    const writes = changes.filter(({ kind }) => PERSISTED_KINDS.has(kind)).map(assignmentWrite);
    this.#database.write(options.isComplete ? [deleteAll('assignment'), ...writes] : writes);
  }

  /**
   * A terminal state is synced to disk, with all earlier writes. Otherwise the task could restart after a power
   * failure, next to its replacement.
   */
  saveStatuses(updates: readonly { readonly taskId: string; readonly status: TaskStatus }[]): void {
    const writes = updates.flatMap(({ taskId, status: { localData, ...status } }) => [
      {
        key: `status/${taskId}`,
        sql: 'INSERT OR REPLACE INTO status (taskId, value, isAcked) VALUES (?, ?, 0)',
        values: [taskId, encodeCbor(status)],
      },
      localDataWrite(taskId, localData),
    ]);
    this.#database.write(writes, { isDurable: updates.some(({ status }) => isTerminalState(status.state)) });
  }

  markAcked(taskIds: readonly string[]): void {
    const sql = 'UPDATE status SET isAcked = 1 WHERE taskId = ?';
    this.#database.write(taskIds.map((taskId) => ({ key: `ack/${taskId}`, sql, values: [taskId] })));
  }

  forgetTask(taskId: string): void {
    const sql = 'DELETE FROM status WHERE taskId = ?';
    this.#database.write([
      { key: `status/${taskId}`, sql, values: [taskId] },
      localDataWrite(taskId, undefined),
    ]);
  }

  /** Returns the pending end reports of exec sessions. */
  loadShellEnds(): ExecEnded[] {
    return this.#database.read('SELECT value FROM shellEnd').flatMap((row) => {
      const ended = ExecEnded.safeParse(decodeCbor((row as { value: Uint8Array }).value));
      return ended.success ? [ended.data] : [];
    });
  }

  saveShellEnds(ends: readonly ExecEnded[]): void {
    const writes = ends.map((ended, index) => ({
      key: `shellEnd/${String(index)}`,
      sql: 'INSERT INTO shellEnd (value) VALUES (?)',
      values: [encodeCbor(ended)],
    }));
    this.#database.write([deleteAll('shellEnd'), ...writes]);
  }

  /** Deletes all state when the node leaves the cluster. */
  clear(): void {
    this.#database.write(['assignment', 'status', 'localData', 'shellEnd'].map(deleteAll));
  }

  close(): void {
    this.#database.close();
  }
}

function deleteAll(table: string): StateWrite {
  return { key: table, sql: `DELETE FROM ${table}` };
}

function localDataWrite(taskId: string, localData: TaskStatus['localData']): StateWrite {
  const key = `localData/${taskId}`;
  return localData === undefined
    ? { key, sql: 'DELETE FROM localData WHERE taskId = ?', values: [taskId] }
    : {
        key,
        sql: 'INSERT OR REPLACE INTO localData (taskId, value) VALUES (?, ?)',
        values: [taskId, encodeCbor(localData)],
      };
}

function assignmentWrite(change: AssignmentChange): StateWrite {
  const { kind, id } = change;
  const key = `assignment/${kind}/${id}`;
  return change.op === 'put'
    ? {
        key,
        sql: 'INSERT OR REPLACE INTO assignment (kind, id, value) VALUES (?, ?, ?)',
        values: [kind, id, encodeCbor(change.value)],
      }
    : { key, sql: 'DELETE FROM assignment WHERE kind = ? AND id = ?', values: [kind, id] };
}
