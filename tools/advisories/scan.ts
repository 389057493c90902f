import { errorMessage } from '@skep/kernel';

/** The fields of a CycloneDX component that the scanners read. */
export interface SbomComponent {
  readonly type: string;
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly cpe?: string;
}

export interface Advisory {
  /** Of the affected component. */
  readonly purl: string;
  readonly severity: string;
  readonly title: string;
}

/** A program with a database of advisories. */
export interface Scanner {
  readonly name: string;
  readonly covers: (component: SbomComponent) => boolean;
  /** An old version with well-known vulnerabilities. A database that has no advisory for it is empty. */
  readonly canary: SbomComponent;
  /** @throws Error if the program or its database is unavailable. */
  readonly query: (components: readonly SbomComponent[]) => Promise<readonly Advisory[]>;
}

export interface Verdict {
  readonly status: 'passed' | 'failed' | 'skipped';
  readonly lines: readonly string[];
}

/** Advisories of these severities are listed, but do not fail the scan. */
const MINOR = ['info', 'negligible', 'low'];

/** Passes only if the database has proved that it knows advisories, and has no serious one for the components. */
export async function scan(scanner: Scanner, all: readonly SbomComponent[]): Promise<Verdict> {
  const { name, canary } = scanner;
  const components = all.filter(scanner.covers);
  const count = `${String(components.length)} components`;
  if (components.length === 0) {
    return { status: 'failed', lines: [`${name}: the SBOM has no components to check`] };
  }
  const skipped = (reason: string): Verdict => ({
    status: 'skipped',
    lines: [`${name}: ${count} NOT checked: ${reason}`],
  });
  let advisories: readonly Advisory[];
  try {
    advisories = await scanner.query([...components, canary]);
  } catch (error: unknown) {
    return skipped(errorMessage(error));
  }
  const found = advisories.filter(({ purl }) => components.some((each) => each.purl === purl));
  const isSerious = found.some(({ severity }) => !MINOR.includes(severity.toLowerCase()));
  if (!isSerious && !advisories.some(({ purl }) => purl === canary.purl)) {
    return skipped(`the database has no advisory for the vulnerable ${canary.name} ${canary.version}`);
  }
  return {
    status: isSerious ? 'failed' : 'passed',
    lines: [
      `${name}: ${count} checked, ${String(found.length)} advisories`,
      ...found.map(({ purl, severity, title }) => `  ${purl}: ${severity}: ${title}`),
    ],
  };
}
