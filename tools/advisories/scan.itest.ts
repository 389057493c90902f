import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

import { describe, expect, onTestFinished, test } from 'vitest';

import { scan, type SbomComponent, type Verdict } from './scan.ts';
import { grype, npmAudit } from './scanners.ts';

const npm = (name: string, version: string): SbomComponent => ({
  type: 'library',
  name,
  version,
  purl: `pkg:npm/${name}@${version}`,
});
const NODE = {
  ...npm('nodejs', '24.1.0'),
  purl: 'pkg:conda/nodejs@24.1.0',
  cpe: 'cpe:2.3:a:nodejs:node.js:24.1.0',
};
const COMPONENTS = [npm('@scope/one', '1.0.0'), npm('two', '1.0.0'), npm('two', '2.0.0'), NODE];

function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'skep-scan-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

describe('npm audit', () => {
  const advisory = (id: number, severity: string, range: string): object[] => [
    { id, severity, title: 'planted', vulnerable_versions: range },
  ];
  const CANARY = { minimist: advisory(1, 'critical', '<0.2.1') };
  let requested: unknown;

  async function audit(status: number, body: object): Promise<Verdict> {
    const registry = createServer((request, response) => {
      void buffer(request).then((bytes) => {
        const isAudit = request.url === '/-/npm/v1/security/advisories/bulk';
        requested = isAudit ? JSON.parse(gunzipSync(bytes).toString()) : requested;
        response.writeHead(isAudit ? status : 404).end(JSON.stringify(isAudit ? body : {}));
      });
    });
    await once(registry.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void registry.close());
    const env = {
      PATH: process.env['PATH'],
      HOME: temporaryDirectory(),
      npm_config_registry: `http://127.0.0.1:${String((registry.address() as AddressInfo).port)}`,
      npm_config_noproxy: '127.0.0.1',
      npm_config_update_notifier: 'false',
    };
    return scan(npmAudit(env), COMPONENTS);
  }

  test('passes after the registry has checked every version', async () => {
    expect(await audit(200, CANARY)).toEqual({
      status: 'passed',
      lines: ['npm audit: 3 components checked, 0 advisories'],
    });
    expect(requested).toEqual({ '@scope/one': ['1.0.0'], two: ['1.0.0', '2.0.0'], minimist: ['0.0.8'] });
  });

  test.each([
    ['high', 'failed'],
    ['low', 'passed'],
  ])('an advisory of the severity %s is listed, and the scan has %s', async (severity, status) => {
    const verdict = await audit(200, { ...CANARY, two: advisory(2, severity, '<2.0.0') });
    expect(verdict.status).toBe(status);
    expect(verdict.lines.slice(1)).toEqual([`  pkg:npm/two@1.0.0: ${severity}: planted (<2.0.0)`]);
  });

  test.each([
    ['rejects the request', 404, /NOT checked: .*404/],
    ['has an empty database', 200, /NOT checked: the database has no advisory/],
  ])('is skipped if the registry %s', async (_name, code, reason) => {
    const { status, lines } = await audit(code, {});
    expect(status).toBe('skipped');
    expect(lines.join()).toMatch(reason);
  });
});

describe('grype', () => {
  function run(script: string | undefined, components = COMPONENTS): Promise<Verdict> {
    const PATH = temporaryDirectory();
    if (script !== undefined) {
      writeFileSync(join(PATH, 'grype'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    }
    return scan(grype({ PATH }), components);
  }
  const reports = (...purls: readonly string[]): string => {
    const matches = purls.map((purl) => ({
      artifact: { purl },
      vulnerability: { id: 'X-1', severity: 'High' },
    }));
    return `echo '${JSON.stringify({ matches })}'`;
  };
  const CANARY = grype({}).canary.purl;

  test.each([
    ['passed', reports(CANARY), '1 components checked, 0 advisories'],
    ['failed', reports(CANARY, NODE.purl), `${NODE.purl}: High: X-1`],
    ['skipped', reports(), 'the database has no advisory'],
    ['skipped', 'echo database does not exist >&2; exit 1', 'database does not exist'],
    ['skipped', undefined, 'grype is not installed'],
  ])('has %s with the program "%s"', async (expected, script, text) => {
    const { status, lines } = await run(script);
    expect(status).toBe(expected);
    expect(lines.join()).toContain(text);
  });

  test('fails for an SBOM without components', async () => {
    expect((await run(reports(CANARY), [])).status).toBe('failed');
  });
});
