import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';

import { vi } from 'vitest';

import { Lab, labPaths, mustCall, waitUntil, type Host, type UpOptions } from '@skep/lab';

/*
 * Starting a lab costs more CPU time than most files spend on their tests, so the files of one `npm test` job share a
 * lab. A file that passes empties the cluster and leaves a marker, and the next file reuses the lab if it requests the
 * same options. Otherwise, such as after a failure or a crash, the next file starts a new lab.
 */

const WAIT = { timeoutMs: 60_000, everyMs: 200 };

/** In dependency order for removal. */
const COLLECTIONS = ['stacks', 'services', 'secrets', 'configs', 'registry-logins'];

const markerOf = (name: string): string => `${labPaths(name).root}/reusable.json`;

/** Whether another file follows `file` in this job. */
export function hasNextFile(file: string): boolean {
  const files = JSON.parse(process.env['SKEP_TEST_FILES'] ?? '[]') as readonly string[];
  return files.slice(0, -1).includes(file);
}

/** Returns the lab that the previous file left, if it was started with the same options, or else a new one. */
export async function acquireLab(options: UpOptions, name: string): Promise<Lab> {
  const marker = markerOf(name);
  if (existsSync(marker) && readFileSync(marker, 'utf8') === describeLab(options)) {
    rmSync(marker);
    return Lab.open(name);
  }
  return Lab.up(options, name);
}

/** Restores the state of a new lab, as far as tests depend on it, and marks the lab as reusable. */
export async function releaseLab(lab: Lab, options: UpOptions): Promise<void> {
  const first = lab.host('h1');
  await lab.waitReady(options.hosts);
  const transfer = { method: 'POST', path: '/api/v1/cluster/raft/transfer', body: { node: 'h1' } };
  const isLeader = async (): Promise<boolean> =>
    ((await get(first.paths.apiSocket, '/api/v1/cluster/raft')) as { isLeader: boolean }).isLeader;
  // A manager that has just restarted cannot take over until it has caught up.
  await vi.waitFor(async () => (await isLeader()) || mustCall(first.paths.apiSocket, transfer), {
    timeout: WAIT.timeoutMs,
    interval: WAIT.everyMs,
  });
  await waitUntil('h1 is the leader', isLeader, WAIT);
  for (const collection of COLLECTIONS) {
    await removeAll(first, collection);
  }
  for (const { paths } of lab.hosts) {
    const isEmpty = async (): Promise<boolean> =>
      ((await get(paths.dockerSocket, '/containers/json?all=1')) as readonly unknown[]).length === 0;
    await waitUntil(`${paths.name} has no containers`, isEmpty, WAIT);
    const { Volumes } = (await get(paths.dockerSocket, '/volumes')) as {
      Volumes: { Name: string; Driver: string }[];
    };
    for (const { Name } of Volumes.filter(({ Driver }) => Driver === 'local')) {
      await mustCall(paths.dockerSocket, { method: 'DELETE', path: `/volumes/${Name}?force=true` });
    }
  }
  await lab.waitReady(options.hosts);
  writeFileSync(markerOf(lab.paths.name), describeLab(options));
}

/** The parent process is the vitest of this job, so a marker of an earlier, interrupted run never matches. */
function describeLab(options: UpOptions): string {
  return JSON.stringify({ ...options, job: process.ppid });
}

function get(socket: string, path: string): Promise<unknown> {
  return mustCall(socket, { method: 'GET', path });
}

async function removeAll({ paths }: Host, collection: string): Promise<void> {
  const { items } = (await get(paths.apiSocket, `/api/v1/${collection}`)) as {
    readonly items: readonly { readonly id?: string; readonly name?: string }[];
  };
  for (const { id, name } of items) {
    const reference = (collection === 'stacks' ? name : id) ?? '';
    await mustCall(paths.apiSocket, { method: 'DELETE', path: `/api/v1/${collection}/${reference}` });
  }
}
