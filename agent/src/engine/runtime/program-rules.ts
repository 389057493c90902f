export interface ProgramFacts {
  readonly path: string;
  /** The output of `--version`. Empty if the program cannot run. */
  readonly said: string;
  /** The error if it cannot run. */
  readonly failure?: string;
}

export type ProgramName = 'crun' | 'runc' | 'conmon' | 'nft';

/** The required programs that are installed. */
export interface HostPrograms {
  readonly programs: Readonly<Partial<Record<ProgramName, ProgramFacts>>>;
}

/**
 * The features of an OCI runtime, derived from its version output. An unrecognized version gets no optional features.
 */
export interface RuntimeAbilities {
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
const OLDEST: readonly (readonly [ProgramName, string, string])[] = [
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
export function versionText({ said }: ProgramFacts): string {
  const line = said.split('\n')[0] ?? '';
  return /(\d+\.\S+)/.exec(line)?.[1] ?? line;
}

/** Whether a program has at least this version. Undefined if its version is unknown. */
export function isAtLeast(facts: ProgramFacts, version: string): boolean | undefined {
  const own = /^(\d+)\.(\d+)(?:\.(\d+))?/.exec(versionText(facts));
  if (own === null) {
    return undefined;
  }
  const wanted = version.split('.').map(Number);
  for (const index of [0, 1, 2]) {
    const difference = Number(own[index + 1] ?? 0) - (wanted[index] ?? 0);
    if (difference !== 0) {
      return difference > 0;
    }
  }
  return true;
}

/** Whether conmon ends an unfinished log line with an empty record when the container exits. */
export function closesLinesAtExit(conmon: ProgramFacts | undefined): boolean {
  return conmon !== undefined && isAtLeast(conmon, '2.2.1') === true;
}

export function abilitiesOf(name: 'crun' | 'runc', facts: ProgramFacts): RuntimeAbilities {
  const isCrun = name === 'crun';
  return {
    hasSeccomp: isCrun
      ? !/^\+[A-Z]/m.test(facts.said) || /\+SECCOMP\b/.test(facts.said)
      : isAtLeast(facts, '1.0') !== true || /^libseccomp:/m.test(facts.said),
    takesCompiledFilter: isCrun && isAtLeast(facts, '0.18') === true,
    protectsSubmounts: isAtLeast(facts, isCrun ? '1.4' : '1.1') === true,
    readsIdMap: !isCrun && isAtLeast(facts, '1.1.11') === true,
  };
}

/** Returns one warning for each missing, broken or outdated program, with its consequence and remedy. */
export function programFaults(host: HostPrograms): readonly string[] {
  const { programs } = host;
  const faults: string[] = [];
  if (programs.nft === undefined) {
    faults.push('nft is not installed, so containers have no networking: apt install nftables');
  }
  for (const [name, oldest, loss] of OLDEST) {
    const facts = programs[name];
    if (facts?.failure !== undefined) {
      faults.push(`cannot run ${facts.path} (${facts.failure}): apt install --reinstall ${PACKAGES[name]}`);
    } else if (facts !== undefined && isAtLeast(facts, oldest) === false) {
      const own = versionText(facts);
      faults.push(`${name} ${own} is too old, so ${loss}: install ${PACKAGES[name]} ${oldest} or later`);
    }
  }
  for (const name of ['crun', 'runc'] as const) {
    const facts = programs[name];
    if (facts !== undefined && facts.failure === undefined && !abilitiesOf(name, facts).hasSeccomp) {
      faults.push(
        `${facts.path} has no seccomp support, so it can only run containers with --security-opt seccomp=unconfined: ` +
          `apt install ${name}`,
      );
    }
  }
  return faults;
}
