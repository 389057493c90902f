import { SwarmError } from '@skep/kernel';
import { beforeEach, expect, test, vi } from 'vitest';

import { print } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { blocker } from '../plan/findings.ts';
import type { WorkloadPlan } from '../plan/plan.ts';
import { applyPlan } from './apply.ts';
import { startInDocker, stopInDocker } from './docker-switch.ts';
import { withLocks } from './lock.ts';
import { refreshPhases, refreshSnapshot, removeHelpers, type Migration, type Snapshot } from './migration.ts';
import { prepareImages } from './prepare.ts';
import { checkCapacity, deployInSkep, dryRun } from './skep-switch.ts';

/* Tests the order of the steps. The integration test runs them against both clusters. */
vi.mock('../../terminal/output.ts');
vi.mock('../plan/compose-file.ts');
vi.mock('./docker-switch.ts');
vi.mock('./lock.ts');
vi.mock('./migration.ts');
vi.mock('./prepare.ts');
vi.mock('./volumes.ts');
vi.mock('./skep-switch.ts', () => ({
  ...{ checkCapacity: vi.fn(), deployInSkep: vi.fn(), dryRun: vi.fn(), saveFile: vi.fn() },
  waitInSkep: () => Promise.resolve(),
}));

const migration = { connection: {}, line: new ProgressLine(false) } as Migration;
const volumeOn = (id: string) => ({ name: 'data', move: { from: { id }, to: { id: 's1' } } });
const webOn = (...hostPathNodeIds: string[]) => ({ spec: { name: 'web' }, hostPathNodeIds });
const renewLocks = vi.fn<() => Promise<void>>();
let state: object;

const snapshot = (): Snapshot => {
  const item = {
    workload: { name: 'shop' },
    services: [webOn()],
    jobs: [],
    volumes: [],
    findings: [],
    ...state,
  };
  return { plan: { steps: [[item as unknown as WorkloadPlan]] } } as unknown as Snapshot;
};
const change = (changes: object) => (): Promise<void> => {
  state = { ...state, ...changes };
  return Promise.resolve();
};
const apply = (): Promise<void> => applyPlan(migration, snapshot(), { isPrepareOnly: false });

beforeEach(() => {
  vi.resetAllMocks();
  state = { phase: 'pending' };
  vi.mocked(withLocks).mockImplementation((_migration, _names, work) => work(renewLocks));
  vi.mocked(removeHelpers).mockResolvedValue();
  vi.mocked(refreshSnapshot).mockImplementation(() => Promise.resolve(snapshot()));
  vi.mocked(refreshPhases).mockImplementation(() => Promise.resolve(snapshot()));
  vi.mocked(prepareImages).mockResolvedValue([{}] as never);
  vi.mocked(dryRun).mockResolvedValue([]);
  vi.mocked(checkCapacity).mockResolvedValue(() => []);
  vi.mocked(stopInDocker).mockImplementation(change({ phase: 'stopped' }));
  vi.mocked(deployInSkep).mockImplementation(change({ phase: 'moved' }));
});

test.each([
  ['volume', (id: string) => ({ volumes: [volumeOn(id)] })],
  ['host path', (id: string) => ({ services: [webOn(id)] })],
])('nothing stops if Docker has rescheduled a task with a %s', async (_kind, dataOn) => {
  state = { ...state, ...dataOn('d1') };
  vi.mocked(dryRun).mockImplementation(() => change(dataOn('d2'))().then(() => []));
  await expect(apply()).rejects.toThrow('on another Docker node');
  expect(stopInDocker).not.toHaveBeenCalled();
});

test('nothing stops if the tasks no longer fit on the nodes', async () => {
  vi.mocked(checkCapacity).mockResolvedValue(() => [blocker('would stay pending')]);
  await expect(apply()).rejects.toThrow('would stay pending');
  expect(stopInDocker).not.toHaveBeenCalled();
});

test('a stack that another run has moved since the plan is left alone', async () => {
  vi.mocked(withLocks).mockImplementation((_migration, _names, work) =>
    change({ phase: 'moved' })().then(() => work(renewLocks)),
  );
  await apply();
  expect(print).toHaveBeenCalledExactlyOnceWith('shop: already moved');
});

test('a run that cannot renew its lock starts the stack in neither cluster', async () => {
  renewLocks.mockResolvedValueOnce().mockRejectedValue(new SwarmError('deadline_exceeded', 'timed out'));
  await expect(apply()).rejects.toThrow('may be stopped in both clusters');
  expect(deployInSkep).not.toHaveBeenCalled();
  expect(startInDocker).not.toHaveBeenCalled();
});

test('nothing is deployed if a stack without volumes was started again', async () => {
  vi.mocked(stopInDocker).mockResolvedValue();
  await expect(apply()).rejects.toThrow('was started again in Docker');
  expect(deployInSkep).not.toHaveBeenCalled();
});

test('a stack that runs in both clusters after the deploy is an error', async () => {
  vi.mocked(deployInSkep).mockImplementation(
    change({ phase: 'pending', findings: [blocker('runs in both')] }),
  );
  await expect(apply()).rejects.toThrow('runs in both');
});

test.each([
  ['invalid_argument', 'runs in Docker again', 1],
  ['deadline_exceeded', 'may be stopped in both clusters', 0],
] as const)('after a deploy that fails with %s, the stack %s', async (code, hint, starts) => {
  vi.mocked(deployInSkep).mockRejectedValue(new SwarmError(code, 'failed'));
  await expect(apply()).rejects.toThrow(hint);
  expect(startInDocker).toHaveBeenCalledTimes(starts);
});
