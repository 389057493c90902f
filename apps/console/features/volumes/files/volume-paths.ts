/** Joins an absolute directory path in a volume with a name. */
export function joinPath(folder: string, name: string): string {
  return folder === '/' ? `/${name}` : `${folder}/${name}`;
}

/** Returns the breadcrumbs of a path, starting at the root. */
export function breadcrumbsOf(path: string): readonly { readonly name: string; readonly path: string }[] {
  const names = path.split('/').filter((name) => name !== '');
  return [
    { name: '/', path: '/' },
    ...names.map((name, at) => ({ name, path: `/${names.slice(0, at + 1).join('/')}` })),
  ];
}

const LETTERS = ['r', 'w', 'x'] as const;

/** Formats permission bits like `ls`. */
export function formatMode(mode: number): string {
  return [8, 7, 6, 5, 4, 3, 2, 1, 0]
    .map((bit, at) => (((mode >> bit) & 1) === 1 ? (LETTERS[at % 3] ?? '-') : '-'))
    .join('');
}
