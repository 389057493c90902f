/** Parts with less JSON than this are repeated. */
const SHARED_LENGTH_MIN = 60;

let source;

/** Returns a module with the results of `outlineOf`. Each part that operations share is a function. */
async function outlinesSource(path) {
  const [{ outlineOf }, { ENDPOINTS }] = await Promise.all([import(path), import('@skep/contract')]);
  const parts = new Map();
  function expressionOf(value) {
    if (typeof value !== 'object' || value === null) {
      return JSON.stringify(value);
    }
    const text = Array.isArray(value)
      ? `[${value.map(expressionOf)}]`
      : `{${Object.entries(value).map(([key, item]) => `${/^[a-z]\w*$/i.test(key) ? key : JSON.stringify(key)}:${expressionOf(item)}`)}}`;
    if (text.length < SHARED_LENGTH_MIN) {
      return text;
    }
    parts.set(text, parts.get(text) ?? parts.size);
    return `part(${parts.get(text)})`;
  }
  const operations = Object.keys(ENDPOINTS).map(
    (name) => `${name}: () => (${expressionOf(outlineOf(name))})`,
  );
  return `
    const PARTS = [${[...parts.keys()].map((text) => `() => (${text})`)}];
    const OPERATIONS = { ${operations} };
    const built = [];
    const part = (index) => (built[index] ??= PARTS[index]());
    export const outlineOf = (operation) => OPERATIONS[operation]();`;
}

/** Replaces libs/contract/src/outline.ts with its results, so that a REST client needs no schemas. */
export const precomputedOutlines = {
  name: 'precomputed-outlines',
  setup: ({ onLoad }) =>
    onLoad({ filter: /libs\/contract\/src\/outline\.ts$/ }, async ({ path }) => ({
      contents: await (source ??= outlinesSource(path)),
    })),
};
