import { isVersionAtLeast } from '@skep/io/program-version';

export interface InstalledProgram {
  readonly path: string;
  /** The output of `--version`. Empty if the program cannot run. */
  readonly versionOutput: string;
  /** The error if it cannot run. */
  readonly failure?: string;
}

export type ProgramName = 'crun' | 'runc' | 'conmon' | 'nft';

/** The required programs that are installed. */
export interface HostPrograms {
  readonly programs: Readonly<Partial<Record<ProgramName, InstalledProgram>>>;
}

/**
 * The features of an OCI runtime, derived from its version output. An unrecognized version gets no optional features.
 */
export interface RuntimeFeatures {
  /** Supports seccomp. Assumed unless the output shows otherwise; `requireFilter` verifies it. */
  readonly hasSeccomp: boolean;
  /** Accepts a compiled filter by annotation. A crun that ignores the annotation would start without any filter. */
  readonly takesCompiledFilter: boolean;
  /** Supports the mount option `rro`. A runtime that ignores it leaves the mount writable. */
  readonly protectsSubmounts: boolean;
  /** Reads the ID mapping of a user namespace that it joins, and warns if the spec also has one. */
  readonly readsIdMap: boolean;
}

/** The minimum version of each program, and the consequence of an older one. */
const MINIMUM_VERSIONS: readonly (readonly [ProgramName, string, string])[] = [
  ['crun', '0.17', 'containers may not start'],
  ['runc', '1.0.0', 'containers may not start'],
  ['conmon', '2.0.23', 'containers do not start'],
  ['nft', '1.0.2', 'containers have no networking'],
];

const PACKAGES: Readonly<Record<ProgramName, string>> = {
  crun: 'crun',
  runc: 'runc',
  conmon: 'conmon',
  nft: 'nftables',
};

/** Extracts `1.8.1` from `crun version 1.8.1`. Returns the first line if it has no version number. */
export function versionText({ versionOutput }: InstalledProgram): string {
  const line = versionOutput.split('\n')[0] ?? '';
  return /(\d+\.\S+)/.exec(line)?.[1] ?? line;
}

/** Whether a program has at least this version. Undefined if its version is unknown. */
export function isAtLeast(program: InstalledProgram, version: string): boolean | undefined {
  return isVersionAtLeast(versionText(program), version);
}

/** Whether conmon ends an unfinished log line with an empty record when the container exits. */
export function closesLinesAtExit(conmon: InstalledProgram | undefined): boolean {
  return conmon !== undefined && isAtLeast(conmon, '2.2.1') === true;
}

export function runtimeFeatures(name: 'crun' | 'runc', program: InstalledProgram): RuntimeFeatures {
  const isCrun = name === 'crun';
  return {
    hasSeccomp: isCrun
      ? !/^\+[A-Z]/m.test(program.versionOutput) || /\+SECCOMP\b/.test(program.versionOutput)
      : isAtLeast(program, '1.0') !== true || /^libseccomp:/m.test(program.versionOutput),
    takesCompiledFilter: isCrun && isAtLeast(program, '0.18') === true,
    protectsSubmounts: isAtLeast(program, isCrun ? '1.4' : '1.1') === true,
    readsIdMap: !isCrun && isAtLeast(program, '1.1.11') === true,
  };
}

/** Returns one warning for each missing, broken or outdated program, with its consequence and remedy. */
export function programWarnings(host: HostPrograms): readonly string[] {
  const { programs } = host;
  const warnings: string[] = [];
  if (programs.nft === undefined) {
    warnings.push('nft is not installed, so containers have no networking: apt install nftables');
  }
  for (const [name, oldest, consequence] of MINIMUM_VERSIONS) {
    const program = programs[name];
    if (program?.failure !== undefined) {
      warnings.push(
        `cannot run ${program.path} (${program.failure}): apt install --reinstall ${PACKAGES[name]}`,
      );
    } else if (program !== undefined && isAtLeast(program, oldest) === false) {
      const actual = versionText(program);
      warnings.push(
        `${name} ${actual} is too old, so ${consequence}: install ${PACKAGES[name]} ${oldest} or later`,
      );
    }
  }
  for (const name of ['crun', 'runc'] as const) {
    const program = programs[name];
    if (
      program !== undefined &&
      program.failure === undefined &&
      !runtimeFeatures(name, program).hasSeccomp
    ) {
      warnings.push(
        `${program.path} has no seccomp support, so it can only run containers with --security-opt seccomp=unconfined: ` +
          `apt install ${name}`,
      );
    }
  }
  return warnings;
}
