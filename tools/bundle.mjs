// Bundles one program: node tools/bundle.mjs <agent|manager|cli>. The packages' build scripts call it, and
// tools/package.mjs calls it for releases.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { entryScript, writeArchive } from './bundle/archive.mjs';
import { compile } from './bundle/compile.mjs';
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
const ARCHIVE_FILE = 'modules.mjs';

/**
 * The first of a program's `entries` is its main module. Threads get a script too, because a process of version 0.3.0
 * or older starts them from these files after an upgrade.
 */
const PROGRAMS = {
  agent: {
    folder: 'agent',
    entries: { swarmd: 'agent/src/main.ts' },
    threads: {
      'archive-worker': 'libs/oci/src/io/archive/archive-worker.ts',
      'session-thread': 'agent/src/worker/session/session-thread.ts',
      'log-search-worker': 'agent/src/engine/container/logs/search/log-search-worker.ts',
      'sync-worker': 'agent/src/volume/sync/sync-worker.ts',
      'build-worker': 'agent/src/engine/build/files/build-worker.ts',
    },
  },
  manager: {
    folder: 'apps/manager',
    entries: {
      manager: 'apps/manager/src/main.ts',
      // A manager of version 0.3.0 or older imports this file.
      'prisma-client': 'apps/manager/src/history/prisma-client.ts',
    },
    threads: {
      'raft-thread': 'libs/controlplane/src/consensus/driver/thread/raft-thread.ts',
      'compose-worker': 'libs/controlplane/src/features/stacks/compose-worker.ts',
    },
  },
  cli: {
    folder: 'apps/cli',
    entries: { swarm: 'apps/cli/src/main.ts' },
    threads: { 'machine-gate': 'apps/cli/src/machine/guest-main.ts' },
    shebang: CLI_SHEBANG,
    // Users copy swarm.mjs to other machines.
    isSingleFile: true,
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

/** Parts of packages that are loaded with the package but not used, and the code that replaces them. */
const UNUSED = [
  // A deprecated API with 600 kB of source.
  [/acme-client\/src\/crypto\/forge\.js$/, ''],
  // Translations. The English messages are imported separately.
  [/zod\/v4\/locales\/index\.js$/, 'export {};'],
  [/@nestjs\/(platform-express\/multer|core\/repl)\/index\.js$/, 'export {};'],
  // Its `fetch`, WebSocket, caches and mocks are two thirds of its code.
  [
    /node_modules\/undici\/index\.js$/,
    `Object.assign(require('./lib/dispatcher/dispatcher').prototype, require('./lib/api'));
    module.exports = {
      Agent: require('./lib/dispatcher/agent'),
      Pool: require('./lib/dispatcher/pool'),
      get ProxyAgent() { return require('./lib/dispatcher/proxy-agent'); },
      buildConnector: require('./lib/core/connect'),
      errors: require('./lib/core/errors'),
    };`,
  ],
  // It loads Node's `fetch`, which takes 2 MB. The manager logs with pino.
  [
    /@nestjs\/common\/services\/utils\/redact\.util\.js$/,
    "export function createRedactor() { throw new Error('not in the bundle'); }",
  ],
];

const withoutUnused = {
  name: 'without-unused',
  setup: ({ onLoad }) => UNUSED.forEach(([filter, contents]) => onLoad({ filter }, () => ({ contents }))),
};

/**
 * Bundles one program into `root`, at the same relative path as in the repository. With a `version` it builds a
 * release, which is minified, has the version compiled in, and has no shebang because a wrapper script starts it.
 * @returns the input files
 */
export async function bundle(name, { root = ROOT, version } = {}) {
  const { folder, entries, threads, shebang = SHEBANG, isSingleFile = false } = PROGRAMS[name];
  const isRelease = version !== undefined;
  const { modules, entryOf, inputs } = await compile(
    { main: Object.values(entries)[0], threads: Object.values(threads), isMinified: isRelease },
    {
      platform: 'node',
      target: 'node24',
      logLevel: 'warning',
      absWorkingDir: ROOT,
      external: [...NATIVE, ...OPTIONAL],
      plugins: [withoutUnused, precomputedOutlines, ...(isRelease ? [cliVersion(version)] : [])],
      define: isRelease ? { 'process.env.SKEP_BUILD': JSON.stringify(version) } : {},
    },
  );
  const outdir = join(root, folder, 'dist');
  // Running processes keep reading the old files, so these must not be overwritten.
  rmSync(outdir, { recursive: true, force: true });
  mkdirSync(outdir, { recursive: true });
  const write = (entry, text) =>
    writeFileSync(join(outdir, `${entry}.mjs`), isRelease ? text : `${shebang}\n${text}`, {
      mode: isRelease ? 0o644 : 0o755,
    });
  const scripts = Object.entries({ ...entries, ...threads });
  if (isSingleFile) {
    for (const [entry, path] of scripts) {
      const { id } = entryOf(path);
      const isThread = Object.hasOwn(threads, entry);
      const { build, text } = writeArchive(isThread ? [modules[id]] : modules);
      write(entry, entryScript({ build, threads: {} }, isThread ? 0 : id, []) + text);
      if (!isThread) {
        // Node.js reads and scans all of its script, which takes a third of the time of a short command.
        write(`${entry}-start`, entryScript({ file: `${entry}.mjs`, build, threads: {} }, id, []));
      }
    }
  } else {
    const { build, text } = writeArchive(modules);
    const ids = Object.entries(threads).map(([entry, path]) => [entry, entryOf(path).id]);
    const archive = { file: ARCHIVE_FILE, build, threads: Object.fromEntries(ids) };
    writeFileSync(join(outdir, ARCHIVE_FILE), text);
    for (const [entry, path] of scripts) {
      const { id, exports } = entryOf(path);
      write(entry, entryScript(archive, id, exports));
    }
  }
  return inputs.map((path) => join(ROOT, path));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const name = process.argv[2];
  if (!Object.hasOwn(PROGRAMS, name ?? '')) {
    process.stderr.write(`usage: node tools/bundle.mjs ${Object.keys(PROGRAMS).join('|')}\n`);
    process.exit(2);
  }
  await bundle(name);
}
