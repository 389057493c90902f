// Bundles one program: node tools/bundle.mjs <agent|manager|cli>. The packages' build scripts call it, and
// tools/package.mjs calls it for releases. docs/internals/bundles.md describes the output.
import { chmodSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build } from 'esbuild';

import { narrowIndexes } from './bundle/narrow-indexes.mjs';
import { precomputedOutlines } from './bundle/outlines.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));

/** Packages with native code. They are loaded from node_modules. */
const NATIVE = ['koffi', '@node-rs/argon2'];

/** Optional dependencies of Nest and pg that are not installed. */
const OPTIONAL = [
  'pg-native',
  '@nestjs/microservices',
  '@nestjs/platform-socket.io',
  '@fastify/*',
  'class-validator',
  'class-transformer',
  'bufferutil',
  'utf-8-validate',
  '@as-integrations/*',
  'cache-manager',
  '@nestjs/mongoose',
];

const SHEBANG = '#!/usr/bin/env node';
/** Like packaging/bin/swarm. Without `--`, Node also consumes its own flags, such as --env-file, after the script name. */
const CLI_SHEBANG = [
  '#!/bin/sh\n":" //',
  'file=$0',
  '[ ! -L "$file" ] || file=$(readlink -f "$file")',
  '[ ! -f "${file%.mjs}-start.mjs" ] || file=${file%.mjs}-start.mjs',
  'exec node -- "$file" "$@"',
].join('; ');
/** Packages in CommonJS need it to load Node's modules. */
const REQUIRE = "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);";

/**
 * `main` is split into chunks at its dynamic imports. Each of `singleFiles` contains all its code: a thread may be
 * confined to a directory or must not wait for the disk, and users copy swarm.mjs to other machines.
 */
const PROGRAMS = {
  agent: {
    folder: 'agent',
    main: { swarmd: 'agent/src/main.ts' },
    singleFiles: {
      'archive-worker': 'libs/oci/src/io/archive/archive-worker.ts',
      'session-thread': 'agent/src/worker/session/session-thread.ts',
      'log-search-worker': 'agent/src/engine/container/logs/search/log-search-worker.ts',
      'sync-worker': 'agent/src/volume/sync/sync-worker.ts',
      'build-worker': 'agent/src/engine/build/files/build-worker.ts',
    },
  },
  manager: {
    folder: 'apps/manager',
    main: { manager: 'apps/manager/src/start.ts' },
    singleFiles: {
      'raft-thread': 'libs/controlplane/src/consensus/driver/thread/raft-thread.ts',
      'compose-worker': 'libs/controlplane/src/features/stacks/compose-worker.ts',
    },
  },
  cli: {
    folder: 'apps/cli',
    main: { 'swarm-start': 'apps/cli/src/start.ts' },
    singleFiles: { swarm: 'apps/cli/src/main.ts', 'machine-gate': 'apps/cli/src/machine/guest-main.ts' },
    shebang: CLI_SHEBANG,
  },
};

/** Injects the version into the CLI's version.ts. The other programs read SKEP_BUILD. */
const cliVersion = (version) => ({
  name: 'cli-version',
  setup: ({ onLoad }) =>
    onLoad({ filter: /apps\/cli\/src\/version\.ts$/ }, () => ({
      contents: `export const VERSION = ${JSON.stringify(version)};`,
    })),
});

/**
 * Bundles one program into `root`, at the same relative path as in the repository. With a `version` it builds a
 * release, which has the version compiled in, and has no shebang because a wrapper script starts it.
 * @returns the source files of each output file, relative to the repository
 */
export async function bundle(name, { root = ROOT, version } = {}) {
  const { folder, main, singleFiles, shebang = SHEBANG } = PROGRAMS[name];
  const isRelease = version !== undefined;
  const outdir = join(root, folder, 'dist');
  const options = {
    absWorkingDir: ROOT,
    outdir,
    outExtension: { '.js': '.mjs' },
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node24',
    // V8 keeps the source in memory. Identifiers stay, because stack traces show them.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 500,
    legalComments: 'none',
    banner: { js: isRelease ? REQUIRE : `${shebang}\n${REQUIRE}` },
    external: [...NATIVE, ...OPTIONAL],
    plugins: [narrowIndexes, precomputedOutlines, ...(isRelease ? [cliVersion(version)] : [])],
    define: isRelease ? { 'process.env.SKEP_BUILD': JSON.stringify(version) } : {},
    metafile: true,
    logLevel: 'warning',
  };
  // Running processes keep reading the old files, so these must not be overwritten.
  rmSync(outdir, { recursive: true, force: true });
  const results = await Promise.all([
    build({ ...options, entryPoints: main, splitting: true }),
    build({ ...options, entryPoints: singleFiles }),
  ]);
  const outputs = results.flatMap(({ metafile }) => Object.entries(metafile.outputs));
  const sources = Object.fromEntries(
    outputs.map(([path, { inputs }]) => [
      basename(path),
      Object.keys(inputs).filter((name) => !name.startsWith('index:')),
    ]),
  );
  if (!isRelease) {
    writeFileSync(join(outdir, 'sources.json'), JSON.stringify(sources, undefined, 2));
    Object.keys({ ...main, ...singleFiles }).forEach((entry) =>
      chmodSync(join(outdir, `${entry}.mjs`), 0o755),
    );
  }
  return sources;
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const name = process.argv[2];
  if (!Object.hasOwn(PROGRAMS, name ?? '')) {
    process.stderr.write(`usage: node tools/bundle.mjs ${Object.keys(PROGRAMS).join('|')}\n`);
    process.exit(2);
  }
  await bundle(name);
}
