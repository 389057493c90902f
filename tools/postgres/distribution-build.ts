import { copyFileSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { isGlibc } from '../conda/needed-files.ts';
import { POSTGRES_MODULES, POSTGRES_PROGRAMS } from '../conda/programs.ts';
import { output } from '../package/command.ts';

/** The C library comes from the host. Only JIT compilation and Debian's cluster scripts use the others. */
const UNUSED_LIBRARIES = /^lib(?:c6|c-|llvm|z3|perl)|-perl$/;

/**
 * Writes the PostgreSQL of this Debian or Ubuntu release to `<destination>/<major>`. The packages are only unpacked:
 * installing them would start a server on port 5432, or upgrade the host's own. It does not require root.
 */
export function stageDistributionBuild(destination: string): void {
  const scratch = mkdtempSync(join(tmpdir(), 'skep-postgres-'));
  try {
    const major = downloadWithCurrentLists(scratch);
    for (const archive of globSync('*.deb', { cwd: scratch })) {
      output(['dpkg', '-x', archive, 'tree'], { cwd: scratch });
    }
    stage(join(scratch, 'tree'), join(destination, major), major);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Returns the libraries that the server needs and the host lacks, given the output of `apt-get --simulate install`. */
export function missingLibraries(simulation: string): string[] {
  return (simulation.match(/(?<=^Inst )lib\S+/gm) ?? []).filter((name) => !UNUSED_LIBRARIES.test(name));
}

/** Tries the host's package lists first. If they are missing or outdated, it downloads private ones. */
function downloadWithCurrentLists(folder: string): string {
  try {
    return download(folder, []);
  } catch {
    mkdirSync(join(folder, 'lists/partial'), { recursive: true });
    const options = ['-o', `Dir::State::Lists=${folder}/lists`];
    output(['apt-get', ...aptOptions(folder), ...options, 'update']);
    return download(folder, options);
  }
}

/** Container images disable apt's cache, so that every call would parse the lists again. */
const aptOptions = (folder: string): string[] =>
  [`Dir::Cache=${folder}`, 'Dir::Cache::pkgcache=pkgcache.bin', 'APT::Sandbox::User=root'].flatMap(
    (option) => ['-o', option],
  );

/** @returns the major version */
function download(folder: string, options: readonly string[]): string {
  const apt = (program: string, ...args: readonly string[]): string =>
    output([program, ...aptOptions(folder), ...options, ...args], { cwd: folder });
  const major = /Depends: postgresql-(\d+)/.exec(apt('apt-cache', 'depends', 'postgresql'))?.[1];
  if (major === undefined) {
    throw new Error('apt does not have the package postgresql');
  }
  const server = `postgresql-${major}`;
  const simulation = apt('apt-get', '--simulate', '--no-install-recommends', 'install', server);
  apt('apt-get', 'download', server, ...missingLibraries(simulation));
  return major;
}

/** Keeps Debian's layout, in which the programs find their data, and adds launchers in `bin`. */
function stage(tree: string, root: string, major: string): void {
  const home = `usr/lib/postgresql/${major}`;
  const programs = POSTGRES_PROGRAMS.map((name) => `${home}/bin/${name}`);
  const modules = POSTGRES_MODULES.map((name) => `${home}/lib/${name}`);
  mkdirSync(join(root, 'bin'), { recursive: true });
  mkdirSync(join(root, 'lib'));
  output(['cp', '-RL', '--parents', ...programs, ...modules, `usr/share/postgresql/${major}`, root], {
    cwd: tree,
  });
  rmSync(join(root, `usr/share/postgresql/${major}/man`), { recursive: true, force: true });
  // The host's libraries are copied too, because the tests also run the result in a virtual machine.
  const searchPath = globSync('{usr/,}lib/*-linux-gnu', { cwd: tree }).map((path) => join(tree, path));
  const linked = output(['ldd', ...programs], { cwd: tree, env: { LD_LIBRARY_PATH: searchPath.join(':') } });
  for (const [, soname = '', path = ''] of linked.matchAll(/^\t(\S+) => (\/.+) \(0x/gm)) {
    if (!isGlibc(soname)) {
      copyFileSync(path, join(root, 'lib', soname));
    }
  }
  for (const name of POSTGRES_PROGRAMS) {
    const launcher = [
      '#!/bin/sh',
      'root=$(CDPATH= cd -- "${0%/*}/.." && pwd)',
      `LD_LIBRARY_PATH="$root/lib" exec "$root/${home}/bin/${name}" "$@"`,
    ];
    writeFileSync(join(root, 'bin', name), `${launcher.join('\n')}\n`, { mode: 0o755 });
    output([join(root, 'bin', name), '--version']);
  }
}
