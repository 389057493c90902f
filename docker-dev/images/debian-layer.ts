import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';

import { CACHE, withApt } from '../clients/debian-clients.ts';

export interface LayerRecipe {
  /** Packages of Debian 12. The libraries that they depend on are added. */
  readonly packages: readonly string[];
  /** Prefixes of library packages that no program of the layer loads. They are not downloaded. */
  readonly unusedLibraries: readonly string[];
  /** Executables and modules. The layer also gets their shared libraries. */
  readonly programs: readonly string[];
  /** Other files and directories. */
  readonly files: readonly string[];
  /** Patterns of tar's `--exclude`. */
  readonly excluded: readonly string[];
}

/** The layer's shell, and the tools of `pack`. */
const BASE_PACKAGES = ['busybox-static', 'libc-bin', 'tar'];

/**
 * Returns the path of a root filesystem for `docker import`, with `/bin/busybox` and programs from Debian's packages. It
 * is cached until the recipe changes. The packages are only unpacked, which is much faster than installing them.
 */
export function debianLayer(recipe: LayerRecipe): string {
  const digest = createHash('sha256').update(JSON.stringify(recipe)).digest('hex').slice(0, 16);
  const path = join(CACHE, `layer-${digest}.tar`);
  if (existsSync(path)) {
    return path;
  }
  withApt(['bookworm'], ['Dir::State::status=/dev/null'], (apt, folder) => {
    const packages = [...BASE_PACKAGES, ...recipe.packages];
    const plan = apt(folder, 'install', '--simulate', '--no-install-recommends', ...packages);
    const libraries = (plan.match(/(?<=^Inst )(?:lib|zlib)\S+/gm) ?? []).filter(
      (name) => !recipe.unusedLibraries.some((prefix) => name.startsWith(prefix)),
    );
    const [downloads, root] = [join(folder, 'downloads'), join(folder, 'root')];
    mkdirSync(downloads);
    const wanted = new Set([...packages, ...libraries]);
    apt(downloads, 'download', ...wanted);
    const archives = readdirSync(downloads);
    if (archives.length < wanted.size) {
      throw new Error(
        'failed to download packages from the Debian mirror; check that "apt-get update" works',
      );
    }
    for (const archive of archives) {
      execFileSync('dpkg', ['-x', join(downloads, archive), root]);
    }
    pack(root, recipe);
    renameSync(join(root, 'layer.tar'), path);
  });
  return path;
}

/** Writes `/layer.tar` in `root`. It runs in a chroot, so that no library or link resolves to a file of the host. */
function pack(root: string, { programs, files, excluded }: LayerRecipe): void {
  const inRoot = (...argv: readonly string[]): string =>
    execFileSync('chroot', [root, ...argv], { encoding: 'utf8' });
  const libraries = programs.flatMap(
    (program) => inRoot('/usr/bin/ld.so', '--list', program).match(/\/\S+(?= \(0x| =>)/g) ?? [],
  );
  const paths = new Set(['/bin/busybox', ...programs, ...libraries, ...files]);
  inRoot(
    ...['/bin/tar', '--dereference', '--hard-dereference', '-cf', '/layer.tar'],
    ...excluded.map((pattern) => `--exclude=${pattern}`),
    ...[...paths].map((path) => path.slice(1)),
  );
}
