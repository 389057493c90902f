import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { UPLOAD_PART_BYTES, type Client, type UpgradeView } from '@skep/contract';
import { SwarmError } from '@skep/kernel';
import { afterAll, expect, test, vi } from 'vitest';

import { renderPlan } from './describe.ts';
import { followUpgrade } from './follow.ts';
import { sendPackage } from './send-package.ts';

const folder = mkdtempSync(join(tmpdir(), 'skep-send-'));

afterAll(() => {
  rmSync(folder, { recursive: true });
});

const PACKAGE = {
  digest: 'a'.repeat(64),
  sizeBytes: 1,
  kind: 'deb',
  architecture: 'amd64',
  version: '0.2.0',
} as const;

type Step = UpgradeView['nodes'][number]['step'];

function anUpgrade(state: UpgradeView['state'], steps: readonly Step[], failure?: string): UpgradeView {
  return {
    run: 'r1',
    state,
    startedAtMs: 0,
    createdAtMs: 0,
    updatedAtMs: 0,
    packages: [PACKAGE],
    parallel: 1,
    monitorMs: 10_000,
    timeoutMs: 0,
    skipped: [],
    nodes: steps.map((step, index) => ({
      nodeId: `n${String(index)}`,
      name: `host-${String(index)}`,
      package: PACKAGE.digest,
      step,
      sinceMs: 0,
      attempt: 0,
      version: '0.1.0',
      targetVersion: '0.2.0',
      ...(failure !== undefined && step === 'installing' ? { failure } : {}),
    })),
  };
}

/** Follows an upgrade through these poll results and returns the output. An error is a failed poll. */
async function followOutput(...polls: readonly (UpgradeView | SwarmError)[]): Promise<string[]> {
  const lines: string[] = [];
  const remaining = [...polls];
  const client = {
    call: () => {
      const next = remaining.shift();
      return next instanceof SwarmError ? Promise.reject(next) : Promise.resolve({ rev: 1, item: next });
    },
  } as unknown as Client;
  const line = {
    show: (text: string) => lines.push(text),
    end: (text: string) => lines.push(`${text}.`),
    clear: () => undefined,
  };
  await followUpgrade(client, { line, pollMs: 0, nowMs: () => 4_000 }).catch((error: unknown) => {
    lines.push(String(error));
  });
  return lines;
}

test('prints a line for each node, across a restart of the connected manager', async () => {
  const unavailable = new SwarmError('unavailable', 'cannot reach the manager');
  expect(
    await followOutput(
      anUpgrade('running', ['ready', 'fetching']),
      anUpgrade('running', ['installing', 'ready']),
      unavailable,
      anUpgrade('running', ['done', 'watching']),
      anUpgrade('done', ['done', 'done']),
    ),
  ).toEqual([
    'Upgrading 2 nodes to 0.2.0, one at a time: host-0, host-1.',
    'package downloaded on 1 of 2 nodes, nothing installed yet; waiting for host-1',
    'host-0: installing 0.2.0 (4s)',
    'host-0: upgraded to 0.2.0 (1 of 2).',
    'host-1: monitoring 0.2.0 (6s left)',
    'host-1: upgraded to 0.2.0 (2 of 2).',
    'Upgrade complete: 2 nodes run 0.2.0.',
  ]);
});

test.each([
  [15, /Upgrade complete/],
  [1, /cannot reach the manager\n.*swarm upgrade status/],
])('waits for a restarting manager for a step timeout of %d minutes', async (minutes, expected) => {
  let nowMs = 0;
  using _clock = vi.spyOn(performance, 'now').mockImplementation(() => (nowMs += 60_000));
  const output = await followOutput(
    { ...anUpgrade('running', ['installing']), timeoutMs: minutes * 60_000 },
    ...Array.from({ length: 5 }, () => new SwarmError('unavailable', 'cannot reach the manager')),
    anUpgrade('done', ['done']),
  );
  expect(output.at(-1)).toMatch(expected);
});

test('a manager that is still replaying its log after a restart does not end the wait', async () => {
  const current = [anUpgrade('running', ['installing']), anUpgrade('paused', ['installing'], 'dpkg: no')];
  // Its own state has no upgrade yet. Only a linearizable read waits for the rest of the log.
  const client = {
    call: (_: string, input?: { headers?: Record<string, string> }) =>
      Promise.resolve(
        input?.headers?.['x-skep-consistency'] === 'linearizable'
          ? { rev: 9, item: current.shift() }
          : { rev: 1 },
      ),
  } as unknown as Client;
  const line = { show: () => undefined, end: () => undefined, clear: () => undefined };
  await expect(followUpgrade(client, { line, pollMs: 0 })).rejects.toThrow('dpkg: no');
});

test('a stopped upgrade reports the node, the reason and the next steps', async () => {
  const [output = ''] = await followOutput(anUpgrade('paused', ['installing', 'ready'], 'dpkg: no'));
  expect(output).toMatch(
    /stopped at host-0: dpkg: no\n.*\n.*swarm upgrade resume\nTo downgrade.*\n.*swarm upgrade cancel$/,
  );
});

test("uploads a package in parts and resumes at the leader's offset", async () => {
  const path = join(folder, 'skep.deb');
  const data = Buffer.alloc(2 * UPLOAD_PART_BYTES + 5, 'x');
  writeFileSync(path, data);
  const offsets: number[] = [];
  const received = Buffer.alloc(data.length);
  const client = {
    call: (_: string, { params, body }: { params: object; body: { offset: number; data: string } }) => {
      offsets.push(body.offset);
      expect(params).toEqual({ digest: createHash('sha256').update(data).digest('hex') });
      const part = Buffer.from(body.data, 'base64');
      part.copy(received, body.offset);
      // An earlier attempt uploaded the first half.
      const end = body.offset === 0 ? UPLOAD_PART_BYTES + 5 : body.offset + part.length;
      return Promise.resolve(
        end < data.length ? { receivedBytes: end } : { receivedBytes: end, package: PACKAGE },
      );
    },
  } as unknown as Client;
  expect(await sendPackage(client, path, { show: () => undefined })).toEqual(PACKAGE);
  expect(offsets).toEqual([0, UPLOAD_PART_BYTES + 5]);
  await expect(sendPackage(client, join(folder, 'none'), { show: () => undefined })).rejects.toThrow(
    'cannot read',
  );
});

test('a plan shows the order, the skipped nodes and the blockers', () => {
  const node = { nodeId: 'n1', name: 'worker-1', version: '0.1.0' };
  expect(
    renderPlan({
      nodes: [
        { ...node, package: PACKAGE },
        { ...node, name: 'worker-2' },
      ],
      missing: [{ ...node, name: 'worker-3', reason: 'it is down' }],
      blockers: ['no'],
    }),
  ).toBe(
    [
      '  1. worker-1: 0.1.0 -> 0.2.0',
      '  2. worker-2: 0.1.0 (unchanged)',
      '  -  worker-3: not upgraded, it is down',
      'Use --skip-missing to upgrade without these nodes.',
      'The upgrade cannot start: no',
    ].join('\n'),
  );
});
