/** A bundled npm package and its license. */
export interface UsedPackage {
  readonly name: string;
  readonly version: string;
  readonly license: string;
  /** Empty if the package has no license file. */
  readonly text: string;
}

/** The relevant fields of a package-lock.json entry. */
export interface LockedPackage {
  readonly version?: string;
  readonly integrity?: string;
  /** For a link, the workspace directory that it points to. */
  readonly resolved?: string;
  readonly link?: boolean;
  readonly dependencies?: Readonly<Record<string, string>>;
}

/** Returns the directories of the packages that contain `files`. For nested packages, the innermost counts. */
export function packageFolders(files: readonly string[]): string[] {
  const folders = files.map((file) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(file)?.[0]);
  return [...new Set(folders.filter((folder) => folder !== undefined))].toSorted();
}

/** Returns the transitive dependencies of `from`. Workspace packages are traversed but not listed. */
export function dependenciesOf(
  packages: Readonly<Record<string, LockedPackage | undefined>>,
  from: string,
): string[] {
  const found = new Set<string>();
  const directOf = (path: string): string[] => {
    const { link = false, resolved = '', dependencies = {} } = packages[path] ?? {};
    return link ? directOf(resolved) : Object.keys(dependencies);
  };
  const queue = directOf(from);
  for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
    if (!found.has(name)) {
      found.add(name);
      queue.push(...directOf(`node_modules/${name}`));
    }
  }
  return [...found].filter((name) => !name.startsWith('@skep/')).toSorted();
}

/** Returns the combined notice. Packages with an identical license text share a section. */
export function licenseText(packages: readonly UsedPackage[]): string {
  const byText = new Map<string, string[]>();
  for (const { name, version, license, text } of packages) {
    const body = text.trim() === '' ? `License: ${license}` : text.trim();
    byText.set(body, [...(byText.get(body) ?? []), `${name} ${version} (${license})`]);
  }
  return [...byText]
    .map(([body, names]) => `${[...new Set(names)].toSorted().join('\n')}\n\n${body}\n`)
    .toSorted()
    .join(`\n${'-'.repeat(80)}\n\n`);
}
