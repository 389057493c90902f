import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { tryParseJson } from '@skep/kernel';

import type { Advisory, Scanner } from './scan.ts';

const TIMEOUT_MS = 300_000;

interface NpmReport {
  readonly message?: string;
  readonly vulnerabilities?: Readonly<
    Record<string, { readonly nodes: readonly string[]; readonly via: readonly (string | NpmAdvisory)[] }>
  >;
}

interface NpmAdvisory {
  readonly severity: string;
  readonly title: string;
  readonly range: string;
}

interface GrypeReport {
  readonly matches?: readonly {
    readonly artifact: { readonly purl: string };
    readonly vulnerability: { readonly id: string; readonly severity: string };
  }[];
}

/** Sends the npm packages to the advisory endpoint of the configured registry. */
export const npmAudit = (env: NodeJS.ProcessEnv): Scanner => ({
  name: 'npm audit',
  covers: ({ purl }) => purl.startsWith('pkg:npm/'),
  canary: { type: 'library', name: 'minimist', version: '0.0.8', purl: 'pkg:npm/minimist@0.0.8' },
  async query(components): Promise<Advisory[]> {
    // Aliases, because the SBOM can have several versions of a package.
    const aliased = components.map((component, index) => ({ ...component, alias: `c${String(index)}` }));
    const root = {
      dependencies: Object.fromEntries(
        aliased.map(({ alias, name, version }) => [alias, `npm:${name}@${version}`]),
      ),
    };
    const locked = aliased.map(
      ({ alias, name, version }) => [`node_modules/${alias}`, { name, version }] as const,
    );
    const files = {
      'package.json': root,
      'package-lock.json': { lockfileVersion: 3, packages: { '': root, ...Object.fromEntries(locked) } },
    };
    const { json, problem } = await runWith(files, ['npm', 'audit', '--json', '--package-lock-only'], env);
    const { vulnerabilities, message = problem } = (json ?? {}) as NpmReport;
    if (vulnerabilities === undefined) {
      throw new Error(message);
    }
    return Object.values(vulnerabilities).flatMap(({ nodes, via }) =>
      aliased
        .filter(({ alias }) => nodes.includes(`node_modules/${alias}`))
        .flatMap(({ purl }) =>
          via
            .filter((each) => typeof each !== 'string')
            .map(({ severity, title, range }) => ({ purl, severity, title: `${title} (${range})` })),
        ),
    );
  },
});

/** Looks up the components with a CPE in grype's local database, which `grype db update` downloads. */
export const grype = (env: NodeJS.ProcessEnv): Scanner => ({
  name: 'grype',
  covers: ({ cpe }) => cpe !== undefined,
  canary: {
    type: 'library',
    name: 'openssl',
    version: '3.0.0',
    purl: 'pkg:conda/openssl@3.0.0',
    cpe: 'cpe:2.3:a:openssl:openssl:3.0.0:*:*:*:*:*:*:*',
  },
  async query(components): Promise<Advisory[]> {
    const { json, problem } = await runWith(
      { 'sbom.json': { bomFormat: 'CycloneDX', specVersion: '1.6', version: 1, components } },
      ['grype', 'sbom:sbom.json', '--output', 'json'],
      { ...env, GRYPE_DB_AUTO_UPDATE: 'false', GRYPE_CHECK_FOR_APP_UPDATE: 'false' },
    );
    const { matches } = (json ?? {}) as GrypeReport;
    if (matches === undefined) {
      throw new Error(problem);
    }
    return matches.map(({ artifact: { purl }, vulnerability: { id, severity } }) => ({
      purl,
      severity,
      title: id,
    }));
  },
});

/** Runs a program in a temporary directory with JSON files. The exit code is ignored, because findings set it too. */
async function runWith(
  files: Readonly<Record<string, unknown>>,
  [program = '', ...args]: readonly string[],
  env: NodeJS.ProcessEnv,
): Promise<{ readonly json: unknown; readonly problem: string }> {
  const cwd = mkdtempSync(join(tmpdir(), 'skep-advisories-'));
  try {
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(cwd, name), JSON.stringify(content));
    }
    return await new Promise((resolve) => {
      execFile(
        program,
        args,
        { cwd, env, timeout: TIMEOUT_MS, maxBuffer: Infinity },
        (error, stdout, stderr) => {
          const output = stderr.trim() === '' ? `${program} printed no report` : stderr.trim();
          resolve({
            json: tryParseJson(stdout),
            problem: error?.code === 'ENOENT' ? `${program} is not installed` : output,
          });
        },
      );
    });
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
