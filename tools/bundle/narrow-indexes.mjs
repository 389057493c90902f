// esbuild makes the importer of an index file load everything that the index re-exports, which defeats code splitting.
// This plugin gives each importer an index with only the statements that export its names.
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';

const RE_EXPORT = /^export \{([^}]*)\} from '[^']+';$/gm;
const NAMED_IMPORT = /^(?:import|export) \{([^}]*)\} from '([^']+)';$/gm;

/** Returns the names in `a, type B, c as d` without the types. `side` selects the name before or after `as`. */
const valueNames = (list, side) =>
  list
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '' && !item.startsWith('type '))
    .map((item) => item.split(' as ').at(side));

function narrowIndex(path, importer, specifier) {
  const names = [...readFileSync(importer, 'utf8').matchAll(NAMED_IMPORT)]
    .filter(([, , from]) => from === specifier)
    .flatMap(([, list]) => valueNames(list, 0));
  const statements = [...readFileSync(path, 'utf8').matchAll(RE_EXPORT)];
  const needed = names.map((name) => statements.find(([, list]) => valueNames(list, -1).includes(name))?.[0]);
  // Any other form of import or export uses the complete index.
  return names.length === 0 || needed.includes(undefined) ? undefined : [...new Set(needed)].join('\n');
}

export const narrowIndexes = {
  name: 'narrow-indexes',
  setup({ onResolve, onLoad, resolve }) {
    onResolve({ filter: /^@skep\/|\/index\.ts$/, namespace: 'file' }, async (args) => {
      const { path: specifier, importer, kind, resolveDir } = args;
      if (kind !== 'import-statement' || !importer.endsWith('.ts')) {
        return undefined;
      }
      // Without a namespace, the call does not return to this callback.
      const { path } = await resolve(specifier, { kind, resolveDir });
      const contents = path.endsWith('/index.ts') ? narrowIndex(path, importer, specifier) : undefined;
      const pluginData = { contents, resolveDir: dirname(path), loader: 'ts' };
      return contents && { path: `${importer} ${specifier}`, namespace: 'index', pluginData };
    });
    onLoad({ filter: /./, namespace: 'index' }, ({ pluginData }) => pluginData);
  },
};
