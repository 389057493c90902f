// Rewrites esbuild's CommonJS output of a module for loader.mjs.

const HELPER = /^var (__\w+) = (?:.*;\n|[^]*?^\S.*;\n)/gm;
/** The loader provides these. */
const SHARED_HELPERS = new Set(['__export', '__toCommonJS', '__toESM']);
const INTEROP_HELPER = /^__(create|defProp|getOwnProp\w+|getProtoOf|hasOwnProp|copyProps)$/;
const EXPORTS =
  /^var (\w+) = \{\};\n__export\(\1, \{\n([^]*?)\n\}\);\nmodule\.exports = __toCommonJS\(\1\);\n/m;
/** Named and default imports. An import of a namespace has another form. */
const IMPORT = /^var (import_\w+) = (?:require\("(.+)"\)|__toESM\(require\("(.+)"\)(?:, 1)?\));\n/gm;
/** Only esbuild writes this form: compile.mjs rejects a source that has it, even in a string. */
export const IMPORTED_NAME = /\b(import_\w+)\.([\w$]+)/g;
/** Dead code, from which Node.js would learn the names of the exports. */
const ANNOTATION = /^(\/\/ Annotate the CommonJS.*\n)?0 && \(module\.exports = \{[^]*?^\}\);\n/m;

/** Removes the helpers for imports and exports that esbuild puts at the start of each converted ES module. */
export function withoutHelpers(code) {
  let result = code.replace(ANNOTATION, '');
  // A helper uses only earlier ones.
  for (const [declaration, name] of [...result.matchAll(HELPER)].toReversed()) {
    const rest = result.replace(declaration, '');
    if (SHARED_HELPERS.has(name) || (INTEROP_HELPER.test(name) && !rest.includes(name))) {
      result = rest;
    }
  }
  return result;
}

const importsOf = (code) =>
  new Map([...code.matchAll(IMPORT)].map(([, variable, plain, converted]) => [variable, plain ?? converted]));

/** Returns the exports of a module. One that only passes on an import has its `specifier` and `imported` name. */
export function exportsOf(code) {
  const imports = importsOf(code);
  const lines = EXPORTS.exec(code)?.[2].matchAll(/([\w$]+): \(\) => ([\w$.]+)/g) ?? [];
  return new Map(
    [...lines].map(([, name, value]) => {
      const [variable, imported] = value.split('.');
      return [name, { value, specifier: imports.get(variable), imported }];
    }),
  );
}

/** Replaces the getters of the exports with their values, which take less memory. The exports must be constants. */
export function withConstantExports(code) {
  const properties = [...exportsOf(code)].map(([name, { value }]) =>
    value.includes('.') ? `get ${name}() { return ${value}; }` : `${name}: ${value}`,
  );
  // `export *` adds to the object with the getters.
  return properties.length === 0 || code.includes('__reExport(')
    ? code
    : `${code.replace(EXPORTS, '')}module.exports = __toCommonJS({ ${properties.join(', ')} });\n`;
}

/**
 * Defers imports until one of their names is used. Each name becomes a variable that its first use fills. One
 * expression replaces another, so the code around it does not matter.
 * @param {(specifier: string) => boolean} isDeferred
 * @returns the code, and the specifier and name for each argument of `$link`
 */
export function deferImports(code, isDeferred) {
  // An import without names exists for its side effects.
  const imports = new Map(
    [...importsOf(code)].filter(
      ([variable, specifier]) => isDeferred(specifier) && code.includes(`${variable}.`),
    ),
  );
  const links = new Map();
  const body = code
    .replace(IMPORT, (statement, variable) => (imports.has(variable) ? '' : statement))
    .replace(IMPORTED_NAME, (text, variable, name) => {
      if (!imports.has(variable)) {
        return text;
      }
      const key = `${variable}.${name}`;
      const link = links.get(key) ?? { index: links.size, specifier: imports.get(variable), name };
      links.set(key, link);
      return `(${name}$${link.index}??=$link(${link.index}))`;
    });
  const remaining = body.match(/\bimport_\w+/g)?.find((variable) => imports.has(variable));
  if (remaining !== undefined) {
    throw new Error(`the import of ${imports.get(remaining)} is used in a form that cannot be deferred`);
  }
  const variables = [...links.values()].map(({ name, index }) => `${name}$${index}`);
  return {
    code: links.size === 0 ? body : `${body}var ${variables.join(',')};\n`,
    links: [...links.values()],
  };
}
