import { describe, expect, onTestFinished, test, vi } from 'vitest';

import { VERSION } from '@skep/kernel';

import { DockerSwarm, HELPER_IMAGE } from '../integration/docker-swarm.ts';
import type { ClientLab } from './client-lab.ts';
import { waitForManager } from './host-programs.ts';
import type { ReleasedCli } from './released-cli.ts';
import { EVENTUALLY, get, post } from './sample-cluster.ts';

/** Registers the tests of commands that need more than a step. The last one replaces the cluster. */
export function cliScenarios(lab: ClientLab, cli: ReleasedCli): void {
  const { fixture } = lab;
  const swarm = (line: string): Promise<string> =>
    cli.ok(`--host unix://${lab.manager.paths.apiSocket} ${line}`);

  test('port-forward as deployer', async () => {
    await waitForManager(lab.manager, VERSION);
    const forwarder = cli.start(['--context', 'deployer', 'port-forward', 'web', '8098:80']);
    onTestFinished(() => void forwarder.kill());
    await vi.waitFor(async () => {
      expect(
        (await fixture.client('wget', '-qO-', '-T5', '-t1', 'http://127.0.0.1:8098/hosts')).stdout,
      ).toContain('localhost');
    }, EVENTUALLY);
  });

  describe('with a Docker swarm', () => {
    const source = new DockerSwarm(1);

    test('migrate plan, apply and undo', async () => {
      const inVolume = `run --rm --network none --volume moved:/data ${fixture.image}`;
      await source.importHelperImage(['h1']);
      await source.docker('h1', `${inVolume} touch /data/file`);
      const create =
        'service create --quiet --name moved --stop-signal KILL --mount source=moved,target=/data';
      await source.docker('h1', create, fixture.image, 'sleep', '9999');
      const from = `--from unix://${source.socketOf('h1')}`;
      const flags = `${from} --yes --output-dir ${source.directory}`;
      expect(await swarm(`migrate plan ${from}`)).toContain('moved');
      await swarm(`migrate apply ${flags} --helper-image ${HELPER_IMAGE}`);
      expect(await fixture.dockerOk('h1', `${inVolume} ls /data`)).toBe('file');
      await swarm(`migrate undo ${flags}`);
      expect(await source.docker('h1', 'service ls --format {{.Replicas}}')).toBe('1/1');
    }, 300_000);
  });

  test('recover --finish after a restore without a volume', async () => {
    const create = 'service create --quiet --name lost --stop-signal KILL --mount source=lost,target=/data';
    await fixture.dockerOk('h1', create, fixture.image, 'sleep', '9999');
    await expect.poll(() => swarm('volume ls'), EVENTUALLY).toMatch(/^lost .* bound /m);
    const backup = `${lab.file('lost.backup')} --passphrase-file ${lab.file('passphrase')}`;
    await swarm(`backup ${backup}`);
    await post(lab.manager, '/local/v1/leave', { force: true });
    await vi.waitFor(() => fixture.dockerOk('h1', 'volume rm lost'), EVENTUALLY);
    await swarm(`restore ${backup} --advertise-addr ${lab.manager.paths.address}`);
    expect(await get(lab.manager, '/api/v1/volume-placements')).toHaveProperty('recoverySinceMs');
    await swarm('recover --finish --yes');
    expect(await get(lab.manager, '/api/v1/volume-placements')).not.toHaveProperty('recoverySinceMs');
  }, 300_000);
}
