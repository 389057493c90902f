/** A program as it is on this host. */
export interface ProgramFacts {
  readonly path: string;
  /** All that `--version` prints; empty when the program cannot be run. */
  readonly said: string;
  /** Why it cannot be run. */
  readonly failure?: string;
}

export type ProgramName = 'crun' | 'runc' | 'conmon' | 'nft';

/** The programs that the agent relies on, as far as they are there. */
export interface HostPrograms {
  readonly programs: Readonly<Partial<Record<ProgramName, ProgramFacts>>>;
}

/** What an OCI runtime of one version can do. What cannot be read out of its words it is not trusted with. */
export interface RuntimeAbilities {
  /** Filters system calls at all. Who says nothing of it is believed: see `requireFilter`. */
  readonly hasSeccomp: boolean;
  /** Takes a compiled filter by annotation. A `crun` that does not know the annotation starts without any filter. */
  readonly takesCompiledFilter: boolean;
  /** Knows the mount option `rro`. One that does not leaves the mount writable. */
  readonly protectsSubmounts: boolean;
  /** Reads the map of a user namespace that it joins, and objects to being told it as well. */
  readonly readsIdMap: boolean;
}

/** The oldest version that does what the agent asks for, and what fails with an older one. */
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

/** `crun version 1.8.1` -> `1.8.1`; the words themselves where there is no number. */
export function versionText({ said }: ProgramFacts): string {
  const line = said.split('\n')[0] ?? '';
  return /(\d+\.\S+)/.exec(line)?.[1] ?? line;
}

/** Whether a program is of a version or a later one; undefined when it does not tell. */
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

/** One sentence for each thing that is missing or too old: what does not work, and how to get it. */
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
