// Rewrites esbuild's output of a module so that each zod schema is built on first use. A schema takes about 1 KB, and
// the API has more than 10,000 of them. These packages are pure, so the time at which a constant is computed does not
// matter.
import { Script } from 'node:vm';

import { transform } from 'esbuild';

const PURE_PACKAGES = /^libs\/(model|contract|wire)\/src\//;
/** A top-level constant that is not a function. Its last line is the first one without indentation. */
const CONSTANT = /^const (\w+) = (?!(?:async )?\([^\n]*=>)(.*|[^]*?^\S.*);\n/gm;
/** A schema in the argument of `endpoint`, in a table of endpoints. */
const ENDPOINT_PART =
  /^ {4}(params|query|body|response): (.*[^,({[\n]|[^]*?^ {4}[)}\]].*?)(,?)\n(?= {4}[\w./]| {2}\})/gm;
/** zod, or a name in the style of a schema. */
const SCHEMA = /\bimport_zod\d*\.|\b[A-Z][a-z]/;

function getter(name, value) {
  // Throws unless the regular expression has matched exactly one expression.
  void new Script(`({ value: ${value} })`, { filename: name });
  return `get ${name}() { return $once(this, "${name}", ${value}); }`;
}

export async function deferSchemas(path, code) {
  if (!PURE_PACKAGES.test(path) || !code.includes('require("zod")')) {
    return code;
  }
  const deferred = new Map();
  const rest = code.replace(CONSTANT, (statement, name, value) => {
    if (!SCHEMA.test(value)) {
      return statement;
    }
    const isTable = name.endsWith('Endpoints');
    deferred.set(
      name,
      isTable
        ? value.replace(ENDPOINT_PART, (_, part, schema, comma) => `    ${getter(part, schema)}${comma}\n`)
        : value,
    );
    return '';
  });
  const getters = [...deferred].map(([name, value]) => getter(name, value));
  const source = rest.replace(/^("use strict";\n)?/, () => `const $deferred = { ${getters.join(',\n')} };\n`);
  const define = Object.fromEntries([...deferred.keys()].map((name) => [name, `$deferred.${name}`]));
  return (await transform(source, { define, sourcefile: path.replace(/\.ts$/, '.js') })).code;
}
