/** Items begin where any processor can read them. */
const ALIGNMENT = 16;
/** Kind of file, which stands in ICU's header. */
const KIND = 'CmnD';
const KIND_AT = 12;

/**
 * What comparing texts takes, in the order of Unicode itself: PostgreSQL looks at it whenever it makes a database. The
 * history uses no language's own order.
 */
const NEEDED: ReadonlySet<string> = new Set(['root.res', 'coll/root.res', 'coll/ucadata.icu']);

interface Item {
  /** With the name of the whole before it: `icudt60l/coll/root.res`. */
  readonly name: string;
  readonly content: Buffer;
}

/**
 * Of `library`, the shared library that is nothing but ICU's data, the data without languages and countries. It is a
 * header, a table of contents in the order of the names (their number, then a pair of offsets for each), the names, and
 * the items.
 */
export function trimIcuData(library: Buffer): Buffer {
  const start = library.indexOf(KIND, 0, 'latin1') - KIND_AT;
  if (start < 0) {
    throw new Error('no ICU data found');
  }
  const data = library.subarray(start);
  const header = data.subarray(0, data.readUInt16LE(0));
  const items = readItems(data.subarray(header.length)).filter(({ name }) =>
    NEEDED.has(name.slice(name.indexOf('/') + 1)),
  );
  if (items.length !== NEEDED.size) {
    throw new Error(
      `found only ${String(items.length)} of the required ICU items: ${[...NEEDED].join(', ')}`,
    );
  }
  return Buffer.concat([header, writeItems(items)]);
}

function readItems(body: Buffer): Item[] {
  const count = body.readUInt32LE(0);
  const startOf = (index: number): number =>
    index === count ? body.length : body.readUInt32LE(8 + index * 8);
  return Array.from({ length: count }, (_, index) => {
    const name = body.readUInt32LE(4 + index * 8);
    return {
      name: body.toString('latin1', name, body.indexOf(0, name)),
      content: body.subarray(startOf(index), startOf(index + 1)),
    };
  });
}

function writeItems(items: readonly Item[]): Buffer {
  const names = items.map(({ name }) => `${name}\0`);
  const tableBytes = 4 + items.length * 8;
  const contents = items.map(({ content }) => padded(content));
  const text = padded(Buffer.from(names.join(''), 'latin1'), tableBytes);
  const table = Buffer.alloc(tableBytes);
  table.writeUInt32LE(items.length);
  const before = (parts: readonly { readonly length: number }[], index: number): number =>
    parts.slice(0, index).reduce((sum, { length }) => sum + length, 0);
  for (const index of items.keys()) {
    table.writeUInt32LE(tableBytes + before(names, index), 4 + index * 8);
    table.writeUInt32LE(tableBytes + text.length + before(contents, index), 8 + index * 8);
  }
  return Buffer.concat([table, text, ...contents]);
}

/** With zeros up to the next place for an item, when `offset` bytes stand before it. */
function padded(content: Buffer, offset = 0): Buffer {
  const rest = (offset + content.length) % ALIGNMENT;
  return rest === 0 ? content : Buffer.concat([content, Buffer.alloc(ALIGNMENT - rest)]);
}

/** For the assembler: a library with the data in `file`, where programs linked to `name` (`libicudata.so.60`) look. */
export function icuAssembly(name: string, file: string): string {
  const symbol = `icudt${name.replace(/^.*\.so\./, '')}_dat`;
  return [
    '.section .note.GNU-stack,"",%progbits',
    '.section .rodata',
    `.balign ${String(ALIGNMENT)}`,
    `.globl ${symbol}`,
    `.type ${symbol},%object`,
    `${symbol}: .incbin ${JSON.stringify(file)}`,
    `.size ${symbol}, . - ${symbol}`,
    '',
  ].join('\n');
}
