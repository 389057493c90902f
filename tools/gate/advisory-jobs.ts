import type { Job } from './job.ts';

const PACKAGE_OPTIONS = ['--no-build', '--only=npm', '--quick', '--version=0.0.0', '--out=.cache/sbom'];
const SBOM = `.cache/sbom/skep-0.0.0-linux-${process.arch}.cdx.json`;
const COMMON = { step: 'advisories', load: 'normal', inputs: [] } as const;

/** Build a package, and scan its SBOM. */
export const ADVISORY_JOBS: readonly Job[] = [
  {
    ...COMMON,
    id: 'sbom',
    runner: { kind: 'command', argv: [process.execPath, 'tools/package.mjs', ...PACKAGE_OPTIONS] },
    needs: ['programs'],
  },
  {
    ...COMMON,
    id: 'sbom-scan',
    runner: { kind: 'counting', argv: [process.execPath, 'tools/advisories/main.ts', SBOM] },
    needs: ['sbom'],
  },
];
