const { openSync, readdirSync } = process.getBuiltinModule('node:fs');

/** File descriptors by file URL. */
type Descriptors = Readonly<Record<string, number>>;

let held: Descriptors = {};

/**
 * Opens the chunks and threads next to the entry point of a bundled program, and loads them from these descriptors from
 * now on. dpkg, npm and install.sh replace files instead of writing to them, so the process keeps running its own
 * version after an upgrade. Does nothing for a program that runs from its source.
 */
export function holdProgramFiles(entryUrl: string): void {
  if (entryUrl.endsWith('.mjs')) {
    const directory = new URL('.', entryUrl).href;
    const names = readdirSync(new URL(directory)).filter((name) => name.endsWith('.mjs'));
    held = Object.fromEntries(
      names.map((name) => [directory + name, openSync(new URL(directory + name), 'r')]),
    );
    loadFrom(held);
  }
}

/** Returns a URL for `new Worker` that runs the held version of a file, or undefined if the file is not held. */
export function heldThreadUrl({ href }: URL): URL | undefined {
  if (held[href] === undefined) {
    return undefined;
  }
  // A thread shares the descriptors of its process, but not the hooks.
  const code = `(${loadFrom.toString()})(${JSON.stringify({ [href]: held[href] })}); await import(${JSON.stringify(href)});`;
  return new URL(`data:text/javascript,${encodeURIComponent(code)}`);
}

/** Threads run the text of this function, so it must not refer to anything outside its body. */
function loadFrom(descriptors: Descriptors): void {
  const { fstatSync, readSync } = process.getBuiltinModule('node:fs');
  const debug = process.getBuiltinModule('node:util').debuglog('skep-modules');
  process.getBuiltinModule('node:module').registerHooks({
    resolve(specifier, context, next) {
      const url = URL.parse(specifier, context.parentURL)?.href ?? '';
      return descriptors[url] === undefined ? next(specifier, context) : { url, shortCircuit: true };
    },
    load(url, context, next) {
      const fd = descriptors[url];
      if (fd === undefined) {
        return next(url, context);
      }
      const source = Buffer.allocUnsafe(fstatSync(fd).size);
      const bytes = readSync(fd, source, 0, source.length, 0);
      debug('%s %d', url.slice(url.lastIndexOf('/') + 1), bytes);
      return { format: 'module', source: source.toString('utf8', 0, bytes), shortCircuit: true };
    },
  });
}
