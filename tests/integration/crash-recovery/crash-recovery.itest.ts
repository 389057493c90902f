import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { afterAll, beforeAll, expect, test } from 'vitest';

import { Prng, defined } from '@skep/kernel';
import { testSize } from '@skep/kernel/testing';
import { LAB_NAME, Lab, REGISTRY, SAMPLE_IMAGE, waitUntil, type Host } from '@skep/lab';

import { Actor } from './actor.ts';
import { listContainerResources, type ContainerResources } from './container-resources.ts';
import { EngineClient } from './engine-client.ts';
import {
  isAwaitingExit,
  findViolation,
  type ExpectedContainer,
  type InspectedContainer,
} from './expectations.ts';

/**
 * Checks that acknowledged state survives a kill of swarmd and a power loss of its host.
 * Several clients continuously create, start, exec, stop, remove and pull. At a random moment the test kills swarmd,
 * sometimes again during its recovery and sometimes with its host, and then verifies all state.
 */
const SEED = Number(process.env['SKEP_SEED'] ?? testSize({ gate: 1, soak: Date.now() % 1_000_000 }));
const ROUNDS = Number(process.env['SKEP_ROUNDS'] ?? testSize({ gate: 3, soak: 24 }));
const CLIENTS = 3;
const KILL_WITHIN_STEPS = 16;
const KILL_WITHIN_MS = 150;
/** One per round, in a cycle. The first three rounds cover every kind. */
const INTERRUPTIONS = [
  'kill',
  'kill twice',
  'power loss',
  'kill',
  'kill',
  'kill twice',
  'kill',
  'kill',
] as const;
const SETTLE = { timeoutMs: 20_000, everyMs: 50 };

let lab: Lab | undefined;
let host: Host;
let engine: EngineClient;
let hasPower = true;
let wasKilled = false;
const images = ['one', 'two', 'three'].map((name) => `${REGISTRY}/outlive/${name}:latest`);

beforeAll(async () => {
  lab = await Lab.up({ hosts: 1, managers: 1, isBare: true }, LAB_NAME);
  host = lab.host('h1');
  engine = new EngineClient(host.paths.dockerSocket);
  await post(`/images/create?fromImage=${SAMPLE_IMAGE}`);
  await buildImages();
}, 180_000);

afterAll(async () => {
  await lab?.down();
  expect(lab?.leftovers()).toEqual([]);
}, 120_000);

async function post(path: string, body?: unknown): Promise<Record<string, unknown>> {
  const response = await engine.call(defined({ method: 'POST', path, body }));
  expect(response.status, `POST ${path}: ${response.text.slice(0, 300)}`).toBeLessThan(400);
  return response.text.startsWith('{"Id"') ? (JSON.parse(response.text) as Record<string, unknown>) : {};
}

/** Builds three-layer images with one shared layer and pushes them to the registry. */
async function buildImages(): Promise<void> {
  let base = SAMPLE_IMAGE;
  for (const image of ['base', ...images]) {
    for (let layer = 0; layer < (image === 'base' ? 1 : 2); layer += 1) {
      const Cmd = [
        'sh',
        '-c',
        'head -c 3000000 /dev/urandom > /blob-$HOSTNAME; for i in $(seq 300); do echo $i > /f-$i; done',
      ];
      await post('/containers/create?name=maker', { Image: base, Cmd, HostConfig: { NetworkMode: 'none' } });
      await post('/containers/maker/start');
      await post('/containers/maker/wait');
      const repo = image === 'base' ? 'local-base' : image.slice(0, image.lastIndexOf(':'));
      await post(`/commit?container=maker&repo=${repo}&tag=latest`, {});
      await engine.json({ method: 'DELETE', path: '/containers/maker' });
      base = `${repo}:latest`;
    }
    if (image !== 'base') {
      const name = image.slice(0, image.lastIndexOf(':'));
      const pushed = await engine.call({ method: 'POST', path: `/images/${name}/push?tag=latest` });
      expect(pushed.text).not.toContain('"error"');
      await engine.json({ method: 'DELETE', path: `/images/${image}?force=1` });
    }
    base = 'local-base:latest';
  }
}

async function inspectAll(): Promise<Map<string, InspectedContainer>> {
  const list = (await engine.json({ method: 'GET', path: '/containers/json?all=1' })) as {
    Id: string;
    Names: string[];
  }[];
  const found = new Map<string, InspectedContainer>();
  for (const { Id: id, Names: names } of list) {
    const name = names[0]?.slice(1) ?? '';
    expect(found.has(name), `two containers are called ${name}`).toBe(false);
    found.set(
      name,
      (await engine.json({ method: 'GET', path: `/containers/${id}/json` })) as InspectedContainer,
    );
  }
  return found;
}

/** Kills swarmd or crashes the host, depending on the round, and restarts it. */
async function interrupt(
  round: number,
  prng: Prng,
  containers: () => readonly ExpectedContainer[],
): Promise<string> {
  const kind = INTERRUPTIONS[round % INTERRUPTIONS.length];
  if (kind === 'power loss') {
    hasPower = false;
    await host.crash();
    wasKilled = true;
    // This must follow the crash, because clients send requests until then.
    for (const container of containers()) {
      container.isEndUnknown ||= container.started !== 'no';
      container.mayHaveRunUnrecorded ||= container.started === 'maybe';
    }
    await host.start();
    hasPower = true;
    return 'power loss';
  }
  await host.killAgent();
  wasKilled = true;
  await delay(prng.nextInt(600));
  if (kind === 'kill') {
    await host.startAgent();
    return 'kill';
  }
  const first = host.startAgent();
  await waitUntil('swarmd is there', () => host.agent !== undefined, SETTLE);
  await delay(prng.nextInt(700));
  await host.killAgent();
  await Promise.all([host.startAgent(), first]);
  return 'kill, and kill again at the return';
}

/** Waits until all containers match their expected state, and returns the remaining violations. */
async function settle(containers: readonly ExpectedContainer[]): Promise<string[]> {
  let violations: string[] = [];
  const isSettled = async (): Promise<boolean> => {
    const found = await inspectAll();
    const expectedNames = new Set(containers.map(({ name }) => name));
    const unexpected = [...found.keys()].filter((name) => !expectedNames.has(name));
    violations = [
      ...unexpected.map((name) => `${name} exists although it was never created`),
      ...containers.flatMap((each) => {
        const violation = findViolation(each, found.get(each.name));
        const isPending = isAwaitingExit(each, found.get(each.name));
        return violation === null && !isPending
          ? []
          : [`${each.name} (${each.role}) ${violation ?? 'does not end'}`];
      }),
    ];
    return violations.length === 0;
  };
  await waitUntil('all containers are in the expected state', isSettled, SETTLE).catch(() => undefined);
  return violations;
}

/** Checks that each container that exited on its own logged its complete output exactly once. */
async function checkLogs(containers: readonly ExpectedContainer[]): Promise<void> {
  for (const {
    name,
    role,
    created,
    started,
    removed,
    stopped,
    isEndUnknown,
    mayHaveRunUnrecorded,
  } of containers) {
    const isCertain =
      created === 'yes' && started === 'yes' && stopped === 'no' && removed === 'no' && !isEndUnknown;
    if (isCertain && mayHaveRunUnrecorded !== true && (role === 'ender' || role === 'finisher')) {
      const { text } = await engine.call({ method: 'GET', path: `/containers/${name}/logs?stdout=1` });
      expect(text.replace(/[^a-z]+/g, ' ').trim(), `log of ${name}`).toBe('begin end');
    }
  }
}

/** Checks that stopped containers leak nothing in the kernel or on disk. */
async function checkLeaks(options: { readonly label: string }): Promise<void> {
  let leaks: readonly string[] = [];
  const isClean = async (): Promise<boolean> => {
    const resources = await listContainerResources(host);
    // A restarting container may or may not have a process and mounts.
    const busy = [...(await inspectAll()).values()].filter(({ State: { Status: status } }) =>
      ['running', 'restarting'].includes(status),
    );
    const isOfBusy = (line: string): boolean => busy.some(({ Id: id }) => line.includes(id));
    const conmons = resources.processes.filter((line) => line.startsWith('conmon'));
    const ingest = resources.files.filter((path) => path.includes('/ingest/'));
    leaks = [
      ...[...resources.mounts, ...resources.cgroups, ...conmons].filter((line) => !isOfBusy(line)),
      ...ingest,
    ];
    return leaks.length === 0;
  };
  await waitUntil('no leftovers', isClean, { timeoutMs: 8000, everyMs: 20 }).catch(() => {
    throw new Error(`${options.label}: left over: ${leaks.join('\n')}`);
  });
}

test(
  `acknowledged state survives crashes of swarmd and its host (seed ${String(SEED)})`,
  { timeout: 60_000 + ROUNDS * 30_000 },
  async () => {
    const prng = new Prng(SEED);
    const pulled = new Set<string>();
    const base = await listContainerResources(host);
    const actors = Array.from(
      { length: CLIENTS },
      (_, index) =>
        new Actor(`a${String(index)}`, {
          ...{
            engine,
            images: [images[index] ?? ''],
            baseImage: SAMPLE_IMAGE,
            prng: new Prng(prng.nextBits64()),
          },
          onPulled: (image) => pulled.add(image),
          onForgotten: (image) => pulled.delete(image),
          hasPower: () => hasPower,
          wasKilled: () => wasKilled,
        }),
    );
    const steps = (): number => actors.reduce((sum, actor) => sum + actor.stepCount, 0);
    for (let round = 0; round < ROUNDS; round += 1) {
      wasKilled = false;
      const before = steps();
      const killAtStep = before + prng.nextInt(KILL_WITHIN_STEPS);
      const working = Promise.all(actors.map((actor) => actor.work()));
      working.catch(() => undefined);
      const isDue = (): boolean => steps() >= killAtStep;
      await Promise.race([working, waitUntil('work is done', isDue, { timeoutMs: 20_000, everyMs: 5 })]);
      await delay(prng.nextInt(KILL_WITHIN_MS));
      const containers = (): ExpectedContainer[] => actors.flatMap((actor) => actor.containers);
      const interruption = await interrupt(round, prng, containers);
      const label = `seed ${String(SEED)} round ${String(round)}, ${interruption}`;
      await working;
      const current = containers();
      expect(await settle(current), label).toEqual([]);
      await checkLogs(current);
      for (const image of pulled) {
        const { status } = await engine.call({ method: 'GET', path: `/images/${image}/json` });
        expect(status, `${label}: ${image} was pulled`).toBe(200);
      }
      await checkLeaks({ label });
      await resolveOutcomes(current);
      actors.forEach((actor) => {
        actor.tidy();
      });
    }
    await removeAll();
    await waitUntil(
      'no trace is left',
      async () => isSameAs(base, await listContainerResources(host)),
      SETTLE,
    ).catch(async () => {
      expect(await listContainerResources(host), `seed ${String(SEED)}`).toEqual(base);
    });
    await verifyStore();
  },
);

/** Resolves each `maybe` outcome by inspecting the container. */
async function resolveOutcomes(containers: readonly ExpectedContainer[]): Promise<void> {
  const found = await inspectAll();
  for (const container of containers) {
    const inspected = found.get(container.name);
    const { Status: status = 'created', Pid: pid = 0 } = inspected?.State ?? {};
    // A forced removal kills first, so a remaining container may have been killed.
    container.isEndUnknown ||= container.removed === 'maybe' && status !== 'running';
    container.removed = inspected === undefined ? 'yes' : 'no';
    container.created = 'yes';
    container.started = status === 'created' ? 'no' : 'yes';
    // Its exit is checked again after it starts.
    container.isEndUnknown &&= container.started === 'yes';
    if (container.stopped === 'maybe') {
      container.stopped = status === 'exited' ? 'yes' : 'no';
    }
    container.pid = container.role === 'sleeper' && status === 'running' ? pid : 0;
  }
}

async function removeAll(): Promise<void> {
  for (const name of (await inspectAll()).keys()) {
    await engine.json({ method: 'DELETE', path: `/containers/${name}?force=1&v=1` });
  }
  for (const image of images) {
    await engine.call({ method: 'DELETE', path: `/images/${image}?force=1` });
  }
}

function isSameAs(base: ContainerResources, found: ContainerResources): boolean {
  return JSON.stringify(base) === JSON.stringify(found);
}

/** Verifies the content store by pulling and running every image, and checks that swarmd logged no fatal error. */
async function verifyStore(): Promise<void> {
  for (const image of images) {
    const response = await engine.call({ method: 'POST', path: `/images/create?fromImage=${image}` });
    expect(response.text).not.toContain('"error"');
    await post('/containers/create?name=last', { Image: image, Cmd: ['sh', '-c', 'cat /blob-* | wc -c'] });
    await post('/containers/last/start');
    await post('/containers/last/wait');
    const { text } = await engine.call({ method: 'GET', path: '/containers/last/logs?stdout=1' });
    expect(text).toContain('9000000');
    await engine.json({ method: 'DELETE', path: '/containers/last' });
  }
  const log = readFileSync(join(host.paths.agentLog), 'utf8');
  expect(log.split('\n').filter((line) => line.includes('"level":"fatal"'))).toEqual([]);
}
