import { describe, expect, test } from 'vitest';

import { SLOT_MS, decideRestart, type ManagerStatus } from './restart-schedule.ts';

const manager = (nodeId: string, isReachable = true): ManagerStatus => ({
  nodeId,
  hostname: `host-${nodeId}`,
  isReachable,
});
const THREE = [manager('b'), manager('a'), manager('c')];

describe('decideRestart', () => {
  test('restarts a single manager immediately', () => {
    expect(decideRestart({ self: 'a', managers: [manager('a')], isLocked: false }, 12_345)).toEqual({
      kind: 'now',
    });
  });

  test('gives each manager an exclusive slot in every round, and waits until that slot', () => {
    for (const self of ['a', 'b', 'c']) {
      let chances = 0;
      for (let nowMs = 0; nowMs < 3 * SLOT_MS; nowMs += 1000) {
        const allowed = ['a', 'b', 'c'].filter(
          (each) => decideRestart({ self: each, managers: THREE, isLocked: false }, nowMs).kind === 'now',
        );
        expect(allowed.length).toBeLessThanOrEqual(1);
        const decision = decideRestart({ self, managers: THREE, isLocked: false }, nowMs);
        chances += decision.kind === 'now' ? 1 : 0;
        if (decision.kind === 'wait') {
          expect(
            decideRestart({ self, managers: THREE, isLocked: false }, nowMs + decision.waitMs).kind,
          ).toBe('now');
        }
      }
      expect(chances).toBeGreaterThan(0);
    }
  });

  test('waits while another manager is unreachable or autolock is enabled', () => {
    const managers = [manager('a'), manager('b', false), manager('c')];
    expect(decideRestart({ self: 'a', managers, isLocked: false }, 0)).toMatchObject({
      kind: 'wait',
      reason: 'manager host-b to be reachable again',
    });
    expect(decideRestart({ self: 'a', managers: THREE, isLocked: true }, 0)).toMatchObject({ kind: 'wait' });
  });

  test('follows the leader instead of the clock during a cluster upgrade', () => {
    for (let nowMs = 0; nowMs < 3 * SLOT_MS; nowMs += 5_000) {
      const cluster = { self: 'a', managers: THREE, isLocked: false };
      expect(decideRestart({ ...cluster, isOrdered: true }, nowMs)).toEqual({ kind: 'now' });
      expect(decideRestart({ ...cluster, isOrdered: false }, nowMs)).toMatchObject({ kind: 'wait' });
    }
  });

  test('waits until the cluster lists this manager', () => {
    expect(decideRestart({ self: 'x', managers: THREE, isLocked: false }, 0).kind).toBe('wait');
  });
});
