// Writes the archive of a program's modules, and the scripts that run them with loader.mjs.
import { createHash } from 'node:crypto';

import { transformSync } from 'esbuild';

import { runModule } from './loader.mjs';

/** As in loader.mjs. */
const OFFSET_DIGITS = 8;
/** The archive is a comment, so that it can be part of a script. It follows this text. */
const MARKER = '//! modules ';
/** The marker is within this distance from the start of its file. */
const HEAD_BYTES = 8192;

/** A single non-ASCII character would make V8 store a module's entire source with two bytes per character. */
const escapeNonAscii = (text) =>
  text.replace(/[^\x00-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/**
 * Serializes modules as one line of ASCII: a table of offsets, and a record for each module. Each record starts with
 * the digest of the build, by which the loader detects a file that was overwritten in place.
 * @param {{ name: string, source: string, requires: object, links: (number | string)[] }[]} modules
 */
export function writeArchive(modules) {
  const bodies = modules.map((module) =>
    escapeNonAscii(JSON.stringify({ ...module, source: escapeNonAscii(module.source) })),
  );
  const build = createHash('sha256').update(bodies.join('')).digest('hex').slice(0, 12);
  const records = bodies.map((body) => build + body);
  const offsets = [(records.length + 1) * OFFSET_DIGITS];
  for (const { length } of records) {
    offsets.push(offsets.at(-1) + length);
  }
  const table = offsets.map((offset) => String(offset).padStart(OFFSET_DIGITS, '0')).join('');
  return { build, text: `${MARKER}${table}${records.join('')}\n` };
}

/**
 * Returns a script that runs the module `entry`, and has the same `exports`.
 * @param {{ file: string | undefined, build: string, threads: Record<string, number> }} archive without a `file`, the
 * archive follows the script
 */
export function entryScript({ file, build, threads }, entry, exports) {
  const url = file === undefined ? 'import.meta.url' : `${JSON.stringify(file)}, import.meta.url`;
  // The start is searched, because Git may convert the line endings of the script.
  const script = `
    ${runModule}
    const { openSync, readSync } = process.getBuiltinModule('node:fs');
    const fd = openSync(new URL(${url}));
    const head = Buffer.alloc(${HEAD_BYTES});
    readSync(fd, head, 0, head.length, 0);
    const start = head.lastIndexOf(${JSON.stringify(MARKER)}) + ${MARKER.length};
    const archive = { fd, start, url: import.meta.url, ...${JSON.stringify({ build, threads })} };
    ${exports.length === 0 ? '' : `export const { ${exports.join(', ')} } =`} runModule(archive, ${entry});`;
  return transformSync(script, { minifyWhitespace: true }).code;
}
