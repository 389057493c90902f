import { readFileSync } from 'node:fs';

import { buildArchive, buildBusyboxImage } from '@skep/oci/testing';

import { VerbSession, valueAt } from './session.ts';

/** An intended difference from the recorded dockerd. */
export interface Difference {
  readonly labels: readonly string[];
  /** Skep's observation for each of the labels. */
  readonly skep: unknown;
  readonly reason: string;
}

/** A sequence of requests. It starts on an engine that holds only the image `busybox:latest`. */
export interface Scenario {
  readonly name: string;
  readonly run: (session: VerbSession) => Promise<void>;
  readonly differences?: readonly Difference[];
}

export type Observations = Readonly<Record<string, unknown>>;

export interface AreaRecord {
  readonly dockerd: string;
  readonly scenarios: Readonly<Record<string, Observations>>;
}

export function recordUrl(area: string): URL {
  return new URL(`testdata/${area}.json`, import.meta.url);
}

export function readRecord(area: string): AreaRecord {
  return JSON.parse(readFileSync(recordUrl(area), 'utf8')) as AreaRecord;
}

const BASE_IMAGE = 'busybox:latest';
const PREDEFINED_NETWORKS = new Set(['bridge', 'host', 'none']);

/** Lists the API paths of the engine's objects, in an order in which they can be removed. */
async function listObjects(session: VerbSession): Promise<string[]> {
  const list = async (line: string, path: string): Promise<string[]> =>
    ((valueAt(await session.must(line), path) ?? []) as (string | string[] | null)[]).flatMap(
      (item) => item ?? [],
    );
  const tags = await list('GET /images/json', '*.RepoTags');
  const ids = await list('GET /images/json', '*.Id');
  const baseId = valueAt((await session.send(`GET /images/${BASE_IMAGE}/json`)).json, 'Id');
  return [
    ...(await list('GET /containers/json?all=1', '*.Id')).map((id) => `/containers/${id}`),
    ...(await list('GET /volumes', 'Volumes.*.Name')).map((name) => `/volumes/${name}`),
    ...(await list('GET /networks', '*.Name'))
      .filter((name) => !PREDEFINED_NETWORKS.has(name))
      .map((name) => `/networks/${encodeURIComponent(name)}`),
    ...[...tags, ...ids]
      .filter((name) => name !== BASE_IMAGE && name !== baseId)
      .map((name) => `/images/${name}`),
  ];
}

/** Runs a scenario and removes what it created. Scenarios prune, so an engine that holds other objects is rejected. */
export async function runScenario(socketPath: string, scenario: Scenario): Promise<Observations> {
  const session = new VerbSession(socketPath);
  const existing = await listObjects(session);
  if (existing.length > 0) {
    throw new Error(`the engine at ${socketPath} must be empty, but it has ${existing.join(', ')}`);
  }
  if ((await session.send(`GET /images/${BASE_IMAGE}/json`)).status === 404) {
    await session.must('POST /images/load', buildArchive(buildBusyboxImage({}), [BASE_IMAGE]));
  }
  try {
    await scenario.run(session);
    return session.observations;
  } finally {
    // The second pass removes the images that had children during the first.
    for (let pass = 0; pass < 2; pass++) {
      for (const path of await listObjects(session)) {
        await session.send(`DELETE ${path}?force=1`);
      }
    }
  }
}
