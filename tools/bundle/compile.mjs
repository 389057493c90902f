// Compiles a program into separate modules for loader.mjs.
import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join } from 'node:path';

import { build, transform } from 'esbuild';

import { deferSchemas } from './defer-schemas.mjs';
import { IMPORTED_NAME, deferImports, exportsOf, withConstantExports, withoutHelpers } from './link.mjs';

/** Each of these packages becomes one module, because calls between their files are on hot paths or in every startup. */
const MERGED_PACKAGES = /^node_modules\/(zod|cborg|commander)\//;

const isOwn = (path) => !path.includes('node_modules/');
const mergedPackageOf = (path) => MERGED_PACKAGES.exec(path)?.[1];

/** Returns the files that `main` needs, with the file that each of their specifiers resolves to. */
async function findFiles(main, options) {
  const { metafile } = await build({ ...options, entryPoints: [main], bundle: true, format: 'esm' });
  const files = new Map();
  for (const [path, { imports, format }] of Object.entries(metafile.inputs)) {
    const bundled = imports.filter(({ external, original }) => !external && original !== undefined);
    files.set(path, { format, imports: new Map(bundled.map((each) => [each.original, each.path])) });
  }
  for (const name of new Set([...files.keys()].map(mergedPackageOf).filter(Boolean))) {
    const isInside = (path) => mergedPackageOf(path) === name;
    const importers = [...files].filter(([path]) => !isInside(path));
    const entries = new Set(importers.flatMap(([, { imports }]) => [...imports.values()].filter(isInside)));
    if (entries.size > 1) {
      throw new Error(`${name} would be loaded twice, through ${[...entries].join(' and ')}`);
    }
    [...files.keys()]
      .filter((path) => isInside(path) && !entries.has(path))
      .forEach((path) => files.delete(path));
  }
  return { files, inputs: Object.keys(metafile.inputs) };
}

/** Converts files to CommonJS. With `isMerged`, each includes the files that it imports. */
async function convert(paths, isMerged, { external, ...options }) {
  const { outputFiles, metafile } = await build({
    ...options,
    ...(isMerged ? { bundle: true, external } : {}),
    entryPoints: paths.map((path, index) => ({ in: path, out: String(index) })),
    outdir: '/',
    format: 'cjs',
    supported: { 'dynamic-import': false, hashbang: false },
    define: { ...options.define, 'import.meta': '$meta' },
  });
  const texts = new Map(outputFiles.map(({ path, text }) => [path, text]));
  return {
    codes: paths.map((path, index) => [path, texts.get(`/${index}.js`)]),
    inputs: Object.keys(metafile.inputs),
  };
}

/**
 * Compiles `main` with a module for each file, and each of `threads` as a single module. A thread may be confined to a
 * directory or must not wait for the disk, so it loads all its code when it starts. Paths are relative to the
 * repository.
 * @returns the modules, the number and export names of a module by its path, and all input files
 */
export async function compile({ main, threads, isMinified }, buildOptions) {
  const options = { ...buildOptions, metafile: true, write: false };
  const { files, inputs } = await findFiles(main, options);
  const paths = [...files.keys()].toSorted();
  const separatePaths = paths.filter((path) => !mergedPackageOf(path));
  const isEsm = (path) => !path.endsWith('.json') && (files.get(path) ?? { format: 'esm' }).format === 'esm';
  const [separate, commonJs, merged] = await Promise.all([
    convert(separatePaths.filter(isEsm), false, options),
    // These are not rewritten, so their layout does not matter.
    convert(
      separatePaths.filter((path) => !isEsm(path)),
      false,
      { ...options, minifyWhitespace: true, legalComments: 'none' },
    ),
    convert([...paths.filter(mergedPackageOf), ...threads], true, options),
  ]);
  const codes = [...separate.codes, ...commonJs.codes, ...merged.codes];
  const ids = new Map(codes.map(([path], id) => [path, id]));
  const ownExports = new Map(
    separate.codes.filter(([path]) => isOwn(path)).map(([path, code]) => [path, exportsOf(code)]),
  );

  /** Follows re-exports, so that an index file is never loaded. */
  function resolveName(importer, specifier, name) {
    const path = files.get(importer)?.imports.get(specifier);
    const origin = ownExports.get(path)?.get(name);
    return origin?.specifier === undefined
      ? [ids.get(path) ?? specifier, name]
      : resolveName(path, origin.specifier, origin.imported);
  }

  async function toModule([path, converted]) {
    const imports = files.get(path)?.imports ?? [];
    const isLazy = ownExports.has(path);
    if (isLazy) {
      checkSource(path, readFileSync(join(options.absWorkingDir, path), 'utf8'));
    }
    const plain = isEsm(path) ? withoutHelpers(converted) : converted;
    // Packages may depend on the order in which their files are evaluated.
    const { code, links } = deferImports(
      isLazy ? withConstantExports(await deferSchemas(path, plain)) : plain,
      (specifier) => isEsm(path) && (isLazy || isBuiltin(specifier)),
    );
    const required = [...imports].filter(([specifier]) => code.includes(`require("${specifier}")`));
    const source = isMinified || mergedPackageOf(path) || threads.includes(path) ? await minify(code) : code;
    return {
      name: path,
      source: isEsm(path) && !source.startsWith('"use strict"') ? `"use strict";${source}` : source,
      requires: Object.fromEntries(required.map(([specifier, target]) => [specifier, ids.get(target)])),
      links: links.flatMap(({ specifier, name }) => resolveName(path, specifier, name)),
    };
  }

  return {
    modules: await Promise.all(codes.map(toModule)),
    entryOf: (path) => ({ id: ids.get(path), exports: [...(ownExports.get(path)?.keys() ?? [])] }),
    inputs: [...new Set([...inputs, ...merged.inputs])],
  };
}

/** Rejects a source whose meaning link.mjs would change. */
function checkSource(path, text) {
  if (/^export (let|var) /m.test(text)) {
    throw new Error(`${path} exports a variable; a bundled module may export only constants`);
  }
  const [reserved] = text.match(IMPORTED_NAME) ?? [];
  if (reserved !== undefined) {
    throw new Error(`${path} contains "${reserved}", which looks like an import to the bundler; rename it`);
  }
}

/** Identifiers are not minified: stack traces show them, and esbuild's `keepNames` costs a running manager 4 MB. */
async function minify(code) {
  return (await transform(code, { minifyWhitespace: true, minifySyntax: true, legalComments: 'none' })).code;
}
