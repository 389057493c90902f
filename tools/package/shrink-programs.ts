import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

import type { Architecture } from './architecture.ts';
import { hasProgram, output } from './command.ts';
import { icuAssembly, trimIcuData } from './icu-data.ts';
import { filesBelow } from './staged-files.ts';

/** Strips debug symbols and PostgreSQL's ICU locale data. Another architecture needs cross binutils. */
export function shrinkPrograms(
  root: string,
  architecture: Architecture,
  scratch: string,
  log: (line: string) => void,
): void {
  const triplet = `${architecture.machine}-linux-gnu`;
  const [prefix, from] =
    architecture.npm === process.arch
      ? ['', 'binutils']
      : [`${triplet}-`, `binutils-${triplet.replace('_', '-')}`];
  if (!hasProgram(`${prefix}strip`)) {
    log(`  Node and PostgreSQL are larger because ${prefix}strip is not installed (Debian package ${from})`);
    return;
  }
  const programs = filesBelow(root)
    .filter(({ path }) => /^bin\/node$|^lib\/|^postgres\/\d+\/(?:bin|lib)\//.test(path))
    .map(({ path }) => join(root, path));
  output([`${prefix}strip`, ...programs]);
  // Node needs the locales of its own copy.
  for (const library of programs.filter((path) => /\/postgres\/\d+\/lib\/libicudata\.so\.\d+$/.test(path))) {
    const name = basename(library);
    mkdirSync(scratch, { recursive: true });
    writeFileSync(join(scratch, 'icu.dat'), trimIcuData(readFileSync(library)));
    writeFileSync(join(scratch, 'icu.s'), icuAssembly(name, 'icu.dat'));
    output([`${prefix}as`, '-o', 'icu.o', 'icu.s'], { cwd: scratch });
    output([`${prefix}ld`, '-shared', '-s', '-soname', name, '-o', library, 'icu.o'], { cwd: scratch });
  }
}
