// The module loader of the bundled programs. docs/internals/bundles.md describes the design.

/**
 * Runs one module of an archive, and returns its exports. Other modules are read and evaluated on first use. The
 * archive stays open, so a process keeps loading its own version after an upgrade has replaced the file.
 *
 * This function is copied into the programs as text, so it must not refer to anything outside its body.
 * @param {{ fd: number, start: number, build: string, url: string, threads: Record<string, number> }} archive
 * @param {number} entry
 */
export function runModule(archive, entry) {
  const { readSync } = process.getBuiltinModule('node:fs');
  const { compileFunction } = process.getBuiltinModule('node:vm');
  const { fileURLToPath } = process.getBuiltinModule('node:url');
  const debug = process.getBuiltinModule('node:util').debuglog('skep-modules');
  const OFFSET_DIGITS = 8;
  /** The value of `__esModule` in a module that was an ES module before it was bundled. */
  const CONVERTED = 'converted';
  const modules = new Map();
  let requireFromDisk;

  function read(offset, length) {
    const bytes = Buffer.allocUnsafe(length);
    return bytes.toString('latin1', 0, readSync(archive.fd, bytes, 0, length, archive.start + offset));
  }

  function readRecord(id) {
    const offsets = read(id * OFFSET_DIGITS, 2 * OFFSET_DIGITS);
    const [from, to] = [offsets.slice(0, OFFSET_DIGITS), offsets.slice(OFFSET_DIGITS)].map(Number);
    const text = to > from ? read(from, to - from) : '';
    if (!text.startsWith(archive.build)) {
      throw new Error(`the files of ${fileURLToPath(archive.url)} were overwritten; restart the program`);
    }
    return JSON.parse(text.slice(archive.build.length));
  }

  /** Loads a module of the archive by its number, or a built-in module or a native package by its name. */
  function load(id) {
    if (typeof id === 'number') {
      return (modules.get(id) ?? evaluate(id)).exports;
    }
    return (
      process.getBuiltinModule(id) ??
      (requireFromDisk ??= process.getBuiltinModule('node:module').createRequire(archive.url))(id)
    );
  }

  function evaluate(id) {
    const { name, source, requires, links } = readRecord(id);
    debug('%s %d', name, source.length);
    const module = { exports: {} };
    const scope = {
      module,
      exports: module.exports,
      require: (specifier) => load(requires[specifier] ?? specifier),
      $link: (index) => importName(load(links[2 * index]), links[2 * index + 1]),
      ...shared,
    };
    // Registered first, because the modules of a package may import each other.
    modules.set(id, module);
    try {
      const body = compileFunction(source, Object.keys(scope), { filename: `bundle:${name}` });
      body.apply(module.exports, Object.values(scope));
    } catch (error) {
      modules.delete(id);
      throw error;
    }
    return module;
  }

  const importName = (exports, name) =>
    name === 'default' && exports.__esModule !== CONVERTED ? exports : exports[name];

  /** `import.meta`, the cache of a getter, and the helpers that esbuild would repeat in each module. */
  const shared = {
    $meta: {
      url: archive.url,
      dirname: fileURLToPath(new URL('.', archive.url)).slice(0, -1),
      threadUrl(name) {
        const code = `(${runModule})(${JSON.stringify(archive)}, ${archive.threads[name]})`;
        return new URL(`data:text/javascript,${encodeURIComponent(`${code}\n//# sourceURL=bundle:loader`)}`);
      },
    },
    $once: (object, name, value) => Object.defineProperty(object, name, { value })[name],
    __export(exports, getters) {
      for (const [name, get] of Object.entries(getters)) {
        Object.defineProperty(exports, name, { get, enumerable: true });
      }
    },
    __toCommonJS: (exports) => Object.defineProperty(exports, '__esModule', { value: CONVERTED }),
    __toESM: (exports, isNodeMode) =>
      (isNodeMode ? exports.__esModule === CONVERTED : exports.__esModule)
        ? exports
        : Object.create(exports, { default: { value: exports, enumerable: true } }),
  };

  return load(entry);
}
