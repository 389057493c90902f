import { until } from '@skep/kernel/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { SwarmdFixture } from '../testing/swarmd-fixture.ts';
import { AREAS } from '../testing/verbs/areas.ts';
import { createBody, exec, run, shell, start } from '../testing/verbs/container-steps.ts';
import { readRecord, runScenario } from '../testing/verbs/scenario.ts';
import { VerbSession } from '../testing/verbs/session.ts';

let swarmd: SwarmdFixture;

beforeAll(async () => {
  swarmd = await SwarmdFixture.start();
});

afterAll(async () => {
  await swarmd.stop();
});

describe.each(Object.entries(AREAS))('%s verbs match dockerd:', (area, scenarios) => {
  const recorded = readRecord(area).scenarios;

  it('every scenario is recorded', () => {
    expect(Object.keys(recorded)).toEqual(scenarios.map(({ name }) => name));
  });

  it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (name, scenario) => {
    const expected = { ...recorded[name] };
    for (const { labels, skep } of scenario.differences ?? []) {
      for (const label of labels) {
        expect(Object.keys(expected)).toContain(label);
        expect({ [label]: skep }, 'a listed difference must differ').not.toEqual({
          [label]: expected[label],
        });
        expected[label] = skep;
      }
    }
    expect(await runScenario(swarmd.socketPath, scenario)).toEqual(expected);
  });
});

describe('container behaviour without a dockerd recording', () => {
  let session: VerbSession;

  beforeAll(() => {
    session = new VerbSession(swarmd.socketPath);
  });

  it('returns the exit code of a container that was just auto-removed', async () => {
    await start(session, 'brief', { ...shell('exit 7'), HostConfig: { AutoRemove: true } });
    await until(async () => (await session.send('GET /containers/brief/json')).status === 404);
    expect(await session.must('POST /containers/brief/wait')).toEqual({ StatusCode: 7 });
    await start(session, 'brief', shell('exit 8'));
    expect(await session.must('POST /containers/brief/wait')).toEqual({ StatusCode: 8 });
  });

  it('warns about discarded settings', async () => {
    const HostConfig = {
      KernelMemoryTCP: 1e7,
      LogConfig: { Config: { compress: 'true' } },
    };
    expect(JSON.stringify(await session.must('POST /containers/create', createBody({ HostConfig })))).toMatch(
      /KernelMemoryTCP.*compress/,
    );
  });

  it('mounts cgroups writable on request', async () => {
    const body = {
      ...shell('grep " cgroup2* " /proc/mounts'),
      HostConfig: { SecurityOpt: ['writable-cgroups=true'] },
    };
    expect(await run(session, 'cgroups', body)).toMatch(/ cgroup2? rw/);
  });

  it.each(['rslave', 'rshared'])('propagates later host mounts into an %s bind mount', async (mode) => {
    const path = `${swarmd.root}/${mode}`;
    swarmd.onHost(`mkdir ${path} && mount --make-shared -t tmpfs tmpfs ${path} && mkdir ${path}/sub`);
    await start(session, mode, { HostConfig: { Binds: [`${path}:/m:${mode}`] } });
    swarmd.onHost(`mount -t tmpfs tmpfs ${path}/sub && touch ${path}/sub/late`);
    expect(await exec(session, mode, shell('ls /m/sub'))).toBe('late\n');
  });

  it('keeps an image mount across restarts of swarmd and of the container', async () => {
    const Mounts = [{ Type: 'image', Source: 'busybox', Target: '/m', ImageOptions: { Subpath: 'var' } }];
    await start(session, 'mounter', { HostConfig: { Mounts } });
    await swarmd.killDaemon();
    await swarmd.startDaemon();
    expect(await exec(session, 'mounter', shell('ls /m'))).toBe('www\n');
    await session.must('POST /containers/mounter/restart');
    expect(await exec(session, 'mounter', shell('ls /m'))).toBe('www\n');
  });
});
