import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

import { expect, test, vi } from 'vitest';

import { testSize } from '@skep/kernel/testing';
import { mustCall } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';

const fixture = new LabFixture({ hosts: 2, managers: 1, isReusable: true });

const WAIT = { timeout: 210_000, interval: 250 };

/** The request rate is known after one report. CPU usage takes a warm-up period too, so only a soak run waits for it. */
const METRICS = testSize({ gate: ['requests'], soak: ['requests', 'cpu'] });

function writeStack(metric: string): string {
  const path = join(dirname(fixture.lab.host('h1').paths.apiSocket), 'autoscale.yaml');
  const work = metric === 'cpu' ? 'httpd -h /etc; while :; do :; done' : 'exec httpd -f -h /etc';
  const labels = {
    'skep.domain': 'autoscale.test',
    'skep.domain.certificate': 'none',
    'skep.autoscale.max': '2',
    'skep.autoscale.up-window': '0s',
    [`skep.autoscale.${metric}`]: metric === 'cpu' ? '20%' : '0.1',
  };
  const deploy = { labels, resources: { limits: { cpus: '0.1' } }, update_config: { monitor: '100ms' } };
  const web = { image: fixture.image, command: ['sh', '-c', work], stop_grace_period: '100ms', deploy };
  writeFileSync(path, JSON.stringify({ version: '3.8', services: { web } }));
  return path;
}

test.each(METRICS)(
  'scales by %s, and Docker clients redeploy and scale the service',
  { timeout: 330_000 },
  async (metric) => {
    const { address, apiSocket } = fixture.lab.host('h1').paths;
    const name = `${metric}_web`;
    const status = (): Promise<unknown> =>
      mustCall(apiSocket, { method: 'GET', path: `/api/v1/services/${name}/autoscaler` });
    const deploy = [
      'stack',
      'deploy',
      '--resolve-image',
      'never',
      '--compose-file',
      writeStack(metric),
      metric,
    ];
    await fixture.dockerOk('h1', ...deploy);
    await vi.waitFor(async () => {
      await fixture.client(
        'curl',
        '-s',
        '--noproxy',
        '*',
        '-H',
        'Host: autoscale.test',
        `http://${address}/hostname?[1-5]`,
      );
      expect(await status()).toMatchObject({ lastDecision: { from: 1, to: 2, metric } });
    }, WAIT);
    await fixture.waitReplicas('h1', name, '2/2');

    expect((await fixture.docker('h1', ...deploy)).stderr).toContain('its replica count is 2, not 1');
    await fixture.dockerOk('h1', 'service', 'update', '--detach', '--label-add', 'team=a', name);
    expect(await status()).toMatchObject({ replicas: 2 });
    expect((await fixture.docker('h1', 'service', 'scale', '--detach', `${name}=3`)).stderr).toContain(
      'from 1 to 2 replicas',
    );
    await fixture.dockerOk('h1', 'service', 'scale', '--detach', `${name}=0`);
    expect(await fixture.swarmOk('h1', 'service', 'autoscale', 'ls')).toMatch(
      /_web +0 +1 +2 .* paused +1 -> 2 /,
    );
    await fixture.dockerOk('h1', 'stack', 'rm', metric);
  },
);
