/** Item alignment that is sufficient for every CPU. */
const ALIGNMENT = 16;
/** Data format identifier in the ICU header. */
const FORMAT = 'CmnD';
const FORMAT_OFFSET = 12;

/**
 * The root collation, which PostgreSQL opens whenever it creates a database. The history database uses no
 * locale-specific collation.
 */
const NEEDED: ReadonlySet<string> = new Set(['root.res', 'coll/root.res', 'coll/ucadata.icu']);

interface Item {
  /** Includes the package name: `icudt60l/coll/root.res`. */
  readonly name: string;
  readonly content: Buffer;
}

/**
 * Extracts the data package from libicudata and removes all locales. The format is a header, a table of contents sorted
 * by name (a count, then two offsets per item), the names, and the items.
 */
export function trimIcuData(library: Buffer): Buffer {
  const start = library.indexOf(FORMAT, 0, 'latin1') - FORMAT_OFFSET;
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

/** Pads `content`, which starts at `offset`, with zeros to the next alignment boundary. */
function padded(content: Buffer, offset = 0): Buffer {
  const rest = (offset + content.length) % ALIGNMENT;
  return rest === 0 ? content : Buffer.concat([content, Buffer.alloc(ALIGNMENT - rest)]);
}

/** Returns assembly source that embeds `file` under the symbol that users of `name` (`libicudata.so.60`) expect. */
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
