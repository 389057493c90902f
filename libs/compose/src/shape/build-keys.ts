import { BUILD_NOTES, BUILD_SECRET_NOTES } from './key-notes.ts';
import { flag, keyValues, size, text, texts, integer, type KeyValues } from './scalars.ts';
import type { Shape } from './shapes.ts';
import { anything, byKind, list, named, settings, type Parsed } from './shapes.ts';

/** A list of `name=address` or `name:address`, or a mapping of names to addresses. */
export const extraHosts: Shape<string[]> = byKind<string[]>({
  list: list(text),
  map: (cursor, report) =>
    [...(named(texts)(cursor, report) ?? [])].flatMap(([name, addresses]) =>
      addresses.map((address) => `${name}=${address}`),
    ),
});

/** A ulimit. A single number sets both the soft and the hard limit. */
export const ulimit = byKind<{ readonly soft?: number; readonly hard?: number }>({
  scalar: (cursor, report) => {
    const both = integer(cursor, report);
    return both === undefined ? undefined : { soft: both, hard: both };
  },
  map: settings({ soft: integer, hard: integer }),
});

const secretReference = byKind<string | { readonly source?: string; readonly target?: string }>({
  scalar: text,
  map: settings(
    { source: text, target: text, uid: anything, gid: anything, mode: anything },
    BUILD_SECRET_NOTES,
  ),
});

/** SSH agent IDs, each with an optional socket. The default is the agent of the user who builds. */
const sshAgents = byKind<KeyValues>({
  scalar: (cursor, report) => {
    const id = text(cursor, report);
    return id === undefined ? undefined : new Map([[id, null]]);
  },
  list: keyValues,
  map: keyValues,
});

const BUILD = {
  context: text,
  dockerfile: text,
  dockerfile_inline: text,
  args: keyValues,
  labels: keyValues,
  target: text,
  network: text,
  extra_hosts: extraHosts,
  no_cache: flag,
  pull: flag,
  platforms: texts,
  shm_size: size,
  ulimits: named(ulimit),
  cache_from: texts,
  tags: texts,
  additional_contexts: keyValues,
  secrets: list(secretReference),
  ssh: sshAgents,
  entitlements: anything,
  privileged: flag,
  cache_to: anything,
  no_cache_filter: anything,
  provenance: anything,
  sbom: anything,
  isolation: anything,
} satisfies Readonly<Record<string, Shape<unknown>>>;

export type ComposeBuild = Parsed<typeof BUILD>;

/** The `build` section. It is parsed and validated only for a deploy that builds. */
export const composeBuild: Shape<ComposeBuild> = byKind<ComposeBuild>({
  scalar: (cursor, report) => {
    const context = text(cursor, report);
    return context === undefined ? undefined : { context };
  },
  map: settings(BUILD, BUILD_NOTES),
});
