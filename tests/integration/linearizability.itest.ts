import { setTimeout as delay } from 'node:timers/promises';

import { expect, test } from 'vitest';

import { Prng } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { mustCall, waitUntil } from '@skep/lab';

import { byKey, check } from '../linearizability/checker.ts';
import { resolveInDoubtWrites } from '../linearizability/in-doubt-writes.ts';
import { RegisterClient, type RecordedOperation } from '../linearizability/register-client.ts';
import { registerModel, type RegisterInput } from '../linearizability/register.ts';
import { LabFixture } from './lab-fixture.ts';

/** Each round injects every kind of fault once. Rounds repeat for SKEP_LINEARIZABILITY_SECONDS; SKEP_SEED repeats a run. */
const SECONDS = Number(process.env['SKEP_LINEARIZABILITY_SECONDS'] ?? testSize({ gate: 0, soak: 120 }));
const FAULTS = ['crash', 'pause', 'partition', 'kill-manager', 'kill-agent'] as const;
/** A fault lasts longer than an election takes, and at most this much longer. */
const EXTRA_HOLD_MS = testSize({ gate: 1000, soak: 4000 });
/** Delay between two operations of a client. */
const PAUSE_MS = testSize({ gate: 40, soak: 0 });
const SEED = BigInt(process.env['SKEP_SEED'] ?? testSize({ gate: 1, soak: Date.now() }));
const HOSTS = ['h1', 'h2', 'h3'];
const KEYS = ['register-0', 'register-1', 'register-2', 'register-3'];
const CLIENTS = 6;

const fixture = new LabFixture({ hosts: 4, managers: 3, isReusable: true });
const socketOf = (host: string): string => fixture.lab.host(host).paths.apiSocket;
const pick = <T>(random: Prng, items: readonly T[]): T => items[random.nextInt(items.length)] as T;

async function findLeader(): Promise<string | undefined> {
  for (const host of HOSTS) {
    const raft = await mustCall(socketOf(host), { method: 'GET', path: '/api/v1/cluster/raft' }).catch(
      () => ({}),
    );
    if ((raft as { isLeader?: boolean }).isLeader === true) {
      return host;
    }
  }
  return undefined;
}

/** Injects one fault, holds it for a while and ends it. */
async function injectFault(
  random: Prng,
  kind: (typeof FAULTS)[number],
  hitsLeader: boolean,
): Promise<string> {
  const drawn = pick(random, HOSTS);
  const victim = (hitsLeader ? await findLeader() : undefined) ?? drawn;
  const holdMs = 1000 + random.nextInt(EXTRA_HOLD_MS);
  const { lab } = fixture;
  const host = lab.host(victim);
  switch (kind) {
    case 'crash':
      await lab.crash(victim);
      await delay(holdMs);
      await lab.start(victim);
      break;
    case 'pause':
      host.pause();
      // Followers wait 1.5 s longer for a stalled leader, and it must wake up deposed.
      await delay(holdMs + 1500);
      host.resume();
      break;
    case 'partition':
      await lab.switch.partition(
        [victim],
        lab.hosts.map(({ paths }) => paths.name).filter((name) => name !== victim),
      );
      await delay(holdMs);
      await lab.switch.heal();
      break;
    case 'kill-manager':
      // This manager may still be starting after the previous fault, while the others already respond.
      await waitUntil('a manager to kill', () => Promise.resolve(host.manager !== undefined), {
        timeoutMs: 30_000,
        everyMs: 50,
      });
      await host.killManager();
      break;
    case 'kill-agent':
      await host.killAgent();
      await delay(holdMs);
      await lab.start(victim);
      break;
  }
  return `${kind} ${victim}`;
}

function randomInput(random: Prng, value: string, lastVersion: number): RegisterInput {
  const roll = random.nextInt(10);
  if (roll < 5) {
    return { op: 'read' };
  }
  return roll < 7 ? { op: 'write', value } : { op: 'cas', version: lastVersion, value };
}

/** Runs random operations. A compare-and-set uses the last version that this client saw, which may be stale. */
async function runClient(
  id: number,
  isOver: () => boolean,
  record: (operation: RecordedOperation) => void,
): Promise<void> {
  const random = new Prng(SEED + BigInt(id) * 1_000_003n);
  const client = new RegisterClient(id);
  const versions = new Map<string, number>();
  for (let count = 0; !isOver(); count += 1) {
    const key = pick(random, KEYS);
    const input = randomInput(random, `${String(id)}-${String(count)}`, versions.get(key) ?? 0);
    const operation = await client.run(socketOf(pick(random, HOSTS)), key, input);
    if (operation !== undefined) {
      record(operation);
      if (operation.output.kind === 'value' || operation.output.kind === 'written') {
        versions.set(key, operation.output.version);
      }
    }
    await delay(operation === undefined ? Math.max(20, PAUSE_MS) : PAUSE_MS);
  }
}

test(
  'registers stay linearizable under crashes, pauses and partitions',
  async () => {
    process.stdout.write(`linearizability: SKEP_SEED=${String(SEED)}\n`);
    const initial = new Map<string, number>();
    for (const name of KEYS) {
      const created = (await mustCall(socketOf('h1'), {
        method: 'POST',
        path: '/api/v1/configs',
        body: { name, labels: { v: 'initial' }, data: Buffer.from('-').toString('base64') },
      })) as { rev: number };
      initial.set(name, created.rev);
    }
    const history: RecordedOperation[] = [];
    const faults: string[] = [];
    const endMs = performance.now() + SECONDS * 1000;
    let isOver = false;
    const clients = Array.from({ length: CLIENTS }, (_, id) =>
      runClient(
        id,
        () => isOver,
        (operation) => history.push(operation),
      ),
    );
    const count = (op: string, kind: string): number =>
      history.filter(({ input, output }) => input.op === op && output.kind === kind).length;
    const random = new Prng(SEED);
    try {
      for (let round = 0; round === 0 || performance.now() < endMs; round += 1) {
        const offset = random.nextInt(FAULTS.length);
        for (const kind of [...FAULTS.slice(offset), ...FAULTS.slice(0, offset)]) {
          // Stale reads and lost writes come from a deposed leader, so the first round always hits the leader.
          faults.push(await injectFault(random, kind, round === 0));
          // Overlapping faults would lose quorum, and a history without successes proves nothing.
          const [writes, swaps, reads] = [
            count('write', 'written'),
            count('cas', 'written'),
            count('read', 'value'),
          ];
          await waitUntil(
            'writes, compare-and-sets and reads succeed again',
            () =>
              count('write', 'written') > writes + 2 &&
              count('cas', 'written') > swaps + 2 &&
              count('read', 'value') > reads + 10,
            { timeoutMs: 60_000, everyMs: 100 },
          );
        }
      }
    } finally {
      isOver = true;
      await Promise.all(clients);
    }

    const kinds = new Map<string, number>();
    for (const { input, output } of history) {
      const kind = `${input.op} ${output.kind}`;
      kinds.set(kind, (kinds.get(kind) ?? 0) + 1);
    }
    process.stdout.write(
      `linearizability: ${String(history.length)} operations, ${String(faults.length)} faults (${faults.join(', ')}); ` +
        `${[...kinds].map(([kind, count]) => `${kind} ${String(count)}`).join(', ')}\n`,
    );
    for (const [key, operations] of byKey(history)) {
      const model = registerModel({ value: 'initial', version: initial.get(key) });
      expect(check(model, resolveInDoubtWrites(operations)), `${key} with SKEP_SEED=${String(SEED)}`).toEqual(
        {
          isLinearizable: true,
        },
      );
    }
  },
  (SECONDS + 300) * 1000,
);
