// Bundles one program: node tools/bundle.mjs <agent|manager|cli>. The packages' build scripts call it, and
// tools/package.mjs calls it for releases.
import { chmodSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { build, transform } from 'esbuild';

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

const TARGET = { bundle: true, platform: 'node', target: 'node24', logLevel: 'warning', metafile: true };

const SHEBANG = '#!/usr/bin/env node';
/** As in packaging/bin/swarm. */
const ENABLE_COMPILE_CACHE =
  '[ ! -O "$HOME" ] || export NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE-${XDG_CACHE_HOME:-$HOME/.cache}/skep}"';
/**
 * Without `--`, Node also consumes its own flags, such as --env-file, after the script name. The larger young generation
 * avoids garbage collections during the startup.
 */
const SHEBANG_WITH_SEPARATOR = `#!/bin/sh\n":" //; ${ENABLE_COMPILE_CACHE}; exec node --min-semi-space-size=32 -- "$0" "$@"`;

const PROGRAMS = {
  agent: {
    folder: 'agent',
    // The entry point may re-execute the process, and does so before it loads the remaining code.
    isSplit: true,
    entries: {
      swarmd: 'src/main.ts',
      'archive-worker': '../libs/oci/src/io/archive/archive-worker.ts',
      'session-thread': 'src/worker/session/session-thread.ts',
      'log-search-worker': 'src/engine/container/logs/search/log-search-worker.ts',
      'sync-worker': 'src/volume/sync/sync-worker.ts',
      'build-worker': 'src/engine/build/files/build-worker.ts',
    },
  },
  manager: {
    folder: 'apps/manager',
    entries: {
      manager: 'src/main.ts',
      'raft-thread': '../../libs/controlplane/src/consensus/driver/thread/raft-thread.ts',
      'compose-worker': '../../libs/controlplane/src/features/stacks/compose-worker.ts',
      'prisma-client': 'src/history/prisma-client.ts',
    },
  },
  cli: {
    folder: 'apps/cli',
    entries: { swarm: 'src/main.ts', 'machine-gate': 'src/machine/guest-main.ts' },
    shebang: SHEBANG_WITH_SEPARATOR,
    // Startup time counts for every command.
    plugins: (inputs) => [
      lazyPackages(/^(undici|protobufjs|yaml)$/, inputs),
      lazyExports(/^@skep\/(contract|model)$/),
      withoutZodLocales,
    ],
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

/** Drops the deprecated `forge` API of acme-client. It is unused, and its 600 kB of source would stay in memory. */
const withoutNodeForge = {
  name: 'without-node-forge',
  setup: ({ onLoad }) => onLoad({ filter: /acme-client\/src\/crypto\/forge\.js$/ }, () => ({ contents: '' })),
};

/** Drops zod's translations. Its English messages are imported separately. */
const withoutZodLocales = {
  name: 'without-zod-locales',
  setup: ({ onLoad }) =>
    onLoad({ filter: /zod\/v4\/locales\/index\.js$/ }, () => ({ contents: 'export {};' })),
};

/**
 * Compiles and evaluates CommonJS packages on the first use of an export, instead of at startup. Each package is embedded
 * as a string, which V8 scans much faster than code. The packages' files are added to `inputs`.
 */
const lazyPackages = (filter, inputs) => ({
  name: 'lazy-packages',
  setup: ({ onResolve, onLoad }) => {
    onResolve({ filter }, ({ path, importer }) => ({ path, namespace: 'lazy', pluginData: importer }));
    onLoad({ filter, namespace: 'lazy' }, async ({ path, pluginData: importer }) => {
      const requireFrom = createRequire(importer);
      const { outputFiles, metafile } = await build({
        ...TARGET,
        entryPoints: [requireFrom.resolve(path)],
        absWorkingDir: ROOT,
        format: 'cjs',
        minifyWhitespace: true,
        legalComments: 'none',
        write: false,
      });
      inputs.push(...Object.keys(metafile.inputs).map((input) => resolve(ROOT, input)));
      return {
        contents: `
          let loaded;
          function load() {
            const inner = { exports: {} };
            const { compileFunction } = process.getBuiltinModule('node:vm');
            compileFunction(${JSON.stringify(outputFiles[0].text)}, ['module', 'exports', 'require'], {
              filename: ${JSON.stringify(path)},
            })(inner, inner.exports, process.getBuiltinModule);
            return inner.exports;
          }
          for (const name of ${JSON.stringify(Object.keys(requireFrom(path)))}) {
            Object.defineProperty(exports, name, { enumerable: true, get: () => (loaded ??= load())[name] });
          }`,
      };
    });
  },
});

/** Evaluates each module that an index file re-exports on the first use of its exports. Building schemas is slow. */
const lazyExports = (filter) => ({
  name: 'lazy-exports',
  setup: ({ onResolve, onLoad }) => {
    onResolve({ filter }, ({ path }) => ({ path, namespace: 'lazy-exports' }));
    onLoad({ filter, namespace: 'lazy-exports' }, async ({ path: specifier }) => {
      const path = createRequire(import.meta.url).resolve(specifier);
      const { code } = await transform(readFileSync(path, 'utf8'), { loader: 'ts', minifyWhitespace: true });
      const getters = code.split(';').flatMap((statement) => {
        const [, names, from] = /^export\{([\w,]*)\}from("[^"]+")$/.exec(statement) ?? [];
        if (from === undefined && statement.trim() !== '') {
          throw new Error(`${path} may contain only "export { name } from": ${statement}`);
        }
        return (names?.match(/\w+/g) ?? []).map(
          (name) => `get ${name}() { return require(${from}).${name}; }`,
        );
      });
      // The getters are on the prototype, because esbuild copies own properties for each importer.
      return {
        contents: `module.exports = Object.create({ ${getters.join(',\n')} });`,
        resolveDir: join(path, '..'),
      };
    });
  },
});

/**
 * Escapes the non-ASCII characters that esbuild leaves in regular expressions and comments. A single one makes V8 store
 * the entire source with two bytes per character.
 */
function escapeNonAscii(path) {
  const text = readFileSync(path, 'utf8');
  const escaped = text.replace(
    /[^\x00-\x7f]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  if (escaped !== text) {
    writeFileSync(path, escaped);
  }
}

/**
 * Bundles one program into `root`, at the same relative path as in the repository. With a `version` it builds a
 * release, which is minified, has the version compiled in, and has no shebang because a wrapper script starts it.
 * @returns the input files
 */
export async function bundle(name, { root = ROOT, version } = {}) {
  const program = PROGRAMS[name];
  const source = join(ROOT, program.folder);
  const outdir = join(root, program.folder, 'dist');
  rmSync(outdir, { recursive: true, force: true });
  const isRelease = version !== undefined;
  const shebang = isRelease ? '' : `${program.shebang ?? SHEBANG}\n`;
  const embedded = [];
  const { metafile } = await build({
    ...TARGET,
    entryPoints: Object.fromEntries(
      Object.entries(program.entries).map(([entry, path]) => [entry, join(source, path)]),
    ),
    absWorkingDir: source,
    outdir,
    outExtension: { '.js': '.mjs' },
    splitting: program.isSplit ?? false,
    format: 'esm',
    plugins: [
      withoutNodeForge,
      ...(program.plugins?.(embedded) ?? []),
      ...(isRelease ? [cliVersion(version)] : []),
    ],
    external: [...NATIVE, ...OPTIONAL],
    // CommonJS dependencies inside an ES module still call require.
    banner: {
      js: `${shebang}import { createRequire as __createRequire } from 'node:module'; const require = __createRequire(import.meta.url);`,
    },
    ...(isRelease
      ? {
          // Identifiers are not minified: stack traces show them, and esbuild's `keepNames` costs a running manager 4
          // MB.
          minifyWhitespace: true,
          minifySyntax: true,
          legalComments: 'none',
          define: { 'process.env.SKEP_BUILD': JSON.stringify(version) },
        }
      : { sourcemap: 'linked' }),
  });
  for (const file of readdirSync(outdir).filter((name) => name.endsWith('.mjs'))) {
    escapeNonAscii(join(outdir, file));
  }
  for (const entry of isRelease ? [] : Object.keys(program.entries)) {
    chmodSync(join(outdir, `${entry}.mjs`), 0o755);
  }
  return Object.keys(metafile.inputs)
    .filter((path) => !path.startsWith('lazy'))
    .map((path) => resolve(source, path))
    .concat(embedded);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const name = process.argv[2];
  if (!Object.hasOwn(PROGRAMS, name ?? '')) {
    process.stderr.write(`usage: node tools/bundle.mjs ${Object.keys(PROGRAMS).join('|')}\n`);
    process.exit(2);
  }
  await bundle(name);
}
